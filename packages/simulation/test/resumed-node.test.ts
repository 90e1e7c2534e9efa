import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

describe('a Redis client that closes its sending half', () => {
  it('has its writes executed behind a FLUSHALL that takes longer than any write may wait', async () => {
    const cluster = await new ScriptedCluster({ redis: true }).grow(3);
    const redis = connectRedis(cluster.needLeader().machine);
    const setAll = (count: number) => Array.from({ length: count }, (_, i) => redis.send('SET', `k${i}`, 'v'));
    await cluster.complete(Promise.all(setAll(4_000)));
    const replies = Promise.all([redis.send('FLUSHALL'), ...setAll(1_000)]);
    await cluster.run(0.01);
    redis.end();
    // Messages are delivered only every 250 ms, which makes each batch of the flush slow.
    let isDone = false;
    let elapsedMs = 0;
    void replies.then(() => {
      isDone = true;
    });
    for (; !isDone; elapsedMs += 250) {
      cluster.holds = () => true;
      await cluster.run(250);
      cluster.release();
      await cluster.run(0.5);
    }
    assert.ok(elapsedMs > 3_000, `it took only ${elapsedMs} ms`);
    assert.deepEqual(new Set(await replies), new Set(['OK']));
  });
});

describe('a leader that resumes after a freeze', () => {
  it('does not send a waiting write to its successor if the client has given up meanwhile', async () => {
    const cluster = await new ScriptedCluster({ redis: true }).grow(3);
    const frozen = cluster.needLeader();
    frozen.machine.incarnation?.pause();
    await cluster.run(5_000);
    const other = connectRedis(cluster.needLeader().machine);
    const abandoned = connectRedis(frozen.machine);
    void abandoned.send('SET', 's', 'ann');
    cluster.holds = (_, to) => to === frozen.nodeId;
    frozen.machine.incarnation?.resume();
    await cluster.run(700);
    abandoned.end();
    await cluster.complete(other.send('DEL', 's'));
    cluster.release();
    await cluster.run(5_000);
    assert.equal(await cluster.complete(other.send('EXISTS', 's')), 0);
    assert.match(frozen.log.join(), /dropped writes that waited too long/);
  });

  it('drops a proposal that was delayed until its client had given up after a second', async () => {
    const cluster = await new ScriptedCluster({ redis: true }).grow(3);
    const leader = cluster.needLeader();
    const follower = cluster.nodes.find((node) => node !== leader && node.latest !== undefined) ?? assert.fail();
    const [abandoned, other] = [connectRedis(follower.machine), connectRedis(leader.machine)];
    cluster.holds = (from, to) => from === follower.nodeId && to === leader.nodeId;
    void abandoned.send('SET', 's', 'ann');
    await cluster.run(1_000);
    abandoned.end();
    await cluster.complete(other.send('DEL', 's'));
    cluster.release();
    await cluster.run(5_000);
    assert.equal(await cluster.complete(other.send('EXISTS', 's')), 0);
  });

  for (const hasOtherGivenUp of [false, true]) {
    it(`${hasOtherGivenUp ? 'refuses' : 'executes'} a waiting write if ${hasOtherGivenUp ? 'another' : 'no'} client has given up`, async () => {
      const cluster = await new ScriptedCluster({ redis: true }).grow(3);
      const { machine } = cluster.needLeader();
      const [waiting, other, prober] = [connectRedis(machine), connectRedis(machine), connectRedis(machine)];
      machine.incarnation?.pause();
      const reply = waiting.send('SET', 's', 'ann');
      void other.send('SET', 'other', 'bob');
      await cluster.run(3_000);
      if (hasOtherGivenUp) other.end();
      machine.incarnation?.resume();
      await cluster.run(10);
      assert.match(String(await cluster.complete(prober.send('PING'))), hasOtherGivenUp ? /LOADING/ : /PONG/);
      assert.match(inspect(await cluster.complete(reply)), hasOtherGivenUp ? /LOADING/ : /OK/);
      assert.equal(await cluster.complete(waiting.send('EXISTS', 's')), hasOtherGivenUp ? 0 : 1);
    });
  }
});
