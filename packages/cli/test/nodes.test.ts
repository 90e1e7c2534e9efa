// Tier: short
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { RequestError } from '@holdfast/protocol';
import { until } from '../../../test-kit/src/hosts.ts';
import { FakeIo } from './fake-io.ts';

/** A node that runs until told otherwise. */
function runningNode(failed: Promise<Error> = new Promise(() => undefined)) {
  const node = {
    name: 'n1',
    peerId: 'p1',
    address: '0.0.0.0:7400',
    advertised: '127.0.0.1:7400',
    clusterId: 'c1',
    failed,
    stops: 0,
    stop: async () => {
      node.stops += 1;
    },
    tellBackup: () => undefined,
  };
  return node;
}

describe('start', () => {
  it('logs the stack of an unexpected fatal error, but not of an expected one', async () => {
    const expected = new RequestError({ code: 'NO_SPACE', problem: 'the disk is full' });
    for (const error of [new TypeError('a bug'), expected]) {
      const io = new FakeIo();
      io.node = async () => runningNode(Promise.resolve(error));
      assert.notEqual((await io.run('start --data d')).exitCode, 0);
      assert.equal(/failed unexpectedly.*stack=TypeError: a bug.*nodes\.test/.test(io.errors), error !== expected);
    }
  });

  it('hands every flag to the node, prints ready, and stops it on a signal with exit code 0', async () => {
    const io = new FakeIo();
    const node = runningNode();
    io.node = async () => node;
    const running = io.run(
      'start --data d --listen 127.0.0.1:0 --advertise db:7400 --join a:1 --join b:2,c:3 --name n1 --backend memory --shards 8 --cleanup-interval 1m --log-keep-size 4M --session-memory 2G --snapshot-rate 8M --http 127.0.0.1:0',
    );
    await until(() => io.output !== '');
    assert.equal(io.output, 'ready n1 127.0.0.1:7400 cluster c1\n');
    io.stop('SIGTERM');
    assert.equal((await running).exitCode, 0);
    assert.equal(node.stops, 1);
    const { log: _log, signal: _signal, ...settings } = io.started[0] ?? { log: undefined };
    assert.deepEqual(settings, {
      dataDirectory: resolve('d'),
      listen: '127.0.0.1:0',
      advertise: 'db:7400',
      http: { isOptional: false, listen: '127.0.0.1:0' },
      join: ['a:1', 'b:2', 'c:3'],
      name: 'n1',
      backend: 'memory',
      shards: 8,
      cleanupIntervalMs: 60_000,
      logKeepBytes: 4 * 1_048_576,
      sessionMemoryBytes: 2 * 1_073_741_824,
      snapshotBytesPerSecond: 8 * 1_048_576,
    });
  });

  for (const flag of ['--backup-dir b', '--backup-every 1h', '--backup-keep 2']) {
    it(`refuses ${flag} alone, before anything is started`, async () => {
      const io = new FakeIo();
      const { exitCode, stderr } = await io.run(`start --data d ${flag}`);
      assert.equal(exitCode, 2);
      assert.match(stderr, /set --backup-dir to a directory and --backup-every to an interval/);
      assert.deepEqual(io.started, []);
    });
  }

  it('names the variable when only HOLDFAST_BACKUP_DIR is set', async () => {
    const io = new FakeIo();
    Object.assign(io.env, { HOLDFAST_BACKUP_DIR: 'b' });
    assert.match(
      (await io.run('start --data d')).stderr,
      /set HOLDFAST_BACKUP_DIR to a directory and \S+ to an interval/,
    );
  });

  it('with nothing but --data leaves every choice to the node', async () => {
    const io = new FakeIo();
    io.node = async () => runningNode();
    const running = io.run('start --data d');
    await until(() => io.output !== '');
    io.stop('SIGTERM');
    assert.equal((await running).exitCode, 0);
    assert.deepEqual(Object.keys(io.started[0] ?? {}).sort(), ['dataDirectory', 'http', 'join', 'log', 'signal']);
    assert.match(io.errors, /holdfast start --data OTHER_DIR --listen HOST:PORT --join 127\.0\.0\.1:7400/);
  });

  it('keeps its protection in the command for another node', async () => {
    const io = new FakeIo();
    io.node = async () => runningNode();
    const running = io.run('start --data d --encryption-key-file keys');
    await until(() => /add a node/.test(io.errors));
    io.stop('SIGTERM');
    assert.equal((await running).exitCode, 0);
    assert.match(io.errors, /add a node: .* --encryption-key-file keys\n/);
  });

  it('refuses a URL as --backup-dir, to which no backup could be written', async () => {
    const { exitCode, stderr } = await new FakeIo().run('start --data d --backup-dir gs://bucket/b --backup-every 1h');
    assert.equal(exitCode, 2);
    assert.match(stderr, /--backup-dir: gs:..bucket.b is not a local path/);
  });

  it('prints a link to the dashboard that works, or says what is missing', async () => {
    for (const [http, line] of [
      ['127.0.0.1:8400', /see it: +http:..127.0.0.1:8400\n/],
      ['n1:8400', /see it: +http:..n1:8400 .needs --token-file, --http-cert/],
    ] as const) {
      const io = new FakeIo();
      io.node = async () => ({ ...runningNode(), http });
      const running = io.run('start --data d');
      await until(() => /see it/.test(io.errors));
      io.stop('SIGTERM');
      assert.match((await running).stderr, line);
    }
  });

  it('prints ready as one JSON line with --json, and no hints', async () => {
    const io = new FakeIo();
    io.node = async () => runningNode();
    const running = io.run('start --data d --json');
    await until(() => io.output !== '');
    io.stop('SIGINT');
    await running;
    const ready = { event: 'ready', name: 'n1', peerId: 'p1', address: '127.0.0.1:7400', clusterId: 'c1' };
    assert.deepEqual(JSON.parse(io.output), ready);
    assert.equal(io.errors, '');
  });

  for (const [reason, expected] of [
    ['SIGINT', 130],
    ['SIGTERM', 0],
    ['parent gone', 0],
  ] as const) {
    it(`ends with ${expected} on ${reason}, after the node has stopped`, async () => {
      const io = new FakeIo();
      const node = runningNode();
      io.node = async () => node;
      const running = io.run('start --data d --json');
      await until(() => io.output !== '');
      io.stop(reason);
      const { exitCode, stderr } = await running;
      assert.deepEqual([exitCode, stderr, node.stops], [expected, '', 1]);
    });
  }

  it('gives up starting on a signal: 0 for SIGTERM, 130 for SIGINT', async () => {
    for (const [reason, exitCode] of [
      ['SIGTERM', 0],
      ['SIGINT', 130],
    ] as const) {
      const io = new FakeIo();
      io.node = () =>
        new Promise((_, reject) => {
          io.started[0]?.signal?.addEventListener('abort', () => reject(new Error('aborted')));
        });
      const running = io.run('start --data d');
      await until(() => io.started.length === 1);
      io.stop(reason);
      assert.deepEqual(await running, { exitCode, stdout: '', stderr: '', bytes: Buffer.alloc(0) });
    }
  });

  it('ends with the error of a node that cannot continue', async () => {
    const io = new FakeIo();
    const failure = new RequestError({ code: 'CORRUPT', problem: 'the log is damaged', hint: 'restore it' });
    io.node = async () => runningNode(Promise.resolve(failure));
    const { exitCode, stderr } = await io.run('start --data d --join a:1');
    assert.equal(exitCode, 9);
    assert.equal(stderr, 'error: the log is damaged\n  hint: restore it\n');
  });

  for (const [code, exitCode] of [
    ['ADDRESS_IN_USE', 2],
    ['LOG_DAMAGED', 9],
    ['ENGINE_DAMAGED', 9],
    ['NOT_SEALED', 2],
    ['UNREACHABLE', 5],
    ['SOMETHING_ELSE', 1],
  ] as const) {
    it(`that fails with ${code} ends in exit code ${exitCode}`, async () => {
      const io = new FakeIo();
      io.node = async () => {
        throw Object.assign(new Error('cannot start'), { code });
      };
      const result = await io.run('start --data d');
      assert.equal(result.exitCode, exitCode);
      assert.equal(result.stdout, '');
    });
  }

  it('logs at the requested level and above, on stderr only', async () => {
    const io = new FakeIo();
    io.node = async () => {
      io.started[0]?.log('info', 'hidden');
      io.started[0]?.log('warn', 'shown', { peer: 'n2' });
      return runningNode();
    };
    const running = io.run('start --data d --join a:1');
    await until(() => io.output !== '');
    io.stop('SIGINT');
    await running;
    assert.equal(io.errors, '1970-01-01T00:00:03.000Z warn  shown peer=n2\n');
  });

  for (const line of [
    'start',
    'start --data d --listen 7400',
    'start --data d --join nowhere',
    'start --data d --shards 0',
    'start --data d --cleanup-interval -1s',
    'start --data d --log-level loud',
    'start --data d --http 8080',
  ]) {
    it(`refuses "${line}"`, async () => {
      const io = new FakeIo();
      assert.equal((await io.run(line)).exitCode, 2);
      assert.equal(io.started.length, 0);
    });
  }
});
