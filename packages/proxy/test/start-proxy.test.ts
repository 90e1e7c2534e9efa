// Tier: short
import assert from 'node:assert/strict';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mock } from 'node:test';
import { systemClock } from '@holdfast/node/process';
import { Redis, type RedisOptions } from 'ioredis';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { type ProxyConfig, startProxy } from '../src/index.ts';
import { TestCluster, until } from './test-cluster.ts';

async function start(config: Pick<ProxyConfig, 'nodes'> & Partial<ProxyConfig>) {
  const proxy = await startProxy({ redis: { listen: '127.0.0.1:0' }, log: () => {}, memoryBytesMax: 0, ...config });
  return { ...proxy, [Symbol.asyncDispose]: proxy.stop };
}

function connect(options: RedisOptions): Redis & Disposable {
  const redis = new Redis({ ...options, retryStrategy: null, enableReadyCheck: false, disableClientInfo: true });
  return Object.assign(redis, { [Symbol.dispose]: () => redis.disconnect() });
}

describe('a proxy in this process', () => {
  const directory = useTemporaryDirectory('test');

  it('starts before the cluster, is live meanwhile, and becomes ready by itself', async () => {
    const listen = `127.0.0.1:${await freePort()}`;
    await using cluster = new TestCluster();
    await using proxy = await start({ nodes: [listen], http: '127.0.0.1:0' });
    const get = async (path: string): Promise<string> => {
      const response = await fetch(`http://${proxy.http}${path}`);
      return `${response.status} ${await response.text()}`;
    };
    assert.equal(await get('/livez'), '200 ok\n');
    assert.match(await get('/readyz'), /^503 no node answered/);
    await cluster.addNode({ listen });
    await until('it serves', async () => /^holdfast_proxy_serving 1$/m.test(await get('/metrics')));
    assert.equal(await get('/readyz'), '200 ok\n');
    using redis = connect({ port: Number(proxy.redis.split(':')[1]), host: '127.0.0.1' });
    assert.equal(await redis.incr('key'), 1);
  });

  it('refuses cluster mode on a Unix socket, which has no address to announce', async () => {
    const config = { nodes: [`127.0.0.1:${await freePort()}`], redis: { listen: join(directory, 's') } };
    await assert.rejects(start({ ...config, clusterMode: {} }), /cannot use a Unix socket/);
  });

  it('keeps an idle local connection that was opened before the cluster started', async () => {
    const listen = `127.0.0.1:${await freePort()}`;
    await using cluster = new TestCluster();
    await using proxy = await start({ nodes: [listen] });
    const timers = mock.method(systemClock, 'after').mock;
    using _restore = { [Symbol.dispose]: () => timers.restore() };
    using redis = connect({ port: Number(proxy.redis.split(':')[1]), host: '127.0.0.1' });
    const findTimer = () => timers.calls.find(({ arguments: [delayMs] }) => delayMs === 10_000);
    await until('the time to authenticate has begun', findTimer);
    const [, onTimeout] = findTimer()?.arguments ?? assert.fail();
    await cluster.addNode({ listen });
    onTimeout();
    for (const count of [1, 2]) assert.equal(await redis.incr('key'), count);
  });

  it('listens on a Unix socket, whose callers get no rights of loopback', async () => {
    await using cluster = new TestCluster();
    await cluster.addNode();
    const path = join(directory, 'redis.sock');
    const config = { nodes: cluster.addresses, redis: { listen: path } };
    {
      await using _ = await start(config);
      assert.equal((await stat(path)).mode & 0o777, 0o660);
      await assert.rejects(start(config), /cannot listen/);
      using redis = connect({ path });
      await assert.rejects(redis.get('key'), /NOAUTH/);
    }
    const token = Buffer.from(await cluster.createToken('web'));
    await using _ = await start({ ...config, localToken: () => token });
    using redis = connect({ path });
    assert.equal(await redis.incr('key'), 1);
  });

  it('listens for other hosts without TLS only if asked', async () => {
    const [nodes, listen] = [[`127.0.0.1:${await freePort()}`], '0.0.0.0:0'];
    await assert.rejects(start({ nodes, redis: { listen } }), /from other hosts in plaintext/);
    await using _ = await start({ nodes, redis: { listen, plaintext: true } });
  });

  it('does not replace a file with its socket', async () => {
    const path = join(directory, 'notes');
    await writeFile(path, 'kept');
    await assert.rejects(start({ nodes: [`127.0.0.1:${await freePort()}`], redis: { listen: path } }), /cannot listen/);
    assert.equal(await readFile(path, 'utf8'), 'kept');
  });
});
