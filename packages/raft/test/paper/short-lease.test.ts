// Tier: short
import assert from 'node:assert/strict';
import type { LeaseTiming } from '../../src/config.ts';
import { IDLE_TICKS } from '../../src/lease.ts';
import type { NodeId } from '../../src/types.ts';
import { Cluster, type ClusterOptions, PRODUCT } from '../cluster.ts';

const PROMISE_MS = 100;
const LEASE_MS = 80;
const ELECTION_MS = 500;

describe('thesis §6.4.1 lease reads, measured with a clock', () => {
  let nowMs: number;
  let isSupported: boolean;
  let cluster: Cluster;
  let context = 0;
  const leaseTiming: LeaseTiming = {
    promiseMs: PROMISE_MS,
    tickMs: 50,
    leaderNowMs: () => nowMs,
    followerNowMs: () => nowMs,
    isSupportedByAll: () => isSupported,
  };

  function begin(options: ClusterOptions = {}): void {
    cluster = new Cluster({ ...PRODUCT, readPolicy: 'lease', electionTicks: 10, leaseTiming, ...options });
    nowMs += ELECTION_MS;
    cluster.elect(1);
  }

  /** Whether node 1 serves a read before it hears from anybody. The messages are delivered afterwards. */
  function readsAlone(): boolean {
    const { raw, reads } = cluster.node(1);
    const before = reads.length;
    raw.readIndex(++context);
    cluster.work(1);
    const isServed = reads.length > before;
    cluster.settle();
    return isServed;
  }

  /** Whether that node becomes leader if it and the other followers have lost their connections to node 1. */
  function isElected(id: NodeId): boolean {
    cluster.isolate(1);
    for (const { raw } of cluster.nodes) raw.forgetLeader();
    cluster.node(id).raw.campaign();
    cluster.settle();
    return cluster.node(id).raw.isLeader;
  }

  beforeEach(() => {
    nowMs = 0;
    isSupported = true;
    begin();
  });

  it('begin with the first read, and end before the promises do, without any tick', () => {
    assert.equal(readsAlone(), false);
    cluster.isolate(1);
    nowMs += LEASE_MS - 1;
    assert.equal(readsAlone(), true);
    nowMs += 1;
    assert.equal(readsAlone(), false);
    nowMs += PROMISE_MS - LEASE_MS - 1;
    assert.equal(isElected(2), false);
    nowMs += 1;
    assert.equal(isElected(2), true);
  });

  it('are counted from when the heartbeat was sent', () => {
    cluster.node(1).raw.readIndex(++context);
    cluster.work(1);
    nowMs += LEASE_MS;
    cluster.settle();
    assert.equal(cluster.node(1).raw.hasLease, false);
  });

  it('are renewed by reads before they end', () => {
    readsAlone();
    for (let round = 0; round < 10; round++) {
      nowMs += 0.6 * LEASE_MS;
      assert.equal(readsAlone(), true);
    }
  });

  it('are renewed only in their second half, and by one round at a time', () => {
    readsAlone();
    const { raw } = cluster.node(1);
    const heartbeats = [LEASE_MS / 2, 1, 1].map((passedMs) => {
      nowMs += passedMs;
      raw.readIndex(++context);
      cluster.work(1);
      return cluster.sent('MsgHeartbeat').length;
    });
    assert.deepEqual([heartbeats, raw.hasLease], [[0, 1, 1], true]);
  });

  it('are renewed by ticks for a while after the last read, and then delay no election', () => {
    const pass = (ticks: number) => {
      for (let done = 0; done < ticks; done++) {
        nowMs += 50;
        cluster.tick(1);
        cluster.settle();
      }
    };
    readsAlone();
    pass(IDLE_TICKS - 5);
    assert.equal(readsAlone(), true);
    pass(IDLE_TICKS + 2);
    assert.equal(isElected(2), true);
  });

  it('are granted by followers that do not use them, also across a restart', () => {
    begin({ optionsOf: (id) => (id === 1 ? {} : { readPolicy: 'readIndex' }) });
    readsAlone();
    assert.equal(readsAlone(), true);
    assert.equal(isElected(2), false);
    for (const id of [2, 3]) cluster.node(id).restart();
    nowMs += PROMISE_MS - 1;
    assert.equal(isElected(2), false);
    nowMs += 1;
    assert.equal(isElected(2), true);
  });

  it('bind a node that starts without a term, however often it checks', () => {
    const { raw } = new Cluster({ ...PRODUCT, readPolicy: 'lease', electionTicks: 10, leaseTiming }).node(1);
    assert.deepEqual([raw.promiseRemainingMs, raw.promiseRemainingMs], [PROMISE_MS, PROMISE_MS]);
  });

  it('are not requested by a leader that does not use them', () => {
    begin({ optionsOf: (id) => (id === 1 ? { readPolicy: 'readIndex' } : {}) });
    readsAlone();
    assert.equal(readsAlone(), false);
    assert.equal(isElected(2), true);
  });

  it('bind a follower in a later term that a late response has moved it to', () => {
    readsAlone();
    cluster.inject('MsgPreVoteResp', 2, { from: 3, term: 5, reject: true });
    const vote = () => {
      cluster.inject('MsgVote', 2, { from: 3, term: 5, index: 99, logTerm: 4 });
      cluster.work(2);
      return cluster.take(3, { type: 'MsgVoteResp' })[0];
    };
    assert.equal(vote(), undefined);
    cluster.inject('MsgPreVote', 2, { from: 3, term: 4 });
    cluster.work(2);
    assert.equal(cluster.take(3, { type: 'MsgPreVoteResp' })[0]?.term, 5, 'an outdated candidate learns the term');
    nowMs += PROMISE_MS;
    assert.equal(vote()?.reject, false);
  });

  it('do not delay a transfer', () => {
    readsAlone();
    cluster.node(1).raw.transferLeader(2);
    cluster.settle();
    assert.equal(cluster.node(2).raw.isLeader, true);
  });

  it('stay off after an aborted transfer whose request to campaign may still arrive', () => {
    const { raw } = cluster.node(1);
    readsAlone();
    raw.transferLeader(2);
    cluster.work(1);
    assert.equal(cluster.take(2, { type: 'MsgTimeoutNow' }).length, 1);
    raw.transferLeader(1);
    assert.deepEqual([readsAlone(), readsAlone()], [false, false]);
  });

  it('end when the voters change, and need both quorums of a joint configuration', () => {
    begin({ learners: 2 });
    const { raw } = cluster.node(1);
    readsAlone();
    const changes = [
      ...[4, 5].map((nodeId) => ({ type: 'ConfChangeAddNode', nodeId }) as const),
      ...[2, 3].map((nodeId) => ({ type: 'ConfChangeRemoveNode', nodeId }) as const),
    ];
    raw.proposeConfChange({ transition: 'jointExplicit', changes, context: new Uint8Array(0) });
    cluster.settle();
    assert.equal(raw.hasLease, false);
    cluster.isolate(4, 5);
    assert.deepEqual([readsAlone(), readsAlone()], [false, false]);
    cluster.heal();
    assert.deepEqual([readsAlone(), readsAlone()], [false, true]);
  });

  describe('while some members count ticks', () => {
    beforeEach(() => {
      isSupported = false;
      begin();
    });

    it('are not taken, nor granted by a round that was sent before the switch', () => {
      assert.deepEqual([readsAlone(), readsAlone()], [false, false]);
      cluster.node(1).raw.readIndex(++context);
      cluster.work(1);
      assert.ok(cluster.messages.length > 0 && cluster.messages.every(({ index }) => index === 0));
      isSupported = true;
      cluster.settle();
      assert.deepEqual([readsAlone(), readsAlone()], [false, true]);
    });

    it('bind followers for an election timeout, even across the switch', () => {
      cluster.tick(1);
      cluster.settle();
      isSupported = true;
      readsAlone();
      nowMs += ELECTION_MS - 1;
      assert.equal(isElected(2), false);
      nowMs += 1;
      assert.equal(isElected(2), true);
    });

    it('bind a restarted follower for an election timeout', () => {
      cluster.node(2).restart();
      assert.equal(cluster.node(2).raw.promiseRemainingMs, ELECTION_MS);
    });
  });
});
