import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { RequestError } from '@holdfast/protocol';
import { Sweeper } from '../../replica/src/maintenance/sweeper.ts';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis, type RedisServer } from '../src/redis/simulated-socket.ts';

describe('expiry in virtual time', function () {
  this.timeout(600_000);
  let cluster: VirtualCluster;
  let leader: Machine;
  let follower: Machine;
  let proxy: ProxyMachine;

  async function start(cleanupIntervalMs: number): Promise<void> {
    cluster = await VirtualCluster.start({ cleanupIntervalMs });
    leader = cluster.leader?.machine ?? assert.fail();
    follower = cluster.running.find(({ machine }) => machine !== leader)?.machine ?? assert.fail();
    proxy = new ProxyMachine(cluster.world, 'proxy', [follower.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
  }

  function send(server: RedisServer, pipeline: string): Promise<unknown[]> {
    const client = connectRedis(server);
    return cluster.complete(Promise.all(pipeline.split('|').map((line) => client.send(...line.split(' ')))));
  }

  const isStored = (id: string) => cluster.running.every(({ node }) => node.replica.machine.get(id) !== undefined);

  it('notifies a subscriber behind a proxy when a key is due, and logs nothing before', async () => {
    await start(10_000);
    const expired: unknown[] = [];
    const subscriber = connectRedis(proxy);
    subscriber.onPush = ([kind, , key]) => void (kind === 'message' && expired.push(key));
    await cluster.complete(subscriber.send('HELLO', '3'));
    void subscriber.send('SUBSCRIBE', '__keyevent@0__:expired');
    await send(proxy, 'SET late v PX 60000|SET soon v PX 13000');
    await cluster.run(5_000);
    const { raft } = leader.node?.replica ?? assert.fail();
    const { lastIndex } = raft;
    await cluster.run(7_900);
    assert.deepEqual([expired, raft.lastIndex], [[], lastIndex]);
    await cluster.run(350);
    assert.deepEqual([expired, raft.lastIndex], [['soon'], lastIndex + 1]);
  });

  it('removes an expired key before any command reports it as missing', async () => {
    await start(10_000);
    const script = "EVAL redis.call('incr','n')return(redis.call('get','k')) 0";
    for (const server of [leader, follower, proxy]) {
      for (const read of ['GET k', 'GET a|GET k', 'MGET a k', 'HGETALL k', 'TTL k', 'GETDEL k', 'DEL k', script]) {
        for (const isLogLater of [false, true]) {
          await send(server, 'SET k v PX 20');
          await cluster.run(25);
          if (isLogLater) await send(server, 'SET other v');
          await send(server, read);
          assert.ok(!isStored('k'), `${read} at ${server.who}`);
        }
      }
    }
  });

  it("notifies a node's subscribers before it replies to the command that missed the key", async () => {
    await start(10_000);
    for (const server of [leader, follower]) {
      const expired: unknown[] = [];
      const subscriber = connectRedis(server);
      subscriber.onPush = ([kind, , key]) => void (kind === 'message' && expired.push(key));
      await cluster.complete(subscriber.send('HELLO', '3'));
      void subscriber.send('SUBSCRIBE', '__keyevent@0__:expired');
      for (const read of ['GET', 'HGETALL', 'GETDEL']) {
        await cluster.run(200);
        await send(server, 'SET k v PX 20');
        await cluster.run(25);
        const reply = connectRedis(server).send(read, 'k');
        assert.deepEqual(await cluster.complete(reply.then(() => expired.splice(0))), ['k'], read);
      }
    }
  });

  it("notifies a proxy's subscribers before a read misses the key, while other keys change", async () => {
    await start(10_000);
    const expired = new Set<unknown>();
    const subscriber = connectRedis(proxy);
    subscriber.onPush = ([, , key]) => void expired.add(key);
    await cluster.complete(subscriber.send('HELLO', '3'));
    void subscriber.send('SUBSCRIBE', '__keyevent@0__:expired');
    await cluster.run(500);
    const reads = ['GET', 'HGETALL', 'SMEMBERS', 'EXISTS', 'TTL', 'TYPE', 'MGET'];
    const late = Array.from({ length: 8 * reads.length }, async (_, i) => {
      const [client, read = ''] = [connectRedis(proxy), reads[i % reads.length]];
      await client.send('HELLO', String(2 + (i % 2)));
      await cluster.world.scheduler.sleep(3 * i);
      await client.send('SET', `k${i}`, 'v', 'PX', '20');
      await cluster.world.scheduler.sleep(25);
      // Among writes, a read is executed by the leader.
      if (i % 3 === 0) for (const key of ['a', 'b']) void client.send('INCR', key);
      await client.send(read, `k${i}`);
      return expired.has(`k${i}`) ? [] : [read];
    });
    assert.deepEqual((await cluster.complete(Promise.all(late))).flat(), []);
    // Counting a read raises the revision without an event, for which a miss must not wait.
    await send(proxy, 'SET live v');
    for (let round = 0; round < 20; round += 1) {
      await send(proxy, 'GET live');
      await cluster.run(170);
      const sentAtMs = cluster.world.scheduler.nowMs;
      const reply = connectRedis(proxy).send('GET', 'none');
      assert.ok((await cluster.complete(reply.then(() => cluster.world.scheduler.nowMs - sentAtMs))) < 100);
    }
  });

  it("also removes a key that expires while its read waits for another key's removal", async () => {
    await start(10_000);
    for (let laterMs = 1; laterMs <= 20; laterMs += 1) {
      await send(follower, `MULTI|SET a v PX 40|SET b v PX ${40 + laterMs}|EXEC`);
      const client = connectRedis(follower);
      const poll = async (): Promise<boolean> => {
        for (;;) {
          const [, b] = (await client.send('MGET', 'a', 'b')) as unknown[];
          if (b === null) return isStored('b');
          await cluster.world.scheduler.sleep(1);
        }
      };
      assert.equal(await cluster.complete(poll()), false, `${laterMs} ms later`);
    }
  });

  it('reports the current TTL of one key although the removal of another times out', async () => {
    await start(10_000);
    // The key stays stored after log time has passed its expiry, as in a backlog, and no entry follows.
    const sweep = mock.method(Sweeper.prototype, 'sweep', async () => 0);
    const remove = mock.method(Sweeper.prototype, 'remove', async () => {
      await cluster.world.scheduler.sleep(500);
      throw new RequestError({ code: 'OUTCOME_UNKNOWN', requestId: '' });
    });
    try {
      await send(follower, 'SET expired v PX 50');
      await cluster.run(100);
      await send(follower, 'SET live v PX 60000');
      await cluster.run(3_000);
      const [value, ttlMs] = (await send(follower, 'MULTI|GET expired|PTTL live|EXEC')).at(-1) as [unknown, number];
      assert.deepEqual([value, remove.mock.callCount()], [null, 1]);
      assert.ok(ttlMs > 56_000 && ttlMs <= 57_010, `a TTL of ${ttlMs} ms`);
    } finally {
      for (const method of [sweep, remove]) method.mock.restore();
    }
  });

  it('removes nothing with a cleanup interval of 0', async () => {
    await start(0);
    await send(proxy, 'SET k v PX 20');
    await cluster.run(1_000);
    for (const read of ['GET k', 'GET k', 'GETDEL k']) assert.deepEqual(await send(proxy, read), [null]);
    assert.ok(isStored('k'));
  });
});
