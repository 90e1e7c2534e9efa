import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect as connectTcp } from 'node:net';
import { Redis } from 'ioredis';
import { findAnomaly } from '../../packages/linearizability/src/index.ts';
import { Random } from '../../test-kit/src/random.ts';
import { sleep, until } from '../../test-kit/src/waiting.ts';
import { SecuredCluster } from '../src/access/secured-cluster.ts';
import { ClusterProcess, type NodeProcess } from '../src/cluster-process.ts';
import { settled } from '../src/failure-detection/settled.ts';
import { MixedHistory } from '../src/mixed-history/mixed-history.ts';
import { ProxyProcess } from '../src/proxy-process.ts';
import { addNode, redisOf } from '../src/redis-node.ts';

describe('holdfast proxy', function () {
  this.timeout(600_000);

  it('keeps every connection and applies every command once while nodes are killed and frozen', async () => {
    await using cluster = await SecuredCluster.create();
    for (let count = 0; count < 3; count += 1) await cluster.add();
    const password = await cluster.createToken('shop');
    // It is given one node, and must discover the others before that one fails.
    await using proxy = await ProxyProcess.start([cluster.last.process.address], ['--http', '127.0.0.1:0']);
    const connections: Redis[] = [];
    const connect = async (): Promise<Redis> => {
      const redis = new Redis(proxy.port, '127.0.0.1', { password, retryStrategy: null, lazyConnect: true });
      connections.push(redis);
      await redis.connect();
      return redis;
    };
    using _ = { [Symbol.dispose]: () => connections.map((redis) => redis.disconnect()) };
    const [main, watcher, worker, listener] = await Promise.all([connect(), connect(), connect(), connect()]);
    const deleted: string[] = [];
    listener.on('message', (_channel, key) => deleted.push(key));
    await listener.subscribe('__keyevent@0__:del');
    // A leader that has restarted from a checkpoint cannot rule out that a missing key was created and deleted.
    await main.set('untouched', 0);
    await watcher.watch('untouched');
    const popped = worker.blpop('jobs', 0);

    let isRunning = true;
    const repeat = async (step: (redis: Redis, count: number) => Promise<unknown>): Promise<number> => {
      const redis = await connect();
      let count = 0;
      for (; isRunning; await sleep(5)) await step(redis, ++count);
      return count;
    };
    const loops = Promise.all([
      repeat(async (redis, count) => {
        await redis.set(`session:${count}`, 'x');
        assert.equal(await redis.del(`session:${count}`), 1);
      }),
      repeat(async (redis, count) => assert.equal(await redis.incr('plain'), count)),
      repeat(async (redis, count) => assert.equal(await redis.eval('return redis.call("incr", "lua")', 0), count)),
      repeat(async (redis, count) => {
        const replies = await redis.multi().incr('multi').get('multi').exec();
        assert.deepEqual(replies?.flat(), [null, count, null, String(count)]);
      }),
      repeat(async () => {
        const fresh = await connect();
        assert.equal(await fresh.get('absent'), null);
        fresh.disconnect();
        await sleep(50);
      }),
    ]);
    // A fault must wait until a node that has just started has caught up, or the cluster would be without a quorum.
    const leader = async (): Promise<NodeProcess> => (await settled(cluster.processes, cluster.root)).leader;
    const restart = async (node: NodeProcess): Promise<void> => {
      await node.kill();
      await sleep(1_000);
      await node.start();
    };
    const faults = async (): Promise<void> => {
      await settled(cluster.processes, cluster.root);
      await restart(cluster.last.process);
      await restart(await leader());
      const frozen = await leader();
      frozen.freeze();
      await sleep(4_000);
      frozen.thaw();
      await sleep(1_000);
      isRunning = false;
    };
    const [[sessions]] = await Promise.all([loops, faults()]);

    assert.deepEqual(await watcher.multi().set('untouched', 1).exec(), [[null, 'OK']]);
    await main.rpush('jobs', 'job');
    assert.deepEqual(await popped, ['jobs', 'job']);
    await until('all deletions are reported', async () => deleted.includes('jobs'), 10_000);
    assert.deepEqual(deleted, [...Array.from({ length: sessions }, (_, at) => `session:${at + 1}`), 'jobs']);
    assert.equal(await proxy.metric('holdfast_proxy_unknown_outcomes_total'), 0);
    assert.ok(!proxy.stderr.includes(password.slice(-64)));
  });

  it('keeps pipelines, transactions and scripts strictly serializable while a leader is frozen and killed', async () => {
    await using mixed = await MixedHistory.start(new Random(1).next, [], { hasProxies: true });
    const history = await mixed.transactionsUnderFaults();
    assert.equal(findAnomaly(history), undefined);
    assert.ok(history.filter(({ status }) => status === 'ok').length >= 50);
  });

  it('does not undo a logout with a write whose client gave up while the proxy was frozen', async () => {
    await using cluster = await ClusterProcess.start(0);
    using direct = redisOf(await addNode(cluster));
    await using proxy = await ProxyProcess.start(cluster.addresses);
    const socket = connectTcp(proxy.port, '127.0.0.1');
    socket.write('set session old\r\n');
    assert.equal(String(await once(socket, 'data')), '+OK\r\n');
    proxy.freeze();
    socket.write('set session stale\r\n');
    await sleep(2_500);
    socket.destroy();
    assert.equal(await direct.del('session'), 1);
    proxy.thaw();
    const later = connectTcp(proxy.port, '127.0.0.1').end('incr later\r\n');
    await once(later.resume(), 'close');
    await sleep(1_000);
    assert.equal(await direct.get('session'), null);
  });
});
