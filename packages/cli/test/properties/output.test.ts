/** A limit on the size of files stands for a volume that fills up: a write is cut short, and the next one fails. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { command, holdfast } from '../../../../e2e/src/cluster-process.ts';
import { Program } from '../../../../e2e/src/program.ts';
import { Wire } from '../../../../test-kit/src/wire.ts';
import { commands, takes, useSamples } from './commands.ts';

const LIMIT_BYTES = 2 ** 26;
/** These print no result without a Redis, its collections, an upgrade or further members, so their help stands in for one. */
const helpOnly = [
  'start',
  'dev',
  'proxy',
  'import',
  'downgrade',
  'collection',
  'promote',
  'remove',
  'replace',
  'drain',
  'step-down',
];

function limitedTo(sizeBytes: number, redirection = ''): string[] {
  return ['sh', '-c', `ulimit -f ${sizeBytes / 512}; exec "$@" ${redirection}`, 'sh'];
}

describe('output that cannot be written whole', () => {
  const { at, lineOf } = useSamples();
  const file = at('output');

  /** Appends the descriptor's output to a file that has room for one byte. */
  function nearlyFull(fd: number): string[] {
    writeFileSync(file, '');
    truncateSync(file, LIMIT_BYTES - 1);
    return limitedTo(LIMIT_BYTES, `${fd}>> '${file}'`);
  }

  for (const name of commands.keys()) {
    it(`fails ${name}`, async () => {
      const json = takes(name, '--json') ? ['--json'] : [];
      const line = helpOnly.includes(name) ? [name, '--help'] : await lineOf(name);
      const { code, stderr } = await holdfast([...line, ...json], { through: nearlyFull(1) });
      assert.equal(statSync(file).size, LIMIT_BYTES, `${line.join(' ')} printed nothing: ${stderr}`);
      assert.notEqual(code, 0);
      assert.match(stderr, json.length > 0 ? /"message":"the result could not be written/ : /could not be written/);
    });
  }

  it('is no failure if the reader has closed the pipe', async () => {
    for (const name of ['list', 'export']) {
      await using program = new Program([process.execPath, command, ...(await lineOf(name)), '--json']);
      program.child.stdout.destroy();
      await program.succeeded();
    }
  });

  it('leaves no part of a key', async () => {
    const keys = at('limited-keys');
    assert.equal((await holdfast(['key', 'create', keys], { through: limitedTo(0) })).code, 2);
    assert.ok(!existsSync(keys));
    const before = `${'#'.repeat(420)}\n${'ab'.repeat(32)}\n`;
    writeFileSync(keys, before, { mode: 0o600 });
    assert.equal((await holdfast(['key', 'add', keys], { through: limitedTo(512) })).code, 2);
    assert.equal(readFileSync(keys, 'utf8'), before);
  });

  for (const name of ['start', 'proxy']) {
    it(`does not stop ${name}, whose log continues when there is space again`, async () => {
      const line = [
        ...(await lineOf(name)),
        '--json',
        '--log-level',
        'info',
        ...(name === 'proxy' ? ['--shutdown-delay', '1ms'] : []),
      ];
      // The unknown variables are logged at the start.
      const env = { ...process.env, HOLDFAST_LOG_LEVL: 'info', HOLDFAST_MAX_MEMRY: '1' };
      await using server = new Program([...nearlyFull(2), process.execPath, command, ...line], { env });
      const port = Number((await server.printed(/"redis":"[\d.]+:(\d+)/))[1]);
      await server.until(() => statSync(file).size === LIMIT_BYTES);
      await server.until(async () => (await new Wire(port).end('PING\r\n')) === '+PONG\r\n');
      truncateSync(file);
      await new Wire(port).end('CONFIG SET timeout 0\r\n');
      await server.stop();
      await server.succeeded();
      assert.match(readFileSync(file, 'utf8'), /^\{.*"level"/m);
    });
  }
});
