import assert from 'node:assert/strict';
import { Requester } from '@holdfast/frontend';
import { incrementCommand } from '@holdfast/protocol';
import type { Machine } from '../src/cluster/machine.ts';
import { VirtualCluster } from '../src/cluster/virtual-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';
import { withRequester } from '../src/redis/simulated-target.ts';
import { ClientProcess } from '../src/workload/native-client.ts';
import { checkUntil } from './run-seeds.ts';

describe('failover in virtual time', () => {
  let cluster: VirtualCluster;
  let leader: Machine;
  let follower: Machine;

  beforeEach(async () => {
    cluster = await VirtualCluster.start();
    leader = cluster.leader?.machine ?? assert.fail();
    follower = cluster.running.find(({ machine }) => machine !== leader)?.machine ?? assert.fail();
  });

  /** The result, and the virtual time that it took. */
  async function timed<T>(promise: Promise<T>): Promise<[T, number]> {
    const { scheduler } = cluster.world;
    const startMs = scheduler.nowMs;
    return [await cluster.complete(promise), scheduler.nowMs - startMs];
  }

  it('forwards a Redis INCR after two seconds if its node cannot reach the leader, and then forwards at once', async () => {
    const redis = connectRedis(follower);
    assert.equal(await cluster.complete(redis.send('INCR', 'n')), 1);
    cluster.world.network.setLink(leader.name, follower.name, 'lossy');
    const [first, firstMs] = await timed(redis.send('INCR', 'n'));
    const [forwarded, forwardedMs] = await timed(redis.send('INCR', 'n'));
    assert.deepEqual([first, forwarded], [2, 3]);
    assert.ok(firstMs >= 2_000 && firstMs < 2_100 && forwardedMs < 100, `${firstMs} and ${forwardedMs} ms`);

    cluster.world.network.heal();
    await cluster.run(3_000);
    const { forwardedFrames } = cluster.world.counts;
    assert.equal(await cluster.complete(redis.send('INCR', 'n')), 4);
    assert.equal(cluster.world.counts.forwardedFrames, forwardedFrames);
  });

  it('returns a reply of 100 KB through a peer, although the first attempt has already been applied', async () => {
    const redis = connectRedis(follower);
    const value = 'v'.repeat(100_000);
    await cluster.complete(redis.send('SET', 'k', value));
    cluster.world.network.setLink(leader.name, follower.name, 'lossy');
    assert.ok(String(await cluster.complete(redis.send('GETDEL', 'k'))) === value);
  });

  it('answers a write whose first attempt is applied after it was cut short, although its retry is too slow', async () => {
    await cluster.complete(connectRedis(leader).send('SET', 'n', '0'));
    for (const { diskHealth } of cluster.machines) diskHealth.syncMs = () => 2_200;
    assert.equal(await cluster.complete(connectRedis(follower).send('INCR', 'n')), 1);
  });

  it('does not count a node for WAIT that lacks the write which it has forwarded', async () => {
    const redis = connectRedis(follower);
    cluster.world.network.setLink(leader.name, follower.name, 'lossy');
    const replies = [redis.send('SET', 'k', 'v'), redis.send('WAIT', '2', '100')];
    assert.deepEqual(await cluster.complete(Promise.all(replies)), ['OK', 1]);
  });

  it('calls the outcome of a forwarded write unknown if the peer applies it and does not answer', async () => {
    const { network } = cluster.world;
    network.setLink(leader.name, follower.name, 'lossy');
    await cluster.complete(cluster.requester(follower).store('k', 1));
    for (const { name } of cluster.machines) network.setLink(name, follower.name, 'stalled');
    await assert.rejects(cluster.complete(cluster.requester(follower, 100).store('k', 2)), { code: 'OUTCOME_UNKNOWN' });
    assert.equal((await cluster.complete(cluster.requester(leader).get('k')))?.data, 2);
  });

  it('serves a token for database 0, and shows it no other database, while its node forwards requests', async () => {
    const redis = connectRedis(leader);
    await cluster.complete(cluster.requester(leader).store('\u00101:foreign', 1, { user: 'ann' }));
    const principal = { name: 'app', role: 'app', scope: { prefix: '', db: 0 }, address: 'http' } as const;
    const scoped = <T>(use: (requester: Requester) => Promise<T>): Promise<T> =>
      cluster.complete(withRequester(follower, ({ service }) => use(new Requester(service, principal, 1_000))));
    cluster.world.network.setLink(leader.name, follower.name, 'lossy');
    await cluster.complete(cluster.requester(follower).store('own', 1, { user: 'ann' }));
    assert.deepEqual(
      (await scoped((app) => app.list({}))).items.map(({ id }) => id),
      ['own'],
    );
    assert.equal(await scoped((app) => app.count()), 1);
    const watch = { type: 'watch', from: { revision: 1, order: 0 }, filter: {}, waitMs: 0 } as const;
    assert.deepEqual(
      (await scoped((app) => app.execute<'watch'>(watch))).events.map(({ id }) => id),
      ['own'],
    );
    await scoped((app) => app.deleteByUser('ann'));
    const replies = [redis.send('EXISTS', 'own'), redis.send('SELECT', '1'), redis.send('EXISTS', 'foreign')];
    assert.deepEqual(await cluster.complete(Promise.all(replies)), [0, 'OK', 1]);
  });

  it('aborts a Redis transaction whose watched key was deleted through another node', async () => {
    const redis = connectRedis(follower);
    await cluster.complete(Promise.all([redis.send('SET', 'k', 'v'), redis.send('WATCH', 'k')]));
    assert.equal(await cluster.complete(connectRedis(leader).send('DEL', 'k')), 1);
    const sent = [redis.send('MULTI'), redis.send('SET', 'k', 'w'), redis.send('EXEC'), redis.send('GET', 'k')];
    assert.deepEqual(await cluster.complete(Promise.all(sent)), ['OK', 'QUEUED', null, null]);
  });

  it('forwards a Redis GET after two seconds if its node cannot reach the leader', async () => {
    const redis = connectRedis(follower);
    await cluster.complete(redis.send('SET', 'k', 'v'));
    cluster.world.network.setLink(leader.name, follower.name, 'lossy');
    const [first, firstMs] = await timed(redis.send('GET', 'k'));
    const [second, secondMs] = await timed(redis.send('GET', 'absent'));
    assert.deepEqual([String(first), second], ['v', null]);
    assert.ok(firstMs >= 2_000 && firstMs < 2_200 && secondMs < 100, `${firstMs} and ${secondMs} ms`);
  });

  it('forwards a pipeline of large GETs without logging their values', async () => {
    const redis = connectRedis(follower);
    const value = 'v'.repeat(100_000);
    await cluster.complete(redis.send('SET', 'k', value));
    cluster.world.network.setLink(leader.name, follower.name, 'lossy');
    await cluster.complete(redis.send('GET', 'k'));
    const lastIndex = (): number => cluster.leader?.node.replica.raft.lastIndex ?? assert.fail();
    const before = lastIndex();
    const replies = await cluster.complete(Promise.all(Array.from({ length: 20 }, () => redis.send('GET', 'k'))));
    assert.ok(replies.every((reply) => String(reply) === value));
    assert.ok(lastIndex() - before < 5, `${lastIndex() - before} entries`);
  });

  it('applies a native and a Redis write once when the leader freezes, within three seconds', async () => {
    const increment = incrementCommand('native', 'count', { create: true });
    const client = new ClientProcess(cluster.world, [leader, leader]);
    const redis = connectRedis(follower);
    await cluster.complete(client.call(increment, 5_000));
    assert.equal(client.address, leader.hostAddress);
    leader.incarnation?.pause();
    const [[native, counted], tookMs] = await timed(
      Promise.all([client.call(increment, 5_000), redis.send('INCR', 'n')]),
    );
    assert.deepEqual([native.ok && native.answer.value, counted], [2, 1]);
    assert.ok(tookMs < 3_000, `${tookMs} ms`);

    leader.incarnation?.resume();
    await cluster.run(3_000);
    const next = await cluster.complete(client.call(increment, 5_000));
    assert.deepEqual([next.ok && next.answer.value, await cluster.complete(redis.send('INCR', 'n'))], [3, 2]);
  });
});

describe('simulated clients', () => {
  it('have their HTTP and Redis requests forwarded', async () => {
    const faults = ['pause', 'one-way', 'stream-reset'] as const;
    const wanted = { failovers: 1, forwardedFrames: 10 };
    await checkUntil({ workload: 'counters', nodes: 3, faults }, wanted);
  });

  it('move away from a drained node, with exact counters', async () => {
    const drains = { faults: ['drain'], faultEveryMs: 300, thresholds: [] } as const;
    await checkUntil({ workload: 'counters', nodes: 3, seconds: 6, ...drains }, { clientMoves: 3 });
  });

  it('are refused under overload, and their refused writes have no effect', async () => {
    await checkUntil({ workload: 'overload', nodes: 3, seconds: 2, faults: [] }, { shedNative: 1 });
  });

  it('reconnect, repeat writes, and lose the use of a revoked token, also on a node that is cut off from its peers', async () => {
    const options = { workload: 'tokens', nodes: 3, seconds: 20, faults: ['stream-reset'] } as const;
    await checkUntil(options, {
      clientReconnections: 10,
      repeatedRequests: 1,
      tokenRefusals: 10,
      tokensUnverified: 1,
      readsInGrace: 1,
    });
  });
});
