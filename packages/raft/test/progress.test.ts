// Tier: short
import assert from 'node:assert/strict';
import { bytes, Cluster, entriesOfTerms, PRODUCT, snapshotInFlight } from './cluster.ts';

describe('peer that is unreachable', () => {
  it('is probed, because messages in flight are probably lost', () => {
    const cluster = new Cluster();
    const { raw } = cluster.elect(1);
    for (const text of ['a', 'b', 'c']) raw.propose(bytes(text));
    const progress = () => cluster.node(1).raw.status().progress.get(2);
    cluster.node(1).raw.reportUnreachable(2);
    assert.deepEqual([progress()?.state, progress()?.next, progress()?.inflights.count], ['StateProbe', 3, 0]);
    // A second report, or one about nobody, changes nothing.
    const before = cluster.node(1).raw.save();
    for (const id of [2, 9]) cluster.node(1).raw.reportUnreachable(id);
    assert.deepEqual(cluster.node(1).raw.save(), before);
    cluster.inject('MsgAppResp', 1, { from: 2, term: 2, index: 2, reject: true });
    assert.deepEqual([progress()?.state, progress()?.next], ['StateProbe', 3], 'a late rejection keeps the match');
    assert.equal(progress()?.canBumpCommit(5), false, 'an empty append commits nothing beyond the probe');
  });

  it('is left alone while a snapshot is on its way to it', () => {
    const cluster = snapshotInFlight();
    cluster.node(1).raw.reportUnreachable(3);
    assert.equal(cluster.node(1).raw.status().progress.get(3)?.state, 'StateSnapshot');
  });
});

describe('peer that is sent a snapshot', () => {
  const progress = (cluster: Cluster) => cluster.node(1).raw.status().progress.get(3);

  it('is not sent another for an acknowledgement from before the log', () => {
    const cluster = snapshotInFlight();
    cluster.inject('MsgAppResp', 1, { from: 3, term: 2, index: 2 });
    cluster.work(1);
    assert.deepEqual([progress(cluster)?.match, cluster.sent('MsgSnap')], [2, []]);
  });

  it('waits while the leader has none to send', () => {
    const cluster = snapshotInFlight();
    const { raw, log } = cluster.node(1);
    log.snapshot = () => undefined;
    raw.reportSnapshot(3, false);
    cluster.inject('MsgAppResp', 1, { from: 3, term: 2, index: 2 });
    cluster.work(1);
    assert.deepEqual([progress(cluster)?.match, cluster.messages], [2, []]);
  });

  it('resumes as soon as it acknowledges an index within the log, however it got there', () => {
    for (const [index, state] of [
      [2, 'StateSnapshot'],
      [3, 'StateSnapshot'],
      [4, 'StateReplicate'],
      [5, 'StateReplicate'],
    ] as const) {
      const cluster = snapshotInFlight();
      // The log begins at 5: what ends before 4 still needs a snapshot.
      cluster.inject('MsgAppResp', 1, { from: 3, term: 2, index });
      assert.deepEqual([progress(cluster)?.state, progress(cluster)?.match], [state, index]);
      if (state === 'StateReplicate') assert.equal(progress(cluster)?.pendingSnapshot, 0);
    }
  });

  it('is not moved by a refusal, which is older than the snapshot', () => {
    const cluster = snapshotInFlight();
    cluster.inject('MsgAppResp', 1, { from: 3, term: 2, index: 2, reject: true, rejectHint: 1 });
    assert.equal(progress(cluster)?.state, 'StateSnapshot');
  });

  it('resumes after the snapshot if that was delivered, and otherwise before it', () => {
    for (const [isDelivered, next] of [
      [true, 6],
      [false, 1],
    ] as const) {
      const cluster = snapshotInFlight();
      cluster.node(1).raw.reportSnapshot(3, isDelivered);
      const { state, next: probed, isPaused, pendingSnapshot } = progress(cluster)!;
      assert.deepEqual([state, isPaused, pendingSnapshot], ['StateProbe', true, 0]);
      assert.equal(probed, next);
      // It says nothing about other peers, or about one that is sent none.
      const before = cluster.node(1).raw.save();
      for (const id of [2, 3, 9]) cluster.node(1).raw.reportSnapshot(id, false);
      assert.deepEqual(cluster.node(1).raw.save(), before);
    }
  });

  it('gets none while it is silent, or while none is available', () => {
    const cluster = new Cluster(PRODUCT);
    cluster.isolate(3);
    const { raw, log } = cluster.elect(1);
    for (const text of ['a', 'b', 'c']) raw.propose(bytes(text));
    cluster.settle();
    log.compact(4);
    const sent: string[] = [];
    cluster.isDelivered = ({ type, to, from }) => {
      if (type === 'MsgSnap') sent.push(type);
      return from !== 3 && to !== 3;
    };
    for (let ticks = 0; ticks < 6; ticks++) {
      cluster.tick(1);
      cluster.settle();
    }
    assert.deepEqual(sent, []);
    const { snapshot } = log;
    log.snapshot = () => undefined;
    cluster.heal();
    cluster.tick(1);
    cluster.settle();
    assert.notEqual(progress(cluster)?.state, 'StateSnapshot');
    log.snapshot = snapshot;
    for (let ticks = 0; ticks < 2; ticks++) {
      cluster.tick(1);
      cluster.settle();
    }
    assert.equal(cluster.node(3).log.lastIndex(), log.lastIndex());
  });

  it('takes only what is newer than its own log: else it only learns what is committed', () => {
    const cluster = new Cluster({ prepare: (log) => log.append(entriesOfTerms(1, 1, 1)) });
    const { raw, log } = cluster.node(1);
    const conf = log.initialState().conf;
    for (const [index, term, committed, last, responded] of [
      [1, 1, 1, 4, 1],
      [3, 1, 3, 4, 3],
      [2, 1, 3, 4, 3],
      [4, 2, 4, 4, 4],
    ] as const) {
      cluster.inject('MsgSnap', 1, { from: 2, term: 2, snapshot: { index, term, conf } });
      cluster.work(1);
      assert.deepEqual([raw.commitIndex, log.lastIndex()], [committed, last], `snapshot at ${index}`);
      assert.equal(cluster.take(2, { type: 'MsgAppResp' }).at(-1)?.index, responded);
    }
    // The last one replaced everything: its term was another.
    assert.equal(log.firstIndex(), 5);
  });
});

describe('peer that changes between voter and learner', () => {
  it('keeps its progress', () => {
    const cluster = snapshotInFlight();
    const { raw } = cluster.node(1);
    const knowledge = (id: number) => {
      const { isLearner, ...rest } = raw.save().core.tracker.progress.find(([peer]) => peer === id)![1];
      return rest;
    };
    raw.reportUnreachable(2);
    raw.reportSnapshot(2, true);
    // Node 2 is probed and paused, node 3 waits for its snapshot.
    cluster.isDelivered = () => false;
    raw.propose(bytes('x'));
    cluster.work(1);
    const before = [knowledge(2), knowledge(3)];
    assert.equal(raw.status().progress.get(2)?.isFlowPaused, true);
    for (const transition of ['jointExplicit', 'auto'] as const) {
      const changes = [2, 3].map((nodeId) => ({ type: 'ConfChangeAddLearnerNode', nodeId }) as const);
      raw.applyConfChange({ transition, changes: transition === 'auto' ? [] : changes, context: bytes('') });
    }
    assert.deepEqual([...raw.status().config.learners], [2, 3]);
    const after = [knowledge(2), knowledge(3)];
    assert.deepEqual(after, before);
  });
});

describe('peer that is active', () => {
  it('still counts as active right after a quorum check, but not two checks after its last message', () => {
    const cluster = new Cluster({ ...PRODUCT, electionTicks: 10, heartbeatTicks: 2 });
    const { raw } = cluster.elect(1);
    const isHeard = () => raw.status().progress.get(2)?.isHeard;
    const pass = (ticks: number) => {
      const heard = [];
      for (let tick = 0; tick < ticks; tick++) {
        cluster.tick(1);
        heard.push(isHeard());
        cluster.settle();
      }
      return heard;
    };
    assert.equal(pass(40).includes(false), false);
    cluster.isolate(2);
    assert.equal(pass(9).includes(false), false);
    assert.equal(pass(20).at(-1), false);
  });
});
