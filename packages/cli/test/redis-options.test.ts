// Tier: short
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { until } from '../../../test-kit/src/hosts.ts';
import { FakeIo } from './fake-io.ts';

describe('start with a Redis listener', () => {
  it('hands its address and certificate to the node, and prints where it is', async () => {
    const io = new FakeIo();
    io.node = async () => ({
      name: 'n1',
      peerId: 'p1',
      address: '127.0.0.1:7400',
      advertised: '127.0.0.1:7400',
      clusterId: 'c1',
      redis: '127.0.0.1:6379',
      failed: new Promise(() => undefined),
      stop: async () => undefined,
      tellBackup: () => undefined,
    });
    const running = io.run(
      'start --data d --redis 127.0.0.1:6379 --redis-cert c.pem --redis-key k.pem --redis-advertise n1:6379 ' +
        '--redis-sentinel 127.0.0.1:26379 --redis-sentinel-advertise n1:26380 --redis-sentinel-name sessions ' +
        '--redis-plaintext',
    );
    await until(() => io.errors.includes('rediss://127.0.0.1:6379'));
    io.stop('SIGTERM');
    assert.equal((await running).exitCode, 0);
    const certificate = { certificateFile: resolve('c.pem'), keyFile: resolve('k.pem') };
    assert.deepEqual(io.started[0]?.redis, {
      listen: '127.0.0.1:6379',
      advertise: 'n1:6379',
      sentinel: '127.0.0.1:26379',
      sentinelAdvertise: 'n1:26380',
      sentinelName: 'sessions',
      plaintext: true,
      ...certificate,
    });
  });

  it('takes caches without a listener', async () => {
    const io = new FakeIo();
    io.node = () => Promise.reject(new Error('only the settings matter'));
    await io.run('start --data d --redis-cache 1:1M');
    assert.deepEqual(io.started[0]?.redisCaches, [{ database: 1, sizeBytesMax: 1_048_576 }]);
  });

  it('refuses settings for connections that would have no effect, or an unintended one', async () => {
    for (const option of ['--redis-client-ca ca.pem', '--redis-idle-timeout 5m'])
      assert.match((await new FakeIo().run(`start --data d ${option}`)).stderr, /set it on the proxies/);
    assert.match((await new FakeIo().run('proxy --redis-idle-timeout 300ms')).stderr, /whole number of seconds/);
  });

  it('refuses an address for cluster clients that is unused, or to which nobody can connect', async () => {
    assert.match((await new FakeIo().run('proxy --redis-cluster-advertise a:1')).stderr, /add --redis-cluster/);
    for (const address of ['0.0.0.0:1', '[::]:1', 'a:0']) {
      const { stderr } = await new FakeIo().run(`proxy --redis-cluster --redis-cluster-advertise ${address}`);
      assert.match(stderr, /not an address to which clients can connect/);
    }
  });

  it('refuses a certificate without an address', async () => {
    const { exitCode, stderr } = await new FakeIo().run('start --data d --redis-cert c.pem');
    assert.equal(exitCode, 2);
    assert.match(stderr, /add --redis HOST:PORT/);
  });
});
