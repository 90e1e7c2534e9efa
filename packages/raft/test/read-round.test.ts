// Tier: short
import assert from 'node:assert/strict';
import type { ConfChange, Message } from '../src/types.ts';
import { Cluster, led, PRODUCT, singleChange } from './cluster.ts';

const fourForThree: ConfChange = {
  transition: 'jointExplicit',
  changes: [
    { type: 'ConfChangeAddNode', nodeId: 4 },
    { type: 'ConfChangeRemoveNode', nodeId: 3 },
  ],
  context: new Uint8Array(0),
};

/** A leader of `voters` that has answered one read, so that it knows who is quick; `silent` nodes answered nothing. */
function leaderOf(voters: number, silent: readonly number[] = []): Cluster {
  const cluster = new Cluster({ ...PRODUCT, voters, electionTicks: 10 });
  cluster.elect(1);
  cluster.isDelivered = ({ from, to }) => !silent.includes(from) && !silent.includes(to);
  cluster.node(1).raw.readIndex(1);
  cluster.settle();
  assert.equal(cluster.node(1).reads.length, 1);
  return cluster;
}

/** Who gets a heartbeat when node 1 is asked to read. */
function contacted(cluster: Cluster, context: number): number[] {
  const { raw } = cluster.node(1);
  raw.readIndex(context);
  const messages: Message[] = [];
  const before = cluster.isDelivered;
  cluster.isDelivered = (message) => {
    if (message.type === 'MsgHeartbeat') messages.push(message);
    return before(message);
  };
  cluster.settle();
  cluster.isDelivered = before;
  return messages.map(({ to }) => to);
}

describe('a read round', () => {
  it('contacts all peers until the fastest are known', () => {
    const cluster = new Cluster({ ...PRODUCT, voters: 5 });
    cluster.elect(1);
    assert.deepEqual(contacted(cluster, 1), [2, 3, 4, 5]);
  });

  it('then contacts just enough voters for a majority', () => {
    assert.deepEqual(contacted(leaderOf(3), 2), [2]);
    assert.deepEqual(contacted(leaderOf(5), 2), [2, 3]);
    assert.deepEqual(contacted(leaderOf(4), 2), [2, 3]);
  });

  it('contacts one more if the leader is not a voter', () => {
    const cluster = led({ voters: 5, stepDownOnRemoval: false });
    cluster.node(1).raw.proposeConfChange(singleChange('ConfChangeRemoveNode', 1));
    cluster.settle();
    assert.deepEqual(contacted(cluster, 1), [2, 3, 4, 5]);
    assert.deepEqual(contacted(cluster, 2), [2, 3, 4]);
  });

  it('contacts the voters that responded last time', () => {
    assert.deepEqual(contacted(leaderOf(3, [2]), 2), [3]);
    assert.deepEqual(contacted(leaderOf(5, [2, 4]), 2), [3, 5]);
  });

  it('is answered by others after the next heartbeat when those are silent', () => {
    const cluster = leaderOf(3);
    cluster.isDelivered = ({ from, to }) => from !== 2 && to !== 2;
    assert.deepEqual(contacted(cluster, 2), [2]);
    assert.equal(cluster.node(1).reads.length, 1);
    cluster.tick(1);
    cluster.settle();
    assert.equal(cluster.node(1).reads.length, 2);
    assert.deepEqual(contacted(cluster, 3), [3]);
  });

  it('contacts all peers while a configuration is joint', () => {
    const cluster = leaderOf(3);
    cluster.node(1).raw.proposeConfChange(fourForThree);
    cluster.isDelivered = ({ to }) => to !== 4;
    cluster.settle();
    assert.deepEqual(cluster.node(1).raw.status().config.votersOutgoing.size, 3);
    const sent: number[] = [];
    cluster.isDelivered = ({ to, type }) => {
      if (type === 'MsgHeartbeat') sent.push(to);
      return false;
    };
    cluster.node(1).raw.readIndex(2);
    cluster.settle();
    assert.deepEqual(sent, [2, 3, 4]);
  });

  it('forgets which followers were fastest in an earlier term', () => {
    const cluster = leaderOf(3);
    for (const id of [1, 2]) {
      cluster.node(id).raw.stepDown(3 - id);
      cluster.settle();
    }
    assert.deepEqual(contacted(cluster, 2), [2, 3]);
  });
});

describe('a read that its requester confirms', () => {
  /** How many reads of a node are answered while it reaches the leader, and no heartbeat arrives anywhere. */
  function servedReads(cluster: Cluster, id: number): number {
    cluster.isDelivered = ({ type }) => type === 'MsgReadIndex' || type === 'MsgReadIndexResp';
    cluster.node(id).raw.readIndex(7);
    cluster.settle();
    return cluster.node(id).reads.length;
  }

  it('needs no heartbeat where the requester and the leader are a majority', () => {
    for (const voters of [2, 3]) assert.equal(servedReads(led({ voters, askerConfirmsRead: true }), 2), 1);
    assert.equal(servedReads(led(), 2), 0, 'only where it is switched on');
  });

  it('needs a round for the leader itself, for a learner, and among more voters', () => {
    assert.equal(servedReads(led({ askerConfirmsRead: true }), 1), 0);
    assert.equal(servedReads(led({ learners: 1, askerConfirmsRead: true }), 4), 0);
    for (const voters of [4, 5]) assert.equal(servedReads(led({ voters, askerConfirmsRead: true }), 2), 0);
  });

  it('needs a majority of both halves of a joint configuration', () => {
    const cluster = led({ learners: 1, askerConfirmsRead: true });
    cluster.node(1).raw.proposeConfChange(fourForThree);
    cluster.settle();
    assert.deepEqual([servedReads(cluster, 2), servedReads(cluster, 3), servedReads(cluster, 4)], [1, 0, 0]);
  });

  it('is not taken from a leader that the requester has helped to replace', () => {
    const cluster = led({ askerConfirmsRead: true, checkQuorum: false });
    cluster.isolate(1);
    cluster.elect(3);
    cluster.heal();
    cluster.inject('MsgReadIndex', 1, { from: 2, context: 7 });
    cluster.work(1);
    assert.equal(cluster.sent('MsgReadIndexResp').length, 1);
    cluster.settle();
    assert.deepEqual(cluster.node(2).reads, []);
  });
});
