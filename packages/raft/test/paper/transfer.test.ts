// Tier: short
import assert from 'node:assert/strict';
import { bytes, led, singleChange } from '../cluster.ts';

describe('thesis §3.10 leadership transfer', () => {
  it('goes through without pre-votes and although the others hear a leader', () => {
    const cluster = led();
    const types = new Set<string>();
    cluster.isDelivered = ({ type }) => types.add(type) !== undefined;
    cluster.node(1).raw.transferLeader(2);
    cluster.settle();
    assert.equal(cluster.node(2).raw.isLeader, true);
    assert.equal(cluster.node(1).raw.lead, 2);
    assert.equal(types.has('MsgPreVote'), false);
  });

  it('can be requested on a follower', () => {
    const cluster = led();
    cluster.node(3).raw.transferLeader(2);
    cluster.settle();
    assert.equal(cluster.node(2).raw.isLeader, true);
  });

  it('brings a target that lags up to date first', () => {
    const cluster = led();
    cluster.isolate(2);
    for (const text of ['a', 'b']) cluster.node(1).raw.propose(bytes(text));
    cluster.settle();
    cluster.heal();
    cluster.tick(1);
    cluster.node(1).raw.transferLeader(2);
    cluster.work(1);
    assert.deepEqual(cluster.sent('MsgTimeoutNow'), []);
    cluster.settle();
    assert.equal(cluster.node(2).raw.isLeader, true);
    assert.equal(cluster.node(2).applied.length, cluster.node(1).applied.length);
  });

  it('waits until the target has acknowledged the last entry', () => {
    const cluster = led();
    const { raw } = cluster.node(1);
    for (const text of ['a', 'b']) raw.propose(bytes(text));
    raw.transferLeader(2);
    for (const index of [3, 4]) {
      cluster.inject('MsgAppResp', 1, { from: 2, term: raw.term, index });
      cluster.work(1);
      assert.equal(cluster.sent('MsgTimeoutNow').length, index === 4 ? 1 : 0);
    }
  });

  it('refuses proposals meanwhile, and gives up after an election timeout', () => {
    const cluster = led();
    const { raw } = cluster.node(1);
    cluster.isDelivered = ({ type }) => type !== 'MsgTimeoutNow';
    raw.transferLeader(2);
    cluster.settle();
    assert.deepEqual(raw.propose(bytes('x')), { ok: false, reason: 'transferring', lead: 1 });
    for (let ticks = 0; ticks < 3; ticks++) {
      assert.equal(raw.propose(bytes('x')).ok, false);
      cluster.tick(1);
      cluster.settle();
    }
    assert.equal(raw.isLeader, true);
    assert.equal(raw.propose(bytes('x')).ok, true);
  });

  it('moves on to a second target', () => {
    const cluster = led();
    cluster.isolate(3);
    cluster.node(1).raw.transferLeader(3);
    cluster.settle();
    cluster.node(1).raw.transferLeader(2);
    cluster.settle();
    assert.equal(cluster.node(2).raw.isLeader, true);
  });

  it('is cancelled by a transfer to the leader itself', () => {
    const cluster = led();
    cluster.isolate(3);
    cluster.node(1).raw.transferLeader(3);
    cluster.settle();
    cluster.node(1).raw.transferLeader(1);
    assert.equal(cluster.node(1).raw.propose(bytes('x')).ok, true);
  });

  it('does nothing for a learner, an unknown node or the leader itself', () => {
    const cluster = led({ learners: 1 });
    for (const target of [4, 9, 1]) {
      cluster.node(1).raw.transferLeader(target);
      cluster.settle();
      assert.equal(cluster.node(1).raw.isLeader, true);
      assert.equal(cluster.node(1).raw.propose(bytes('x')).ok, true);
    }
  });

  it('is aborted when the target is removed', () => {
    const cluster = led();
    cluster.node(1).raw.proposeConfChange(singleChange('ConfChangeRemoveNode', 3));
    cluster.isDelivered = ({ to }) => to !== 3;
    cluster.node(1).raw.transferLeader(3);
    cluster.settle();
    assert.equal(cluster.node(1).raw.propose(bytes('x')).ok, true);
  });

  it('goes to a target that is up to date at once, and back again', () => {
    const cluster = led();
    cluster.node(1).raw.transferLeader(2);
    cluster.work(1);
    assert.equal(cluster.sent('MsgTimeoutNow').length, 1);
    cluster.settle();
    assert.equal(cluster.node(2).raw.isLeader, true);
    cluster.node(2).raw.transferLeader(1);
    cluster.settle();
    assert.equal(cluster.node(1).raw.isLeader, true);
    assert.equal(cluster.node(1).raw.term, 4);
  });

  it('goes to a target that needs a snapshot first', () => {
    const cluster = led();
    cluster.isolate(3);
    for (const text of ['a', 'b', 'c']) cluster.node(1).raw.propose(bytes(text));
    cluster.settle();
    cluster.node(1).log.compact(4);
    cluster.heal();
    cluster.tick(1);
    cluster.isDelivered = ({ type }) => type !== 'MsgSnap';
    cluster.settle();
    cluster.node(1).raw.transferLeader(3);
    cluster.settle();
    assert.equal(cluster.node(1).raw.isLeader, true);
    // The stream failed once; the transfer goes on with the second.
    cluster.heal();
    cluster.node(1).raw.reportSnapshot(3, false);
    cluster.tick(1);
    cluster.settle();
    assert.equal(cluster.node(3).raw.isLeader, true);
  });

  it('ends with the leadership: a vote in a later term leaves no transfer behind', () => {
    const cluster = led();
    const { raw } = cluster.node(1);
    cluster.isolate(3);
    raw.transferLeader(3);
    cluster.settle();
    assert.equal(raw.status().leadTransferee, 3);
    cluster.inject('MsgVote', 1, { from: 2, term: raw.term + 1, index: 99, logTerm: raw.term, context: 1 });
    assert.deepEqual([raw.state, raw.status().leadTransferee], ['StateFollower', 0]);
  });

  it('is aborted when the target becomes a learner', () => {
    const cluster = led();
    cluster.node(1).raw.proposeConfChange(singleChange('ConfChangeAddLearnerNode', 3));
    cluster.isDelivered = ({ to }) => to !== 3;
    cluster.node(1).raw.transferLeader(3);
    cluster.settle();
    assert.equal(cluster.node(1).raw.status().leadTransferee, 0);
    assert.equal(cluster.node(1).raw.propose(bytes('x')).ok, true);
  });

  it('is extended by a request for another target, but not for the same one', () => {
    for (const [second, isOver] of [
      [3, true],
      [2, false],
    ] as const) {
      const cluster = led({ voters: 5 });
      const { raw } = cluster.node(1);
      cluster.isDelivered = ({ type }) => type !== 'MsgTimeoutNow';
      raw.transferLeader(3);
      for (let ticks = 0; ticks < 3; ticks++) {
        if (ticks === 2) raw.transferLeader(second);
        cluster.tick(1);
        cluster.settle();
      }
      assert.equal(raw.status().leadTransferee, isOver ? 0 : second);
    }
  });

  it('tells each target to campaign once, when it has caught up', () => {
    const cluster = led();
    const { raw } = cluster.node(1);
    raw.transferLeader(2);
    raw.transferLeader(2);
    cluster.work(1);
    assert.equal(cluster.sent('MsgTimeoutNow').length, 1);
  });

  it('is not held up by a target that does not know its predecessor is gone: the vote bypasses its lease', () => {
    const cluster = led({ voters: 5 });
    cluster.node(1).raw.transferLeader(2);
    cluster.work(1);
    const [request] = cluster.take(2, { type: 'MsgTimeoutNow' });
    assert(request !== undefined);
    // The old leader is cut off; three others vote at once although they have just heard it.
    cluster.isolate(1);
    cluster.node(2).raw.step(request);
    cluster.settle();
    assert.equal(cluster.node(2).raw.isLeader, true);
  });

  it('is refused by a node whose log is ahead of the target: nothing that is committed is lost (late request)', () => {
    const cluster = led();
    const { raw } = cluster.node(1);
    raw.transferLeader(2);
    cluster.work(1);
    const [late] = cluster.take(2, { type: 'MsgTimeoutNow' });
    assert(late !== undefined);
    raw.transferLeader(1);
    cluster.isolate(2);
    raw.propose(bytes('kept'));
    cluster.settle();
    assert.equal(raw.commitIndex, 3);
    cluster.heal();
    cluster.node(2).raw.step(late);
    cluster.settle();
    assert.notEqual(cluster.node(2).raw.state, 'StateLeader');
    cluster.elect(3);
    assert.equal(cluster.node(2).applied.length, 3);
  });

  it('does not elect a removed node or a learner that is asked to campaign', () => {
    const cluster = led({ learners: 1 });
    cluster.inject('MsgTimeoutNow', 4, { from: 1, term: 2 });
    assert.equal(cluster.node(4).raw.state, 'StateFollower');
  });

  it('is forgotten by a follower that knows no leader', () => {
    const cluster = led();
    cluster.node(3).raw.forgetLeader();
    cluster.node(3).raw.transferLeader(2);
    cluster.work(3);
    assert.deepEqual(cluster.sent('MsgTransferLeader'), []);
  });
});
