// Tier: short
import assert from 'node:assert/strict';
import { bytes, type Cluster, led } from './cluster.ts';

/** The contexts that are answered to `from`, whose request arrives at `to`, while nothing but reads gets through. */
function responses(cluster: Cluster, from: number, to: number): number[] {
  cluster.isDelivered = ({ type }) => type === 'MsgReadIndex' || type === 'MsgReadIndexResp';
  cluster.inject('MsgReadIndex', to, { from, context: 7 });
  cluster.settle();
  return cluster.node(from).reads.map(({ context }) => context);
}

describe('the requester of a read', () => {
  it('counts itself, and not the voter that passes its request on', () => {
    const cluster = led({ learners: 1, askerConfirmsRead: true });
    assert.deepEqual([responses(cluster, 3, 2), responses(cluster, 4, 2), cluster.node(2).reads], [[7], [], []]);
  });

  it('takes nothing from a leader that missed the end of its transfer, not even after a restart', () => {
    const cluster = led({ askerConfirmsRead: true });
    cluster.isDelivered = ({ to }) => to !== 1;
    cluster.node(1).raw.transferLeader(3);
    cluster.settle();
    cluster.node(3).raw.propose(bytes('new'));
    cluster.settle();
    assert.ok(cluster.node(1).raw.isLeader && cluster.node(3).raw.commitIndex > cluster.node(1).raw.commitIndex);
    cluster.node(2).restart();
    assert.deepEqual([responses(cluster, 2, 1), responses(cluster, 3, 1)], [[], []]);
  });

  it('waits for the first commit of a new leader', () => {
    const cluster = led({ askerConfirmsRead: true, checkQuorum: false });
    cluster.isDelivered = ({ type }) => type !== 'MsgAppResp';
    const { log } = cluster.elect(3);
    assert.deepEqual(responses(cluster, 2, 3), []);
    cluster.heal();
    cluster.tick(3);
    cluster.settle();
    assert.deepEqual(cluster.node(2).reads, [{ context: 7, index: log.lastIndex() }]);
  });
});
