/** Tests of the Python client that need a server: its commands, locks, pipelines, scripts and subscriptions. */
import { run } from '../adoption/run.ts';
import { leftOutOf, type Suite } from './suite.ts';

const files = ['commands', 'lock', 'pipeline', 'scripting', 'pubsub', 'encoding', 'connection_pool'];

export const redisPy: Suite = {
  name: 'redis-py',
  program: 'tests/test_commands.py',
  async run(folder, port) {
    // Debian's own Python has Debian's packages. The settings of the suite name a module that only measures coverage.
    const pytest = ['/usr/bin/python3', '-m', 'pytest', '-q', '-p', 'no:cacheprovider', '-o', 'filterwarnings=default'];
    const query = (...words: string[]) =>
      run([...pytest, '--redis-url', `redis://127.0.0.1:${port}/0`, ...words], folder, {
        isAllowedToFail: true,
        env: { PYTHONPATH: folder },
      });
    const listed = await query('--collect-only', ...files.map((name) => `tests/test_${name}.py`));
    const all = listed.stdout.split('\n').filter((line) => line.includes('::'));
    const pattern = new RegExp(`::(?:${leftOutOf('redis-py').join('|')})[^:]*$`);
    const chosen = all.filter((test) => !pattern.test(test));
    const { code, stdout, stderr } = await query('-rfE', '--tb=no', ...chosen);
    const failed = [...stdout.matchAll(/^(?:FAILED|ERROR) (.*)/gm)].map(([, test = '']) => test);
    if (code !== 0 && failed.length === 0) failed.push(`${stdout.slice(-1_000)}${stderr}`);
    const summary = stdout.trimEnd().split('\n').at(-1) ?? '';
    const count = (what: string) => Number(new RegExp(`(\\d+) ${what}`).exec(summary)?.[1] ?? 0);
    return { passed: count('passed'), failed, leftOut: all.length - chosen.length, skipped: count('skipped') };
  },
};
