import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { RedisPeers } from '../../node/src/gateways/redis-peers.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { distance, slowDown } from '../src/faults/slow-faults.ts';
import { moveMessages } from '../src/proxies/message-moves.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis, type RedisServer } from '../src/redis/simulated-socket.ts';

describe('messages through a proxy that changes nodes', () => {
  let cluster: ScriptedCluster;
  let follower: ScriptedNode;
  beforeEach(async () => {
    cluster = await new ScriptedCluster({ redis: true }).grow(3);
    follower = cluster.followers[0] ?? assert.fail();
  });

  const send = (server: RedisServer, ...command: string[]) => cluster.complete(connectRedis(server).send(...command));

  async function proxyOf({ machine }: ScriptedNode, name = 'p1'): Promise<ProxyMachine> {
    const proxy = new ProxyMachine(cluster.world, name, [machine.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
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

  for (const subscribes of ['before', 'during']) {
    it(`count a gap for a subscriber from ${subscribes} a partition, if the publisher's node dies in it`, async () => {
      const other = cluster.followers[1] ?? assert.fail();
      const proxy = await proxyOf(follower);
      const early = subscribes === 'before' ? await subscribe(proxy) : undefined;
      cluster.cut(follower, other);
      cluster.cut(cluster.needLeader(), other);
      await cluster.until(() => follower.machine.node?.isPeerConnected(other.nodeId) === false);
      const messages = early ?? (await subscribe(proxy));
      assert.equal(typeof (await send(other.machine, 'PUBLISH', 'news', 'lost')), 'number');
      other.machine.crash();
      await cluster.run(5_000);
      assert.deepEqual([messages, proxy.counters?.messageGaps], [[], 1]);
    });
  }

  for (const isLost of [true, false]) {
    it(`count ${isLost ? 'a' : 'no'} gap if a node restarts into a partition, and drops ${isLost ? 'a' : 'no'} message`, async () => {
      const other = cluster.followers[1] ?? assert.fail();
      const proxy = await proxyOf(follower);
      const messages = await subscribe(proxy);
      await cluster.complete(other.machine.stop());
      await cluster.run(500);
      cluster.cut(follower, other);
      await cluster.boot(other);
      if (isLost) await send(other.machine, 'PUBLISH', 'news', 'lost');
      await cluster.run(3_000);
      cluster.heal();
      await cluster.until(() => other.machine.node?.isPeerConnected(follower.nodeId) === true);
      await cluster.run(3_000);
      assert.deepEqual([messages, proxy.counters?.messageGaps], [[], isLost ? 1 : 0]);
    });
  }

  for (const returns of [false, true]) {
    it(`count ${returns ? 'no gap if a stopped node returns' : 'a gap if a stopped node restarts into a partition, and dies'}`, async () => {
      const other = cluster.followers[1] ?? assert.fail();
      const proxy = await proxyOf(follower);
      const messages = await subscribe(proxy);
      await cluster.complete(other.machine.stop());
      await cluster.run(20_000);
      if (!returns) cluster.cut(follower, other);
      await cluster.boot(other);
      assert.equal(typeof (await send(other.machine, 'PUBLISH', 'news', 'sent')), 'number');
      if (!returns) other.machine.crash();
      await cluster.run(45_000);
      assert.deepEqual([messages, proxy.counters?.messageGaps], returns ? [['sent'], 0] : [[], 1]);
    });
  }

  for (const dies of [true, false]) {
    it(`count ${dies ? 'a' : 'no'} gap if a peer ${dies ? 'dies' : 'is late'} before it first connects to a restarted node`, async () => {
      const other = cluster.followers[1] ?? assert.fail();
      await cluster.complete(follower.machine.stop());
      const { network } = cluster.world;
      network.setLink(follower.machine.name, other.machine.name, 'broken');
      network.setLink(other.machine.name, follower.machine.name, 'broken');
      await cluster.boot(follower);
      const startedAtMs = cluster.nowMs;
      await cluster.serve(follower);
      const proxy = await proxyOf(follower);
      const messages = await subscribe(proxy);
      assert.equal(typeof (await send(other.machine, 'PUBLISH', 'news', 'sent')), 'number');
      if (dies) other.machine.crash();
      cluster.heal();
      if (dies) await cluster.boot(other);
      await cluster.until(() => follower.machine.node?.isPeerConnected(other.nodeId) === true);
      assert.ok(
        cluster.nowMs - startedAtMs < 1_900,
        `connected after ${cluster.nowMs - startedAtMs} ms of simulated time`,
      );
      await cluster.run(3_000);
      assert.deepEqual([messages, proxy.counters?.messageGaps], dies ? [[], 1] : [['sent'], 0]);
    });
  }

  it('count a gap if all nodes restart while the proxy is paused with an unread page', async () => {
    const proxy = await proxyOf(follower);
    const messages = await subscribe(proxy);
    proxy.incarnation?.pause();
    for (const message of ['unread', 'lost']) await send(follower.machine, 'PUBLISH', 'news', message);
    await cluster.run(100);
    const nodes = [...cluster.live];
    for (const { machine } of nodes) machine.crash();
    for (const node of nodes) await cluster.boot(node);
    await cluster.converge();
    await cluster.run(5_000);
    proxy.incarnation?.resume();
    await cluster.run(5_000);
    assert.deepEqual([messages, proxy.counters?.messageGaps], [['unread'], 1]);
  });

  it('count no gap for an idle subscriber if each node stops half a second after the last is ready', async () => {
    const other = cluster.followers[1] ?? assert.fail();
    const proxy = new ProxyMachine(cluster.world, 'p1', [follower.machine.hostAddress, other.machine.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
    await subscribe(proxy);
    await cluster.run(500);
    for (const node of [other, follower, other, follower]) {
      await cluster.complete(node.machine.stop());
      await cluster.boot(node);
      await cluster.serve(node);
      await cluster.run(500);
    }
    await cluster.run(2_000);
    assert.equal(proxy.counters?.messageGaps, 0);
  });

  it('count no gap if a node that has messages to forward restarts beside a slow peer', async () => {
    const sent = ['first', 'second'];
    const other = cluster.followers[1] ?? assert.fail();
    const proxy = await proxyOf(follower);
    const messages = await subscribe(proxy);
    const endLag = slowDown(cluster.world, other.machine, distance(cluster.world, 650));
    const publisher = connectRedis(other.machine);
    for (const message of sent) await cluster.complete(publisher.send('PUBLISH', 'news', message));
    await cluster.complete(other.machine.stop());
    await cluster.run(2_000);
    endLag();
    await cluster.boot(other);
    await cluster.run(3_000);
    assert.deepEqual([messages, proxy.counters?.messageGaps], [sent, 0]);
  });

  it('do not delay the stop of a node that has forwarded none, beside a frozen peer', async () => {
    const { scheduler } = cluster.world;
    const sinceMs = scheduler.nowMs;
    cluster.followers[1]?.machine.incarnation?.pause();
    await cluster.complete(follower.machine.stop());
    assert.ok(scheduler.nowMs - sinceMs < 2_000, `${scheduler.nowMs - sinceMs} ms`);
  });

  it('count no gap if the nodes have forgotten their publisher in a rolling restart', async () => {
    const nodes = [follower, ...cluster.live.filter((node) => node !== follower)];
    const publisher = await proxyOf(cluster.needLeader(), 'publisher');
    await send(publisher, 'PUBLISH', 'news', 'before');
    await cluster.run(100);
    for (const node of nodes) {
      await cluster.complete(node.machine.stop());
      await cluster.boot(node);
      await cluster.converge();
    }
    const subscribers = [];
    for (const node of nodes) {
      const proxy = await proxyOf(node, `p${node.nodeId}`);
      subscribers.push({ proxy, messages: await subscribe(proxy) });
    }
    await send(publisher, 'PUBLISH', 'news', 'after');
    await cluster.run(1_000);
    for (const { proxy, messages } of subscribers)
      assert.deepEqual([messages, proxy.counters?.messageGaps], [['after'], 0]);
  });
});

describe('the check of planned moves', () => {
  it('also runs while two followers are cut off from each other', async () => {
    const cluster = await VirtualCluster.start({ hasDiskEngine: false });
    const { world, operator } = cluster;
    const [one, other] = cluster.running.filter(({ machine }) => machine !== cluster.leader?.machine);
    assert.ok(one !== undefined && other !== undefined);
    world.network.setLink(one.machine.name, other.machine.name, 'stalled');
    world.network.setLink(other.machine.name, one.machine.name, 'stalled');
    await cluster.until(() => !one.node.isPeerConnected(other.node.member.nodeId));
    const check = moveMessages({ world, cluster, operator });
    await cluster.run(10_000);
    assert.ok(world.counts.notifications > 0);
    world.network.heal();
    await cluster.complete(check, 600_000);
  });
});
