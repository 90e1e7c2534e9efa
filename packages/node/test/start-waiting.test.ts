import assert from 'node:assert/strict';
import { NONE } from '@holdfast/raft';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { MajorityWatch } from '../src/membership/majority-watch.ts';

describe('a start that takes long', () => {
  it('logs the remaining replay every ten seconds, and mentions the quorum only while it is missing', async () => {
    const clock = new ManualClock();
    const raft = { lead: NONE, commitIndex: 30_000 };
    const told: string[] = [];
    let appliedIndex = 0;
    const watch = new MajorityWatch({
      electionTimeoutMs: 500,
      clock,
      log: (_level, message) => told.push(message.split(';')[0] ?? ''),
      clusterEvents: { record: () => {} },
      selfNodeId: 1,
      raft,
      appliedIndex: () => appliedIndex,
      voters: () => [1, 2, 3],
      directory: { get: () => undefined },
      isPeerConnected: (nodeId) => nodeId === raft.lead,
      otherClusterAt: () => undefined,
    });
    watch.reportSlowStart();
    raft.lead = 2;
    for (; appliedIndex < raft.commitIndex; appliedIndex += 2_000) {
      watch.reportSlowStart();
      await clock.pass(1_000);
    }
    watch.reportSlowStart();
    assert.deepEqual(told, [
      'waiting for a majority of 3 voters',
      'replaying the log: 30000 entries remaining',
      'replaying the log: 10000 entries remaining',
      'catching up with the leader',
    ]);
  });
});
