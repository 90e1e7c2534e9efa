import assert from 'node:assert/strict';
import type { NodeId } from '@holdfast/raft';
import { ScriptedCluster, type ScriptedNode } from '../../../test-kit/src/scripted-cluster.ts';
import { revisionOf, store, TestClient } from './test-client.ts';

describe('a member that lost its disk', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;

  beforeEach(async () => {
    cluster = await new ScriptedCluster({ seed: 21 }).grow(3);
    client = new TestClient(cluster);
  });

  /** The node comes back with its key and nothing else. */
  function reinstall(node: ScriptedNode): void {
    node.machine.clear({ keepsKey: true });
    node.start(cluster.needLeader().machine.address);
  }

  async function votersAre(voters: readonly NodeId[]): Promise<void> {
    const { machine } = cluster.needLeader().replica;
    await cluster.until(() => {
      const { conf } = machine;
      return conf.voters.join() === voters.join() && conf.votersOutgoing.length + conf.learners.length === 0;
    }, `the voters are ${voters.join()}`);
  }

  it('comes back under a new id, which replaces the old one', async () => {
    const lost = cluster.node(2);
    await client.store(cluster.node(1), 's');
    lost.machine.crash();
    await client.store(cluster.needLeader(), 't');
    reinstall(lost);
    await votersAre([1, 3, 4]);
    const { machine } = cluster.needLeader().replica;
    assert.deepEqual(machine.removedMemberIds, [2]);
    for (const id of ['s', 't']) assert.equal(await client.read(lost, id), id);
  });

  it('is permanently refused under its old ID, whatever log it has', async () => {
    const lost = cluster.node(2);
    await client.store(cluster.node(1), 's');
    lost.machine.crash();
    const oldDisk = lost.machine.disk.copy();
    reinstall(lost);
    await votersAre([1, 3, 4]);
    const leader = cluster.needLeader();
    const { term } = leader.replica.raft;
    // Its old disk after all: it knows neither the new configuration nor that nobody listens, and is told so.
    lost.machine.crash();
    lost.machine.disk.restore(oldDisk);
    await cluster.boot(lost);
    await cluster.run(5_000);
    assert.match(cluster.failures.splice(0)[0]?.error.message ?? '', /was removed/);
    assert.equal(cluster.needLeader(), leader);
    assert.equal(leader.replica.raft.term, term);
    const { membership } = leader.replica;
    await assert.rejects(cluster.complete(membership.addLearner(2, 1_000)), /was removed/);
  });

  it('is replaced also when it was still a learner, and when it was lost twice', async () => {
    cluster.holds = (_from, to) => to === 4 || to === 5;
    for (const nodeId of [4, 5]) {
      reinstall(cluster.node(4));
      await cluster.until(() => cluster.needLeader().replica.machine.conf.learners.includes(nodeId));
    }
    reinstall(cluster.node(4));
    await votersAre([1, 2, 3, 6]);
    assert.deepEqual(cluster.needLeader().replica.machine.removedMemberIds, [4, 5]);
  });

  it('costs no write while it is replaced', async () => {
    const lost = cluster.node(2);
    lost.machine.crash();
    const leader = cluster.needLeader();
    reinstall(lost);
    for (let i = 0; i < 50; i += 1) await client.store(leader, `s${i}`);
    await votersAre([1, 3, 4]);
    for (let i = 0; i < 50; i += 1) {
      assert.equal(await client.read(lost, `s${i}`), `s${i}`);
    }
  });
});

describe('a cluster that shrinks', () => {
  let cluster: ScriptedCluster;
  let client: TestClient;

  function remove(nodeId: NodeId): Promise<void> {
    const { membership } = cluster.needLeader().replica;
    return cluster.complete(membership.remove(nodeId, 5_000));
  }

  for (const seed of [1, 2, 3]) {
    it(`from five to one, its leaders removed too, and serves at every size (seed ${seed})`, async () => {
      cluster = await new ScriptedCluster({ seed }).grow(5);
      client = new TestClient(cluster);
      for (let size = 5; size > 1; size -= 1) {
        const leader = cluster.needLeader();
        const removed = cluster.world.random.operator.chance(0.6) ? leader : cluster.followers[0];
        assert.ok(removed !== undefined);
        const isHandedOver = removed === leader;
        if (isHandedOver) await assert.rejects(remove(removed.nodeId), { code: 'NOT_READY' });
        await remove(removed.nodeId);
        assert.equal(cluster.needLeader() === leader, !isHandedOver);
        assert.equal(cluster.needLeader().replica.machine.conf.voters.length, size - 1);
        await cluster.until(() => removed.machine.incarnation === undefined, 'it stops');
        assert.match(cluster.failures.pop()?.error.message ?? '', /was removed/);
        const next = cluster.needLeader();
        const written = client.beginWrite(next, store('s', size), 5_000);
        revisionOf(await cluster.complete(written));
      }
    });
  }

  it('remembers through a power cut at once that the other half was removed', async () => {
    cluster = await new ScriptedCluster({ seed: 9 }).grow(2);
    const leader = cluster.needLeader();
    const [removed] = cluster.followers;
    assert.ok(removed !== undefined);
    await cluster.complete(leader.replica.membership.remove(removed.nodeId, 5_000));
    removed.machine.crash();
    await cluster.reboot(leader);
    await cluster.until(() => cluster.leader !== undefined, 'the one that is left leads', 5_000);
  });

  it('refuses to remove one too many while others are down', async () => {
    cluster = await new ScriptedCluster({ seed: 4 }).grow(3);
    const leader = cluster.needLeader();
    const [down, up] = cluster.followers;
    assert.ok(down !== undefined && up !== undefined);
    down.machine.kill();
    await cluster.run(10);
    const { membership } = leader.replica;
    await assert.rejects(cluster.complete(membership.remove(up.nodeId, 1_000)), /would lose the quorum/);
    await cluster.complete(membership.remove(down.nodeId, 5_000));
  });
});
