import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { FakeIo, metadata } from './fake-io.ts';

describe('dev', () => {
  /** Answers of a cluster in which all three vote. */
  function clusterIo(): FakeIo {
    const io = new FakeIo();
    let stored: Uint8Array = new Uint8Array();
    io.respond = (request) => {
      if (request.type === 'status') return { nodes: ['leader', 'follower', 'follower'].map((role) => ({ role })) };
      if (request.type === 'store') stored = request.data;
      return request.type === 'get' ? { id: request.id, data: stored, metadata } : metadata;
    };
    io.onSpawn = (process) => process.becomeReady();
    return io;
  }

  it('starts three nodes, shows a session through two of them, and stops all on a signal', async () => {
    const io = clusterIo();
    const running = io.run('dev --port 7500');
    await until('dev proceeds', async () => io.output.includes('Ctrl-C'));
    const directory = dirname(io.spawned[0]?.option('--data') ?? '');
    assert.ok(existsSync(directory));
    assert.deepEqual(
      io.spawned
        .slice(0, 3)
        .map((process) => [process.option('--name'), process.option('--listen'), process.args.includes('--join')]),
      [
        ['n1', '127.0.0.1:7500', false],
        ['n2', '127.0.0.1:7501', true],
        ['n3', '127.0.0.1:7502', true],
      ],
    );
    assert.equal(
      io.spawned[3]?.args.join(' '),
      'proxy --node 127.0.0.1:7500,127.0.0.1:7501,127.0.0.1:7502 --json --redis 127.0.0.1:6379',
    );
    io.stop('SIGINT');
    const { exitCode, stdout } = await running;
    assert.equal(exitCode, 130);
    assert.ok(io.spawned.every(({ stopped }) => stopped));
    assert.ok(!existsSync(directory));
    assert.match(
      stdout,
      /^(ready n\d \S+ cluster c1\n){3}cluster ready\nstored through n1: hello .+\nread through n3: {3}hello /,
    );
    assert.match(stdout, /^ {2}holdfast status --node 127\.0\.0\.1:7500,127\.0\.0\.1:7501,127\.0\.0\.1:7502$/m);
    assert.match(stdout, /browser: http:\/\/http\.of\.n1\n/);
    assert.ok(stdout.includes('redis://127.0.0.1:6380 redis://127.0.0.1:6381 redis://127.0.0.1:6382\n'), stdout);
    const users = io.requests.flatMap(({ request }) => (request.type === 'store' ? [request.user] : []));
    assert.deepEqual(users, ['demo']);
    // Stored and read through different nodes.
    assert.deepEqual(
      io.connections.slice(1).map(({ nodes }) => nodes),
      [['127.0.0.1:7500'], ['127.0.0.1:7502']],
    );
  });

  for (const [options, ports] of Object.entries({
    '': [6380, 6381, 6382, 6379, 6378],
    '--redis-port 7000': [7000, 7001, 7002, 6378],
    '--proxy-port 7000': [6379, 6380, 6381, 7000],
  })) {
    it(`gives nodes and proxies their Redis ports with ${options || 'no option'}`, async () => {
      const io = clusterIo();
      const running = io.run(`dev --http-port 9000 ${options}`.trim());
      await until('dev proceeds', async () => io.output.includes('Ctrl-C'));
      io.stop('SIGTERM');
      await running;
      assert.deepEqual(
        io.spawned.map((process) => process.option('--redis')),
        ports.map((port) => `127.0.0.1:${port}`),
      );
      assert.equal(io.spawned[2]?.option('--http'), '127.0.0.1:9002');
    });
  }

  it('does not warn of the cluster events that its own stop causes', async () => {
    const io = clusterIo();
    const running = io.run('dev');
    await until('dev proceeds', async () => io.output.includes('Ctrl-C'));
    const warn = (fields: object) => io.spawned[0]?.onErrorLine?.(JSON.stringify({ level: 'warn', ...fields }));
    warn({ message: 'before', event: 'leader' });
    io.stop('SIGTERM');
    await running;
    warn({ message: 'after', event: 'leader' });
    warn({ message: 'failed to save' });
    assert.equal(io.errors, 'n1: warn before event=leader\nstopping\nn1: warn failed to save\n');
  });

  it('reports a node that dies and continues', async () => {
    const io = clusterIo();
    const running = io.run('dev');
    await until('dev proceeds', async () => io.output.includes('Ctrl-C'));
    io.spawned[1]?.end(null, 'SIGKILL');
    await until('dev proceeds', async () => io.errors.includes('n2 exited'));
    assert.match(io.errors, /n2 exited \(killed by SIGKILL\); 2 of 3 nodes run/);
    io.stop('SIGTERM');
    assert.equal((await running).exitCode, 0);
  });

  it('keeps the process ID of the newest leader in a file, and never that of a process that has exited', async () => {
    await using scratch = await temporaryDirectory();
    const io = clusterIo();
    const running = io.run(['dev', '--data', scratch.path]);
    await until('dev proceeds', async () => io.output.includes('Ctrl-C'));
    const file = join(scratch.path, 'leader.pid');
    const log = (leader: string, term: number): void =>
      io.spawned[0]?.onErrorLine?.(JSON.stringify({ level: 'info', event: 'leader', leader, term }));
    log('n2', 3);
    log('n1', 2);
    assert.equal(readFileSync(file, 'utf8'), `${io.spawned[1]?.pid}\n`);
    assert.equal(io.errors, '');
    io.spawned[1]?.end(null, 'SIGKILL');
    await until('the file is removed', async () => !existsSync(file));
    log('n3', 4);
    assert.equal(readFileSync(file, 'utf8'), `${io.spawned[2]?.pid}\n`);
    io.stop('SIGTERM');
    await running;
    assert.ok(!existsSync(file));
  });

  it('restarts what has exited on SIGUSR2, and continues if that fails', async () => {
    const io = clusterIo();
    const running = io.run('dev');
    await until('dev proceeds', async () => io.output.includes('Ctrl-C'));
    for (const index of [1, 3]) io.spawned[index]?.end(null, 'SIGKILL');
    await until('dev proceeds', async () => io.errors.includes('proxy exited'));
    io.onSpawn = (process) => (process.args[0] === 'proxy' ? process.becomeReady() : process.end(2));
    io.sendUserSignal();
    io.sendUserSignal();
    await until('dev proceeds', async () => io.errors.includes('warning: n2 exited (exit 2)'));
    assert.deepEqual(
      io.spawned.slice(5).map(({ args }) => args),
      [io.spawned[3]?.args, io.spawned[1]?.args],
    );
    io.stop('SIGTERM');
    assert.equal((await running).exitCode, 0);
    assert.ok(io.spawned[5]?.stopped);
  });

  it('suggests no failure that fewer than three nodes would not survive, and ends with the last node', async () => {
    const io = clusterIo();
    const running = io.run('dev --nodes 1');
    await until('dev proceeds', async () => io.output.includes('Ctrl-C'));
    assert.doesNotMatch(io.output, /kill/);
    io.spawned[0]?.end(null, 'SIGKILL');
    assert.match((await running).stderr, /error: all nodes exited/);
    assert.ok(io.spawned[1]?.stopped);
  });

  it('stops all and exits with 2 when a port is in use', async () => {
    const io = clusterIo();
    io.onSpawn = (process) => {
      if (process.option('--name') !== 'n2') {
        process.becomeReady();
        return;
      }
      const error = { code: 'VALIDATION', message: 'port 7401 is in use', hint: 'give another --listen HOST:PORT' };
      process.onErrorLine?.(JSON.stringify({ error }));
      process.end(2);
    };
    const { exitCode, stderr } = await io.run('dev');
    assert.equal(exitCode, 2);
    assert.match(stderr, /error: n2 exited \(exit 2\): port 7401 is in use\n {2}hint: give another --port PORT/);
    assert.ok(io.spawned[0]?.stopped);
  });

  it('starts all nodes together on the data of an earlier run, and keeps it', async () => {
    await using scratch = await temporaryDirectory();
    for (const name of ['n1', 'n2', 'n3']) {
      mkdirSync(join(scratch.path, name));
      writeFileSync(join(scratch.path, name, 'node.json'), '{}');
    }
    const io = clusterIo();
    io.onSpawn = () => {
      // None serves before all run: there is no majority.
      if (io.spawned.length >= 3) for (const process of io.spawned) process.becomeReady();
    };
    const running = io.run(['dev', '--data', scratch.path]);
    await until('dev proceeds', async () => io.output.includes('Ctrl-C'));
    io.stop('SIGTERM');
    assert.equal((await running).exitCode, 0);
    assert.ok(existsSync(join(scratch.path, 'n1', 'node.json')));
  });

  it('stops what it started when asked before all serve', async () => {
    const io = clusterIo();
    io.onSpawn = () => undefined;
    const running = io.run('dev');
    await until('dev proceeds', async () => io.spawned.length === 1);
    io.stop('SIGINT');
    assert.equal((await running).exitCode, 130);
    assert.equal(io.spawned.length, 1);
  });

  it('refuses ports that do not exist', async () => {
    assert.equal((await new FakeIo().run('dev --port 65534')).exitCode, 2);
    assert.equal((await new FakeIo().run('dev --nodes 0')).exitCode, 2);
  });
});
