import assert from 'node:assert/strict';
import { MACHINE_VERSION_MAX, sinceVersion } from '@holdfast/protocol';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { WALL_START_MS } from '../src/cluster/machine-clock.ts';
import { connectRedis } from '../src/redis/simulated-socket.ts';

const HOUR_MS = 3_600_000;
const TTL_MS = 1_800_000;

describe('a step of the wall clocks', () => {
  let cluster: ScriptedCluster;
  /** When the key `old` must expire, in true time. */
  let oldEndsAtMs: number;

  const trueMs = () => WALL_START_MS + cluster.nowMs;
  const send = ({ machine }: ScriptedNode, ...args: unknown[]) =>
    cluster.complete(connectRedis(machine).send(...args.map(String)));

  async function startWrong(errorMs: number, firstVersion = MACHINE_VERSION_MAX): Promise<void> {
    cluster = new ScriptedCluster({ redis: true, firstVersion });
    for (const { clock } of cluster.machines) clock.jump(errorMs);
    await cluster.grow(3);
    await send(cluster.node(2), 'SET', 'old', 1, 'PX', TTL_MS);
    oldEndsAtMs = trueMs() + TTL_MS;
    for (const { clock } of cluster.machines) clock.setRight();
  }

  function assertNear(actual: unknown, expectedMs: number, what: string): void {
    assert.ok(Math.abs(Number(actual) - expectedMs) < 1_000, `${what} is off by ${Number(actual) - expectedMs} ms`);
  }

  async function assertTimeIsRight(): Promise<void> {
    for (const node of cluster.live) {
      const [seconds, micros] = (await send(node, 'TIME')) as string[];
      assertNear(Number(seconds) * 1_000 + Number(micros) / 1_000, trueMs(), 'TIME');
      assertNear(await send(node, 'EVAL', "return redis.call('TIME')[1] * 1000 + 500", 0), trueMs(), 'TIME in Lua');
      const endsAtMs = Math.round(trueMs()) + TTL_MS;
      await send(node, 'HSET', 'new', 'user', 'ann');
      await send(node, 'PEXPIREAT', 'new', endsAtMs);
      assert.equal(await send(node, 'PEXPIRETIME', 'new'), endsAtMs);
      assertNear(await send(node, 'PTTL', 'new'), TTL_MS, 'the new TTL');
      assertNear(await send(node, 'PTTL', 'old'), oldEndsAtMs - trueMs(), 'the old TTL');
      const meanTtlMs = /avg_ttl=(\d+)/.exec(String(await send(node, 'INFO', 'keyspace')))?.[1];
      assertNear(meanTtlMs, (TTL_MS + oldEndsAtMs - trueMs()) / 2, 'avg_ttl');
    }
  }

  for (const errorMs of [2 * HOUR_MS, -2 * HOUR_MS, 365 * 24 * HOUR_MS]) {
    it(`by ${-errorMs} ms moves absolute times and no TTL, also after a failover, a power cut and a join`, async () => {
      await startWrong(errorMs);
      await cluster.run(15_000);
      await assertTimeIsRight();
      const leader = cluster.needLeader();
      assert.equal(leader.log.filter((line) => line.includes("the members' clocks were set")).length, 1);
      leader.machine.crash();
      await cluster.elect(leader);
      await assertTimeIsRight();
      // No checkpoint has the offset yet.
      for (const { machine } of cluster.live) machine.crash();
      await cluster.run(60_000);
      await cluster.boot(...cluster.nodes.slice(0, 3));
      await cluster.grow(4);
      // After a step back, downtime counts as its correction.
      if (errorMs > 0) oldEndsAtMs += cluster.needLeader().replica.machine.wallOffsetMs + errorMs;
      assert.ok(oldEndsAtMs < trueMs() + TTL_MS);
      await assertTimeIsRight();
    });
  }

  it('is followed after the switch, if the cluster was at an older version', async () => {
    await startWrong(2 * HOUR_MS, sinceVersion.wallOffset - 1);
    for (const { machine } of cluster.live) machine.version = MACHINE_VERSION_MAX;
    await cluster.reboot(...cluster.live);
    await cluster.converge();
    await cluster.run(15_000);
    // Until then, log time was slewed.
    oldEndsAtMs = Number(await send(cluster.node(1), 'PEXPIRETIME', 'old'));
    assert.ok(Math.abs(oldEndsAtMs - WALL_START_MS - TTL_MS) < cluster.nowMs);
    await assertTimeIsRight();
  });

  for (const [whose, restartedMs, runningMs] of [
    ['its own clock is behind', -24_000, 0],
    ['both clocks are ahead', HOUR_MS, HOUR_MS],
  ] as const) {
    it(`changes no TTL if a restarted node wins with the vote of a running one, and ${whose}`, async () => {
      await startWrong(0);
      await cluster.run(25_000);
      const leader = cluster.needLeader();
      const [restarted, running] = cluster.followers as [ScriptedNode, ScriptedNode];
      cluster.holds = (from, _, { type }) => from === running.nodeId && type === 'MsgPreVote';
      leader.machine.crash();
      restarted.machine.clock.jump(restartedMs);
      running.machine.clock.jump(runningMs);
      await cluster.reboot(restarted);
      assert.equal(await cluster.elect(leader), restarted);
      await send(running, 'SET', 'login', 1, 'PX', 20_000);
      const loginEndsAtMs = trueMs() + 20_000;
      await cluster.boot(leader);
      await cluster.converge();
      assertNear(await send(running, 'PTTL', 'login'), loginEndsAtMs - trueMs(), 'the new TTL');
      assertNear(await send(running, 'PTTL', 'old'), oldEndsAtMs - trueMs(), 'the old TTL');
      assert.doesNotMatch(restarted.log.join('\n'), /downtime/);
    });
  }

  for (const hearsLeader of [false, true]) {
    it(`is not undone by a running node that has missed a restart of the others${hearsLeader ? ', and follows again' : ''}`, async () => {
      await startWrong(0);
      const leader = cluster.needLeader();
      const [follower, stale] = cluster.followers as [ScriptedNode, ScriptedNode];
      cluster.isolate(stale);
      for (const { machine } of [leader, follower]) machine.crash();
      await cluster.run(20_000);
      // They continue from the last write, 20 s behind the time of the isolated node.
      for (const { machine } of [leader, follower]) machine.clock.jump(-HOUR_MS);
      await cluster.boot(leader, follower);
      await cluster.run(15_000);
      if (hearsLeader) {
        cluster.heal();
        await cluster.converge();
        cluster.isolate(stale);
      }
      await send(follower, 'SET', 'login', 1, 'PX', 15_000);
      for (const { machine } of [leader, follower]) machine.crash();
      cluster.heal();
      await cluster.boot(follower);
      await cluster.serve(follower);
      assert.equal(await send(follower, 'GET', 'login'), '1');
    });
  }

  it('changes nothing if it is that of one node, even while another is down', async () => {
    await startWrong(0);
    cluster.followers[0]?.machine.crash();
    for (const jumpMs of [-HOUR_MS, 2 * HOUR_MS]) {
      cluster.needLeader().machine.clock.jump(jumpMs);
      await cluster.run(20_000);
      await assertTimeIsRight();
    }
  });
});
