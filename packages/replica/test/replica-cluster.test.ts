import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import type { VirtualClusterOptions } from '../../simulation/src/cluster/virtual-cluster.ts';
import { codeOf, dataOf, get, revisionOf, store, TestClient } from './test-client.ts';

const smallLog = { logKeepBytes: 8_192, logSegmentBytes: 4_096 };

describe('replicas in one process', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;

  async function begin(options: VirtualClusterOptions = {}): Promise<void> {
    cluster = await new ScriptedCluster({ seed: 7, ...options }).grow(3);
    client = new TestClient(cluster);
  }

  it('grow from one to three voters by learners', async () => {
    await begin();
    await cluster.converge();
    for (const { replica } of cluster.live) {
      assert.deepEqual(replica.machine.conf.voters, [1, 2, 3]);
      assert.deepEqual(replica.machine.conf.learners, []);
      assert.deepEqual(
        replica.machine.members.map(({ name }) => name),
        ['m1', 'm2', 'm3'],
      );
    }
  });

  it('take writes and answer reads through every node', async () => {
    await begin();
    for (const writer of [1, 2, 3]) {
      await client.store(cluster.node(writer), `s${writer}`, writer);
      for (const reader of [1, 2, 3])
        assert.equal(await client.read(cluster.node(reader), `s${writer}`), String(writer));
    }
    await cluster.converge();
    const [first, ...others] = cluster.live.map(({ replica }) => replica.machine.shardHashes());
    for (const other of others) assert.deepEqual(other, first);
  });

  it('lose nothing when the leader crashes, and elect another within 300 ms of it', async () => {
    await begin();
    const old = cluster.needLeader();
    for (let i = 0; i < 20; i += 1) await client.store(cluster.node(1 + (i % 3)), `s${i}`, i);
    old.machine.kill();
    await cluster.elect(old, 300);
    await cluster.boot(old);
    for (let i = 0; i < 20; i += 1)
      assert.equal(await client.read(cluster.node(1 + ((i + 1) % 3)), `s${i}`), String(i));
  });

  it('lose nothing when all crash at once during writes', async () => {
    await begin();
    const acknowledged: number[] = [];
    for (let i = 0; i < 60; i += 1) {
      const written = client.beginWrite(cluster.node(1 + (i % 3)), store(`s${i}`, i));
      void written.then((outcome) => outcome.ok && acknowledged.push(i));
      await cluster.run(0.3);
    }
    await cluster.reboot(...cluster.live);
    assert.ok(acknowledged.length > 20 && acknowledged.length < 60, `${acknowledged.length} of 60 were acknowledged`);
    await cluster.elect();
    for (const i of acknowledged) assert.equal(await client.read(cluster.node(1 + (i % 3)), `s${i}`), String(i));
  });

  it('answer a write that the old leader could not commit through the new one, by themselves', async () => {
    await begin();
    const old = cluster.needLeader();
    const [follower] = cluster.followers;
    assert.ok(follower !== undefined);
    // The leader gets the write, but nobody hears of it.
    cluster.holds = (from) => from === old.nodeId;
    const written = client.beginWrite(follower, store('s', 'kept'), 5_000);
    await cluster.run(20);
    old.machine.kill();
    await cluster.elect(old);
    revisionOf(await cluster.complete(written, 200));
    assert.equal(await client.read(follower, 's'), 'kept');
  });

  it('apply a write once that is repeated with the same identity through another node after a leader change', async () => {
    await begin();
    const old = cluster.needLeader();
    const identity = client.next();
    const command = store('s', 'once', { ifAbsent: true });
    const first = revisionOf(await client.write(old, command, identity));
    old.machine.crash();
    const leader = await cluster.elect(old);
    const second = await client.write(leader, command, identity);
    assert.equal(revisionOf(second), first);
    const other = await client.write(leader, command);
    assert.equal(codeOf(other), 'CONFLICT');
  });

  it('remember what was applied through a crash of all', async () => {
    await begin();
    const identity = client.next();
    const command = store('s', 'once', { ifAbsent: true });
    const first = revisionOf(await client.write(cluster.node(1), command, identity));
    await cluster.reboot(...cluster.live);
    await cluster.elect();
    assert.equal(revisionOf(await client.write(cluster.node(2), command, identity)), first);
  });

  it('read nothing stale from a leader that was cut off', async () => {
    await begin();
    const old = cluster.needLeader();
    await client.store(old, 's', 'old');
    cluster.isolate(old);
    const requested = client.beginQuery(old, get('s'), 5_000);
    // It still believes that it leads: the others wait for their election timers.
    await cluster.run(5);
    assert.equal(old.replica.raft.isLeader, true);
    const leader = await cluster.elect(old);
    await client.store(leader, 's', 'new');
    assert.equal(codeOf(await client.query(old, get('s'), 100)), 'NO_QUORUM');
    cluster.heal();
    assert.equal(dataOf(await cluster.complete(requested)), 'new');
  });

  it('let no late answer to an old round confirm a younger read', async () => {
    await begin();
    const old = cluster.needLeader();
    await client.store(old, 's', 'old');
    // All that confirms leadership is kept back, and delivered when it no longer holds.
    cluster.holds = (_from, to, { type }) => to === old.nodeId && type === 'MsgHeartbeatResp';
    const first = client.beginQuery(old, get('s'), 300);
    await cluster.run(20);
    cluster.holds = () => false;
    cluster.isolate(old);
    await cluster.complete(first);
    const leader = await cluster.elect(old);
    await client.store(leader, 's', 'new');
    const second = client.beginQuery(old, get('s'), 300);
    cluster.heal();
    cluster.cut(old, leader);
    cluster.release();
    const outcome = await cluster.complete(second);
    if (outcome.ok) assert.equal(dataOf(outcome), 'new');
  });

  it('refuse writes without a majority in time, and write nothing of what was refused', async () => {
    await begin();
    const [one, other] = cluster.followers;
    assert.ok(one !== undefined && other !== undefined);
    cluster.needLeader().machine.kill();
    cluster.cut(one, other);
    await cluster.run(100);
    // Both wait in one batch; only the first gives up.
    const refused = client.beginWrite(one, store('refused', 1), 500);
    const kept = client.beginWrite(one, store('kept', 1), 8_000);
    assert.equal(codeOf(await cluster.complete(refused)), 'NO_QUORUM');
    cluster.heal();
    revisionOf(await cluster.complete(kept));
    assert.equal(await client.read(one, 'refused'), undefined);
    assert.equal(await client.read(other, 'kept'), '1');
  });

  it("never return a session that was reported as expired, whatever the next leader's clock says", async () => {
    // The nodes' wall clocks are hours apart.
    cluster = new ScriptedCluster({ seed: 7 });
    for (const [i, { clock }] of cluster.machines.entries()) clock.jump((i - 1) * 7_200_000);
    client = new TestClient(await cluster.grow(3));
    const old = cluster.needLeader();
    await client.store(old, 's', 1, { ttlMs: 2_000 });
    await cluster.run(1_500);
    assert.equal(await client.read(old, 's'), '1');
    await cluster.until(() => old.replica.machine.logTimeMs > 0, 'time');
    let isDead = false;
    while (!isDead) {
      await cluster.run(10);
      isDead = (await client.read(old, 's')) === undefined;
    }
    old.machine.crash();
    const leader = await cluster.elect(old);
    for (const node of cluster.live) assert.equal(await client.read(node, 's'), undefined);
    leader.machine.crash();
    await cluster.boot(old);
    await cluster.boot(leader);
    await cluster.converge();
    for (const node of cluster.live) assert.equal(await client.read(node, 's'), undefined);
  });

  it('end a session to the millisecond of log time, through the leader and through followers', async () => {
    await begin();
    const leader = cluster.needLeader();
    await client.store(leader, 's', 1, { ttlMs: 1_000 });
    const record = leader.replica.machine.get('s');
    assert.ok(record !== undefined && record.expiresAt !== null);
    const { expiresAt } = record;
    const untilMs = (timeMs: number) => timeMs - leader.replica.clusterClock.nowMs();
    await cluster.run(untilMs(expiresAt) - 4);
    for (const node of cluster.live) {
      const response = await client.read(node, 's');
      if (leader.replica.clusterClock.nowMs() < expiresAt) assert.equal(response, '1');
    }
    await cluster.run(Math.max(0, untilMs(expiresAt)) + 1);
    for (const node of cluster.live) assert.equal(await client.read(node, 's'), undefined);
  });

  it('sweep expired sessions on every node alike', async () => {
    await begin({ cleanupIntervalMs: 1_000 });
    for (let i = 0; i < 30; i += 1) await client.store(cluster.node(1), `s${i}`, i, { ttlMs: 500 + 50 * i });
    await client.store(cluster.node(1), 'kept', 1);
    await cluster.run(4_000);
    await cluster.converge();
    for (const { replica } of cluster.live) assert.equal(replica.machine.stats().totalSessions, 1);
  });

  it('keep log time going after all have restarted, one with a wall clock a year ahead', async () => {
    await begin();
    await client.store(cluster.node(1), 's', 1, { ttlMs: 3_600_000 });
    for (const machine of cluster.machines) machine.crash();
    cluster.node(1).machine.clock.jump(365 * 86_400_000);
    // The one that is ahead gets a start, and likely leads.
    await cluster.boot(cluster.node(1));
    await cluster.run(300);
    for (const nodeId of [2, 3]) await cluster.boot(cluster.node(nodeId));
    await cluster.elect();
    for (const nodeId of [1, 2, 3]) assert.equal(await client.read(cluster.node(nodeId), 's'), '1');
  });

  it('keep trimming their logs, and give a state snapshot to one that lagged too far', async () => {
    await begin(smallLog);
    const leader = cluster.needLeader();
    const [lagging] = cluster.followers;
    assert.ok(lagging !== undefined);
    const served = cluster.followers.concat(leader).map(({ replica }) => mock.method(replica, 'serveState').mock);
    const lastIndex = lagging.stored.log.lastIndex();
    lagging.machine.crash();
    const count = await client.trimLog(leader, lastIndex + 1);

    await cluster.boot(lagging);
    await cluster.converge();
    assert.deepEqual(
      served.map((calls) => calls.callCount()),
      [0, 1, 0],
      'the other follower serves it',
    );
    assert.deepEqual(lagging.replica.machine.shardHashes(), leader.replica.machine.shardHashes());
    for (let i = count - 10; i < count; i += 1) {
      assert.equal((await client.read(lagging, `s${i % 10}`))?.trim(), String(i));
    }
    // It takes part again: with the leader gone, its vote and its copy are needed.
    leader.machine.crash();
    await cluster.elect(leader);
    await client.store(lagging, 's0', 'after');
    assert.equal(await client.read(lagging, 's0'), 'after');
  });

  it('start again from a state snapshot and a trimmed log', async () => {
    await begin(smallLog);
    for (const node of cluster.live) await client.trimLog(node, 20);
    await cluster.converge();
    const kept = new Map<string, string | undefined>();
    for (let i = 0; i < 10; i += 1) kept.set(`s${i}`, await client.read(cluster.node(1), `s${i}`));
    for (const nodeId of [1, 2, 3]) {
      const { length } = cluster.node(nodeId).stored.snapshotFiles.list();
      assert.equal(length, 1, `node ${nodeId} has ${length} snapshots`);
      cluster.node(nodeId).machine.crash();
    }
    for (const nodeId of [1, 2, 3]) await cluster.boot(cluster.node(nodeId));
    await cluster.elect();
    for (const [id, value] of kept)
      assert.equal(await client.read(cluster.node(1 + (Number(id.slice(1)) % 3)), id), value);
  });

  it('recover from a power cut at any disk operation of a snapshot installation', async () => {
    await begin(smallLog);
    const [leader, lagging] = [cluster.needLeader(), cluster.node(3)];
    const { machine } = lagging;
    const { counts } = cluster.world;
    let round = 0;
    for (let wasCut = true; wasCut; round += 1) {
      const lastIndex = lagging.stored.log.lastIndex();
      machine.crash();
      await client.trimLog(leader, lastIndex + 1);
      const { statesSent } = counts;
      await cluster.boot(lagging);
      machine.incarnation?.crashAtEffect(1 + round * 7);
      await cluster.until(() => machine.incarnation === undefined || counts.statesSent > statesSent);
      await cluster.run(50);
      wasCut = machine.incarnation === undefined;
      machine.incarnation?.crashAtEffect(Number.POSITIVE_INFINITY);
      if (wasCut) await cluster.boot(lagging);
      await cluster.converge();
      assert.deepEqual(lagging.replica.machine.shardHashes(), leader.replica.machine.shardHashes());
    }
    assert.ok(round > 4, `only ${round} cuts`);
  });

  it('hand over in an orderly stop: no write fails, none waits 300 ms, no timer is left', async () => {
    cluster = new ScriptedCluster({ seed: 7, cleanupIntervalMs: 1_000 });
    const timers = new Map(cluster.nodes.map((node) => [node, pendingTimers(node)]));
    const shutDown = async (node: ScriptedNode) => {
      await cluster.complete(node.machine.stop());
      assert.deepEqual([...(timers.get(node) ?? assert.fail())], []);
    };
    client = new TestClient(await cluster.grow(3));
    const leader = cluster.needLeader();
    const [transferee] = cluster.followers;
    assert.ok(transferee !== undefined);
    let isOver = false;
    let longestMs = 0;
    const keepWriting = async () => {
      for (let i = 0; !isOver; i += 1) {
        const startMs = cluster.nowMs;
        revisionOf(await client.beginWrite(transferee, store('s', i), 5_000));
        longestMs = Math.max(longestMs, cluster.nowMs - startMs);
      }
    };
    const writing = keepWriting();
    await client.read(leader, 's');
    await cluster.run(50);
    await shutDown(leader);
    await cluster.run(500);
    isOver = true;
    await cluster.complete(writing);
    assert.ok(longestMs < 300, `a write took ${longestMs} ms`);
    await cluster.boot(leader);
    await cluster.converge();
    await shutDown(cluster.followers[0] ?? assert.fail());
  });

  it('count each read once, and show it at once where it was served', async () => {
    await begin();
    await client.store(cluster.node(1), 's', 1);
    const counts: number[] = [];
    for (let i = 0; i < 12; i += 1) {
      const outcome = await client.query(cluster.node(2), get('s'));
      assert.ok(outcome.ok);
      counts.push((outcome.answer as { metadata: { accessCount: number } }).metadata.accessCount);
    }
    assert.deepEqual(
      counts,
      Array.from({ length: 12 }, (_, i) => i + 1),
    );
    await cluster.run(2_500);
    await cluster.converge();
    for (const { replica } of cluster.live) assert.equal(replica.machine.get('s')?.accessCount, 12);
  });
});

/** The callbacks of the timers that the node has set, and that have neither fired nor been cancelled. */
function pendingTimers(node: ScriptedNode): Set<{ readonly run: string }> {
  const pending = new Set<{ readonly run: string }>();
  node.adapt = ({ clock, ...platform }) => {
    const after = (delayMs: number, run: () => void) => {
      const entry = { run: String(run) };
      const timer = clock.after(delayMs, () => pending.delete(entry) && run());
      pending.add(entry);
      return { cancel: () => void (pending.delete(entry) && timer.cancel()) };
    };
    return { ...platform, clock: { ...clock, after } };
  };
  return pending;
}
