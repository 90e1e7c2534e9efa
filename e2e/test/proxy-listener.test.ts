import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { stat, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { FakeIo } from '../../packages/cli/test/fake-io.ts';
import { useCluster } from '../../packages/proxy/test/test-cluster.ts';
import { freePort } from '../../test-kit/src/free-port.ts';
import { skip } from '../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../test-kit/src/temporary-directory.ts';
import { sleep } from '../../test-kit/src/waiting.ts';
import { command } from '../src/cluster-process.ts';
import { Program } from '../src/program.ts';

/** Sends one command on a new connection. */
function send(address: string, line: string): Promise<string> {
  const socket = address.startsWith('/') ? connect(address) : connect(Number(address.split(':')[1]), '127.0.0.1');
  socket.write(`${line}\r\nquit\r\n`);
  return text(socket).catch(String);
}

describe('the listener of holdfast proxy', () => {
  const cluster = useCluster(1);
  const directory = useTemporaryDirectory('test');
  const words = (): string[] => [process.execPath, command, 'proxy', '--node', cluster.addresses.join()];

  it('keeps accepting during --shutdown-delay, and ignores stray spaces and the listeners of a parent', async () => {
    const env = { HOLDFAST_REDIS: '127.0.0.1:0 ', HOLDFAST_SHUTDOWN_DELAY: '1h ', LISTEN_PID: '1', LISTEN_FDS: '1' };
    await using proxy = new Program([...words(), '--log-level', 'info'], { env });
    const [, address = ''] = await proxy.printed(/^ready proxy (\S+) /m);
    proxy.child.kill('SIGTERM');
    await proxy.printed(/shutdown delay/);
    assert.match(await send(address, 'incr delayed'), /^:1/);
  });

  it('is not opened with an empty --local-token-file, and the advice makes a token', async () => {
    const file = join(directory, 'empty');
    await writeFile(file, '', { mode: 0o600 });
    const { stderr } = await new FakeIo().run(`proxy --redis 127.0.0.1:0 --local-token-file ${file}`);
    assert.match(stderr, /is empty.*holdfast token create/s);
  });

  describe('with socket activation', () => {
    beforeEach(function () {
      if (spawnSync('systemd-socket-activate', ['--version']).status !== 0) skip(this, 'requires systemd');
    });

    /** The first connection starts the proxy. */
    async function activated(addresses: readonly string[], ...flags: string[]): Promise<Program> {
      const listen = addresses.map((address) => `--listen=${address}`);
      const proxy = new Program(['systemd-socket-activate', ...listen, ...words(), ...flags]);
      await proxy.printed(/^Listening on/m);
      return proxy;
    }

    it('serves the TCP connection that has started it', async () => {
      const address = `127.0.0.1:${await freePort()}`;
      await using proxy = await activated([address], '--shutdown-delay', '10ms');
      assert.match(await send(address, 'incr tcp'), /^:1/);
      await proxy.printed(new RegExp(`^ready proxy ${address} `, 'm'));
      await proxy.stop();
      await proxy.succeeded();
      assert.doesNotMatch(proxy.stderr, /warn/i);
    });

    it('gives the local token to callers of a Unix socket, and leaves that socket as it is', async () => {
      const [path, file] = [join(directory, 'redis.sock'), join(directory, 'token')];
      await writeFile(file, await cluster.createToken('web'), { mode: 0o600 });
      await using proxy = await activated([path], '--local-token-file', file, '--redis', path);
      const { mode } = await stat(path);
      assert.match(await send(path, 'incr unix'), /^:1/);
      await proxy.stop();
      assert.equal((await stat(path)).mode, mode);
    });

    it('undoes no logout with a write that was abandoned during a restart, with or without AUTH', async () => {
      const port = await freePort();
      const address = `127.0.0.1:${port}`;
      const other = (await cluster.addProxy()).connect();
      const logins = ['', `auth ${await cluster.createToken('restarts')}\r\n`];
      const saves = logins.flatMap((login, at) => [1, 2, 3, 4, 5].map((user) => ({ login, key: `s:${at}:${user}` })));
      const keys = saves.map(({ key }) => key);
      // Like systemd, the shell keeps the listener. It starts a proxy for each line of input.
      const script = `while read -r n; do sh -c 'echo "pid $0 $$"; LISTEN_PID=$$ exec "$@"' $n "$@"; echo "ended $n"; done`;
      const shell = ['sh', '-c', script, 'sh', ...words()];
      const manager = new Program(['systemd-socket-activate', `--listen=${address}`, ...shell], { detached: true });
      using _group = { [Symbol.dispose]: () => void process.kill(-(manager.pid ?? assert.fail()), 'SIGKILL') };
      await manager.printed(/^Listening on/m);
      manager.child.stdin.write('0\n');
      assert.match(await send(address, 'ping'), /PONG/);

      for (const [run, signal] of ['SIGTERM', 'SIGKILL'].entries()) {
        await other.mset(keys.flatMap((key) => [key, 'first']));
        process.kill(Number((await manager.printed(new RegExp(`^pid ${run} (\\d+)`, 'm')))[1]), signal);
        await manager.printed(new RegExp(`^ended ${run}`, 'm'));
        const abandoned = saves.map(async ({ login, key }) => {
          const socket = connect(port, '127.0.0.1');
          await new Promise((resolve) => socket.write(`${login}set ${key} late\r\n`, resolve));
          await sleep(1_000);
          socket.destroy();
        });
        await Promise.all(abandoned);
        const patient = logins.map((login) => send(address, `${login}incr patient`));
        assert.equal(await other.del(keys), keys.length);
        manager.child.stdin.write(`${run + 1}\n`);
        for (const reply of await Promise.all(patient)) assert.match(reply, /^:\d/m);
        assert.match(await send(address, 'incr patient'), new RegExp(`^:${3 * (run + 1)}`));
        assert.deepEqual(await other.keys('s:*'), [], `after ${signal}`);
      }
    });

    it('serves a listener for other hosts without TLS only with --redis-plaintext', async () => {
      const [refused, allowed] = [await freePort(), await freePort()];
      await using proxy = await activated([`0.0.0.0:${refused}`]);
      assert.doesNotMatch(await send(`127.0.0.1:${refused}`, 'ping'), /PONG/);
      assert.equal(await proxy.ended(), 'exit 2');
      assert.match(proxy.stderr, /in plaintext.*--redis-plaintext/s);
      await using _ = await activated([`0.0.0.0:${allowed}`], '--redis-plaintext');
      assert.match(await send(`127.0.0.1:${allowed}`, 'ping'), /PONG/);
    });

    it('refuses an address of another kind, and a second listener', async () => {
      const path = join(directory, 'other.sock');
      for (const [more, flags, problem] of [
        [[], ['--redis', path], /conflicts with the inherited listener on 127/],
        [[path], [], /takes one listener/],
      ] as const) {
        const address = `127.0.0.1:${await freePort()}`;
        await using proxy = await activated([address, ...more], ...flags);
        assert.doesNotMatch(await send(address, 'ping'), /PONG/);
        assert.equal(await proxy.ended(), 'exit 2');
        assert.match(proxy.stderr, problem);
      }
    });
  });
});
