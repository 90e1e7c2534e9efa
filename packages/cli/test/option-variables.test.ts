// Tier: short
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { RequestError } from '@holdfast/protocol';
import { startCommand } from '../src/commands/start.ts';
import { FakeIo } from './fake-io.ts';

describe('options of start from the environment', () => {
  /** What a node is started with. */
  async function settings(line: string, env: Record<string, string>) {
    const io = new FakeIo();
    io.env = env;
    const { stderr } = await io.run(line);
    const [started] = io.started;
    assert.ok(started !== undefined, stderr);
    const { log: _log, signal: _signal, ...rest } = started;
    return rest;
  }

  async function refusal(line: string, env: Record<string, string>, failure?: RequestError) {
    const io = new FakeIo();
    io.env = env;
    io.node = async () => {
      throw failure ?? new Error('no node expected');
    };
    const { exitCode, stderr } = await io.run(line);
    assert.equal(exitCode, 2, stderr);
    return stderr;
  }

  it('are taken as flags are, lists with commas', async () => {
    const env = {
      HOLDFAST_DATA: 'd',
      HOLDFAST_LISTEN: '127.0.0.1:0',
      HOLDFAST_JOIN: 'a:1, b:2',
      HOLDFAST_HTTP: '127.0.0.1:8400',
      HOLDFAST_HTTP_NAME: 'one,two',
      HOLDFAST_SESSION_MEMORY: '2G',
      HOLDFAST_COMPRESSION: 'deflate',
    };
    assert.deepEqual(await settings('start', env), {
      dataDirectory: resolve('d'),
      join: ['a:1', 'b:2'],
      listen: '127.0.0.1:0',
      http: { isOptional: false, listen: '127.0.0.1:8400', names: ['one', 'two'] },
      sessionMemoryBytes: 2 * 1_073_741_824,
      compression: 'deflate',
    });
  });

  it('give way to flags, and count as absent when they are empty', async () => {
    const env = { HOLDFAST_DATA: 'other', HOLDFAST_JOIN: 'c:3', HOLDFAST_NAME: '' };
    const { dataDirectory, join, name } = await settings('start --data d --join a:1 --join b:2', env);
    assert.deepEqual([dataDirectory, join, name], [resolve('d'), ['a:1', 'b:2'], undefined]);
  });

  it('are reported when a flag contradicts them, as are options without an effect', async () => {
    const env = { HOLDFAST_DATA: '/srv', HOLDFAST_SHARDS: '8', HOLDFAST_HTTP: '[::]:8400', HOLDFAST_HTTP_NAME: 'a' };
    assert.deepEqual((await settings('start --data d --shards 8 --http none', env)).ignoredSettings, [
      'HOLDFAST_DATA is ignored, because --data on the command line overrides it',
      'the --http-* options are ignored, because --http is none',
    ]);
  });

  it('are reported when they are unknown, with the nearest name and without the value', async () => {
    for (const [name, advice] of Object.entries({
      HOLDFAST_ENCRYPTION_KEYFILE: ' (did you mean HOLDFAST_ENCRYPTION_KEY_FILE?)',
      HOLDFAST_DATA_DIR: ' (did you mean HOLDFAST_DATA?)',
      HOLDFAST_TOKEN: ' (did you mean HOLDFAST_TOKEN_FILE?)',
      holdfast_joim: ' (did you mean HOLDFAST_JOIN?)',
      HOLDFAST_PORT: '',
    })) {
      const { ignoredSettings } = await settings('start --data d', { [name]: 'secret' });
      assert.deepEqual(ignoredSettings, [`${name} is not a known setting, and is ignored${advice}`]);
    }
  });

  it('are not reported when they belong to Kubernetes or to client commands', async () => {
    const env = {
      HOLDFAST_SERVICE_HOST: '10.0.0.1',
      HOLDFAST_REDIS_SERVICE_PORT_SENTINEL: '26379',
      HOLDFAST_PORT: 'tcp://10.0.0.1:7400',
      HOLDFAST_PORT_7400_TCP_ADDR: '10.0.0.1',
      HOLDFAST_NODE: 'n1:7400',
    };
    assert.equal((await settings('start --data d', env)).ignoredSettings, undefined);
  });

  it('exist for every flag that the help shows, and for no other', async () => {
    const io = new FakeIo();
    const seen = new Set<string>();
    io.env = new Proxy({}, { get: (_, name) => void seen.add(`${String(name)}`) });
    await io.run('start');
    const flags = startCommand(io).options.filter(({ hidden }) => !hidden);
    const variables = flags.map(({ long }) => `HOLDFAST_${long?.slice(2).toUpperCase().replaceAll('-', '_')}`);
    // The hint of the error reads npm's variable, to name the command as the user types it.
    assert.deepEqual([...seen].sort(), [...variables, 'npm_lifecycle_script'].sort());
    assert.ok(!seen.has('HOLDFAST_VERSION'));
  });

  for (const [variable, value, expected] of [
    ['HOLDFAST_LISTEN', 'here', /^error: HOLDFAST_LISTEN "here" is not an address\n/],
    ['HOLDFAST_JOIN', 'a:1,b', /^error: HOLDFAST_JOIN "b" is not an address\n/],
    ['HOLDFAST_SHARDS', 'many', /^error: HOLDFAST_SHARDS many is not valid\n/],
    ['HOLDFAST_SESSION_MEMORY', 'big', /HOLDFAST_SESSION_MEMORY/],
    ['HOLDFAST_CLEANUP_INTERVAL', '5', /HOLDFAST_CLEANUP_INTERVAL/],
    ['HOLDFAST_LOG_LEVEL', 'loud', /^error: HOLDFAST_LOG_LEVEL loud is not valid\n {2}hint: Allowed choices are debug/],
    ['HOLDFAST_JSON', 'yes', /^error: HOLDFAST_JSON yes is not valid\n {2}hint: use true or false\n$/],
    ['HOLDFAST_TOKEN_FILE', '/no/such/file', /cannot read the token file \/no\/such\/file/],
  ] as const) {
    it(`name ${variable} when it is wrong`, async () => {
      assert.match(await refusal('start --data d', { [variable]: value }), expected);
    });
  }

  it("are named in the node's own errors too, while flags are named as flags", async () => {
    const problem = '--shards is 9000; --log-keep-size is 5 bytes';
    const failure = new RequestError({ code: 'VALIDATION', problem, hint: 'leave --shards out' });
    const env = { HOLDFAST_SHARDS: '4000', HOLDFAST_LOG_KEEP_SIZE: '9' };
    assert.equal(
      await refusal('start --data d --log-keep-size 5', env, failure),
      'error: HOLDFAST_SHARDS is 9000; --log-keep-size is 5 bytes\n  hint: leave HOLDFAST_SHARDS out\n',
    );
  });

  it('may ask for JSON, also of errors', async () => {
    const stderr = await refusal('start --data d', { HOLDFAST_JSON: 'true', HOLDFAST_SHARDS: 'x' });
    assert.equal(JSON.parse(stderr).error.message, 'HOLDFAST_SHARDS x is not valid');
  });
});
