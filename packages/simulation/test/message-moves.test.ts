import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { RedisPeers } from '../../node/src/gateways/redis-peers.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis, type RedisServer } from '../src/redis/simulated-socket.ts';
import { runSeed } from '../src/replay.ts';

describe('messages through a proxy that changes nodes', () => {
  let cluster: ScriptedCluster;
  let follower: ScriptedNode;
  beforeEach(async () => {
    cluster = await new ScriptedCluster({ redis: true }).grow(3);
    follower = cluster.followers[0] ?? assert.fail();
  });

  const send = (server: RedisServer, ...command: string[]) => cluster.complete(connectRedis(server).send(...command));

  async function proxyOf({ machine }: ScriptedNode): Promise<ProxyMachine> {
    const proxy = new ProxyMachine(cluster.world, 'p1', [machine.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisPort !== undefined);
    await send(proxy, 'GET', 'key');
    return proxy;
  }

  async function subscribe(server: RedisServer): Promise<unknown[]> {
    const subscriber = connectRedis(server);
    const messages: unknown[] = [];
    subscriber.onPush = ([kind, , message]) => void (kind === 'message' && messages.push(message));
    await cluster.complete(subscriber.send('HELLO', '3'));
    void subscriber.send('SUBSCRIBE', 'news');
    await cluster.run(500);
    return messages;
  }

  it('do not hold up their connection for long beside a frozen node', async () => {
    const proxy = await proxyOf(follower);
    const messages = await subscribe(cluster.needLeader().machine);
    await send(proxy, 'PUBLISH', 'news', 'before');
    await cluster.run(100);
    follower.machine.incarnation?.pause();
    const frozenAtMs = cluster.nowMs;
    await send(proxy, 'PUBLISH', 'news', 'after');
    assert.ok(cluster.nowMs - frozenAtMs < 1_200, `${cluster.nowMs - frozenAtMs} ms of simulated time`);
    await cluster.run(100);
    assert.deepEqual(messages, ['before', 'after']);
  });

  it('wait for nodes that respond, but are slow to forward earlier ones', async () => {
    const proxy = await proxyOf(follower);
    await send(proxy, 'PUBLISH', 'news', 'before');
    let isForwarded = false;
    const flush = mock.method(RedisPeers.prototype, 'flushOthers', async () => {
      await cluster.world.scheduler.sleep(900);
      isForwarded = true;
    });
    follower.machine.crash();
    await cluster.boot(follower);
    await cluster.run(3_000);
    await send(proxy, 'PUBLISH', 'news', 'after').finally(() => flush.mock.restore());
    assert.ok(isForwarded);
  });

  it('include none from before the subscription, although its first node did not know their publisher', async () => {
    const publish = (message: string) => send(cluster.needLeader().machine, 'PUBLISH', 'news', message);
    await publish('old');
    await cluster.run(100);
    follower.machine.crash();
    await cluster.boot(follower);
    await cluster.converge();
    const messages = await subscribe(await proxyOf(follower));
    follower.machine.incarnation?.pause();
    await publish('during the move');
    await cluster.run(5_000);
    assert.deepEqual(messages, ['during the move']);
  });
});

describe('the check of planned moves', () => {
  it('waits until the followers have reconnected after a partition', async () => {
    assert.equal((await runSeed(7_700_622, {})).violation, undefined);
  }).timeout(120_000);
});
