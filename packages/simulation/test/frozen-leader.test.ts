import assert from 'node:assert/strict';
import { encodeValue, limits, storeCommand } from '@holdfast/protocol';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { ProxyMachine } from '../src/proxies/proxy-machine.ts';
import { connectRedis, type RedisServer } from '../src/redis/simulated-socket.ts';
import { ClientProcess } from '../src/workload/native-client.ts';

describe('a write that meets a frozen leader', () => {
  let cluster: ScriptedCluster;
  let leader: ScriptedNode;
  let follower: ScriptedNode;
  const store = storeCommand('s', encodeValue(1), {});

  async function start(electionTimeoutMs: number): Promise<void> {
    cluster = await new ScriptedCluster({ redis: true, tickMs: electionTimeoutMs / 10 }).grow(3);
    leader = cluster.needLeader();
    follower = cluster.followers[0] ?? assert.fail();
  }

  const sendCommand = (server: RedisServer, ...command: string[]) =>
    cluster.complete(connectRedis(server).send(...command));

  async function proxyOf({ machine }: ScriptedNode, name = 'p1'): Promise<ProxyMachine> {
    const proxy = new ProxyMachine(cluster.world, name, [machine.hostAddress]);
    proxy.start();
    await cluster.until(() => proxy.redisListener !== undefined);
    await sendCommand(proxy, 'GET', 's');
    return proxy;
  }

  it('waits longer on every route if the election timeout is longer, unless its caller has set a timeout', async () => {
    await start(4_000);
    const proxy = await proxyOf(follower);
    const client = new ClientProcess(cluster.world, [follower.machine]);
    const [, other] = cluster.followers;
    for (const node of [leader, other]) node?.machine.incarnation?.pause();
    const outcomes = Promise.all([
      connectRedis(follower.machine).send('INCR', 'direct'),
      connectRedis(proxy).send('INCR', 'proxied'),
      cluster.requester(follower.machine).store('http', 1).then(Boolean, String),
      client.call(store).then(({ ok }) => ok),
      client.call({ ...store, id: 'impatient' }, 5_000).then(({ ok }) => ok),
    ]);
    await cluster.run(5_500);
    other?.machine.incarnation?.resume();
    assert.deepEqual(await cluster.complete(outcomes), [1, 1, true, true, false]);
  });

  it('succeeds on every route after the cluster has forgotten its client ID, and no subscription is dropped', async () => {
    await start(4_000);
    const [proxy, subscribing] = [await proxyOf(leader), await proxyOf(follower, 'p2')];
    const client = new ClientProcess(cluster.world, [follower.machine]);
    const write = () =>
      cluster.complete(
        Promise.all([
          connectRedis(follower.machine).send('SET', 'direct', '1'),
          connectRedis(proxy).send('INCR', 'proxied'),
          client.call(store).then(({ ok }) => ok),
        ]),
      );
    assert.deepEqual(await write(), ['OK', 1, true]);
    await cluster.run(1.15 * limits.clientIdleMs);

    const subscriber = connectRedis(subscribing);
    const messages: unknown[] = [];
    subscriber.onPush = ([kind, , message]) => void (kind === 'message' && messages.push(message));
    await cluster.complete(subscriber.send('HELLO', '3'));
    void subscriber.send('SUBSCRIBE', 'news');
    await cluster.run(500);
    const renewing = connectRedis(subscribing).send('INCR', 'first');
    const publisher = connectRedis(follower.machine);
    const published = Array.from({ length: 100 }, (_, number) => `${number}`);
    for (const message of published) await cluster.complete(publisher.send('PUBLISH', 'news', message));
    await cluster.run(1_000);
    assert.deepEqual([await renewing, messages.join()], [1, published.join()]);

    leader.machine.incarnation?.pause();
    assert.deepEqual(await write(), ['OK', 2, true]);
  });
});
