/** The units of Valkey's own test suite that ask for what Holdfast has. It is written in Tcl. */
import { run } from '../adoption/run.ts';
import { listOf, type Suite } from './suite.ts';

const units = ['string', 'incr', 'hash', 'set'].map((unit) => `unit/type/${unit}`);
units.push(...['expire', 'keyspace', 'scan', 'multi', 'protocol', 'pubsub', 'quit'].map((unit) => `unit/${unit}`));

export const valkey: Suite = {
  name: 'valkey',
  program: 'runtest',
  async run(folder, port) {
    const words = ['./runtest', '--host', '127.0.0.1', '--port', `${port}`, '--clients', '1', '--durable'];
    words.push(...units.flatMap((unit) => ['--single', unit]), '--skipfile', listOf('valkey'));
    // How values are laid out in memory, and what only servers have that the suite starts itself.
    words.push(
      '--ignore-encoding',
      '--ignore-digest',
      '--tags',
      '-needs:debug -needs:repl -needs:save -needs:config-maxmemory -large-memory',
    );
    const { code, stdout, stderr } = await run(words, folder, { isAllowedToFail: true });
    const said = (kind: string) => [...stdout.matchAll(new RegExp(`^\\S*\\[\\S*${kind}\\S*\\]: (.*)`, 'gm'))];
    const failed = [...said('err'), ...said('exception')].map(([, test = '']) => test);
    if (code !== 0 && failed.length === 0) failed.push(`${stdout.slice(-1_000)}${stderr}`);
    return { passed: said('ok').length, failed, leftOut: said('skip').length, skipped: said('ignore').length };
  },
};
