import assert from 'node:assert/strict';
import type { ConfState, LogIndex } from '@holdfast/raft';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';
import { KnownChanges } from '../src/members/known-changes.ts';
import { store, TestClient } from './test-client.ts';

const claim = { bootCounter: 9, incarnation: 9, term: 0, lastIndex: 0 };

describe('knowledge of a membership change', () => {
  let machine: { appliedIndex: LogIndex; conf: ConfState; removedMemberIds: readonly number[] };
  let notes: (() => void)[];
  let known: KnownChanges;

  const conf = (voters: readonly number[], votersOutgoing: readonly number[] = []): ConfState => {
    return { voters, votersOutgoing, learners: [], learnersNext: [], autoLeave: false };
  };
  const noted = async () => {
    for (const done of notes.splice(0)) done();
    await Promise.resolve();
  };

  beforeEach(() => {
    machine = { appliedIndex: 10, conf: conf([1, 2, 3]), removedMemberIds: [] };
    notes = [];
    known = new KnownChanges({
      nodeId: 1,
      machine: () => machine,
      noteCommit: () => new Promise((resolve) => notes.push(resolve)),
      onFatal: (error) => assert.fail(String(error)),
    });
  });

  it('is settled once a majority of the voters has noted it, this node or not', async () => {
    known.heard(2, 10);
    assert.equal(known.areMembersKnown, true);
    machine = { appliedIndex: 20, conf: conf([1, 2]), removedMemberIds: [3] };
    known.onChange();
    known.heard(2, 19);
    assert.equal(known.areMembersKnown, false);
    known.heard(2, 20);
    assert.equal(known.areMembersKnown, false);
    assert.equal(known.noted, 10);
    await noted();
    assert.deepEqual([known.noted, known.areMembersKnown], [20, true]);
  });

  it('counts both halves of a joint configuration, and no learner', () => {
    machine.conf = conf([1, 4, 5], [1, 2, 3]);
    known.heard(2, 10);
    known.heard(6, 10);
    assert.equal(known.areMembersKnown, false);
    known.heard(4, 10);
    assert.equal(known.areMembersKnown, true);
  });

  it('is noted again for a peer that has noted more, without a change in between', async () => {
    known.heard(2, 15);
    assert.equal(notes.length, 0);
    machine.appliedIndex = 16;
    known.heard(2, 15);
    known.heard(2, 15);
    known.heard(3, 14);
    assert.equal(notes.length, 1);
    await noted();
    assert.equal(known.noted, 15);
  });
});

describe('a member that is removed', () => {
  it('is released only when a majority would not need it if the leader were lost', async () => {
    const cluster = await new ScriptedCluster({ seed: 11 }).grow(4);
    const leader = cluster.needLeader();
    const { nodeId, replica } = leader;
    const [left] = cluster.followers;
    assert.ok(left !== undefined);
    const isGone = () => !replica.machine.conf.voters.includes(left.nodeId);
    cluster.holds = (from) => from === nodeId && isGone();
    let isToldDone = false;
    replica.membership.remove(left.nodeId, 2_000).then(
      () => {
        isToldDone = true;
      },
      () => {},
    );
    await cluster.until(isGone, 'the leader knows that it is removed');
    await cluster.run(300);
    assert.equal(isToldDone, false);
    assert.equal(replica.trust.admit(left.nodeId, claim), 'LEAVING');
    leader.machine.crash();
    // The removed member votes, but does not win the election itself.
    cluster.holds = (from, _, { type }) => from === nodeId || (from === left.nodeId && type === 'MsgPreVote');
    const isCommitted = () => cluster.leader?.node.replica.machine.conf.voters.includes(left.nodeId) === false;
    await cluster.until(isCommitted, 'the others need it for a leader, and have it');
    cluster.holds = () => false;
    const { membership, trust } = cluster.needLeader().replica;
    assert.notEqual(cluster.needLeader(), left);
    await cluster.complete(membership.remove(left.nodeId, 5_000));
    assert.equal(trust.admit(left.nodeId, claim), 'REMOVED');
  });

  it('is not needed by those that stay, though the one with the longest log has not heard that it was removed', async () => {
    const cluster = await new ScriptedCluster({ seed: 7 }).grow(4);
    const client = new TestClient(cluster);
    const leader = cluster.needLeader();
    const [, longest, left] = cluster.followers;
    assert.ok(longest !== undefined && left !== undefined);
    await cluster.converge();
    const change = leader.replica.raft.commitIndex + 1;
    cluster.holds = (from, to, message) => {
      if (from !== leader.nodeId) return false;
      if (to === longest.nodeId) return message.commit >= change;
      return message.entries.some(({ index }) => index > change);
    };
    const removed = leader.replica.membership.remove(left.nodeId, 3_000);
    await cluster.run(0);
    void client.beginWrite(leader, store('s', 'x'), 30_000);
    await cluster.complete(removed);
    assert.equal(longest.replica.machine.conf.voters.length, 4);
    left.machine.crash();
    leader.machine.crash();
    cluster.holds = () => false;
    await cluster.until(() => cluster.leader !== undefined, 'two of three voters elect a leader');
  });

  it('stays removed although a duplicate request to add it arrives late', async () => {
    const cluster = await new ScriptedCluster({ seed: 9 }).grow(3);
    const { replica } = cluster.needLeader();
    const [left] = cluster.followers;
    assert.ok(left !== undefined);
    const { nodeId } = left;
    await cluster.complete(replica.membership.remove(nodeId, 5_000));
    left.machine.crash();
    for (const type of ['ConfChangeAddLearnerNode', 'ConfChangeAddNode'] as const) {
      const late = replica.raft.proposeConfChange({
        transition: 'auto',
        changes: [{ type, nodeId }],
        context: new Uint8Array(0),
      });
      assert.equal(late.ok, true);
      await cluster.run(200);
      await cluster.converge();
    }
    for (const { replica: other } of cluster.live) {
      assert.equal(other.machine.conf.voters.length, 2);
      assert.deepEqual(other.machine.conf.learners, []);
      assert.equal(other.raft.status().config.learners.size, 0);
    }
  });

  it('hands over when it leads, so that another one knows of it first', async () => {
    const cluster = await new ScriptedCluster({ seed: 8 }).grow(2);
    const former = cluster.needLeader();
    const requested = former.replica.membership.remove(former.nodeId, 5_000);
    await assert.rejects(cluster.complete(requested), { code: 'NOT_READY' });
    const leader = cluster.needLeader();
    assert.notEqual(leader, former);
    await cluster.complete(leader.replica.membership.remove(former.nodeId, 5_000));
    former.machine.crash();
    await cluster.reboot(leader);
    await cluster.until(() => cluster.leader !== undefined, 'the one that is left leads');
  });
});

describe('a change of members that all have applied', () => {
  it('is known after power cuts, also to those that did not lead, and needs none of those that left', async () => {
    for (let seed = 1; seed <= 5; seed += 1) {
      const cluster = await new ScriptedCluster({ seed }).grow(3);
      const leader = cluster.needLeader();
      const [follower, left] = cluster.followers;
      assert.ok(follower !== undefined && left !== undefined);
      cluster.node(4).start(leader.machine.address);
      const { membership } = leader.replica;
      await cluster.until(() => leader.replica.raft.status().progress.get(4)?.state === 'StateReplicate', 'caught up');
      await cluster.complete(membership.replace(left.nodeId, 4, 5_000));
      const isKnown = () => {
        return [leader, follower, cluster.node(4)].every(({ replica: { machine } }) => {
          return machine.conf.votersOutgoing.length === 0 && machine.conf.voters.includes(4);
        });
      };
      await cluster.until(isKnown, 'all know that the replacement is done');
      await cluster.run(20);
      for (const machine of cluster.machines) machine.crash();
      await cluster.boot(follower);
      await cluster.boot(cluster.node(4));
      await cluster.until(() => cluster.leader !== undefined, 'the two that are left of three elect a leader');
    }
  });
});
