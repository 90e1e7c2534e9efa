import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { ScriptedCluster } from '../../../test-kit/src/scripted-cluster.ts';

describe('the election timeout', () => {
  for (const [electionMs, transferMs, lostMs] of [
    [500, 1_000, 3_000],
    [2_000, 4_000, 9_000],
  ] as const) {
    const start = () => new ScriptedCluster({ tickMs: electionMs / 10 }).grow(3);

    it(`of ${electionMs} ms gives each attempt of a step-down ${transferMs} ms`, async () => {
      const cluster = await start();
      cluster.holds = (_from, _to, { type }) => type === 'MsgTimeoutNow';
      const startMs = cluster.nowMs;
      const transfer = mock.method(cluster.needLeader().replica, 'transferLeadership');
      const to = cluster.followers[0]?.nodeId ?? assert.fail();
      const request = cluster.requester(cluster.needLeader().machine).request({ type: 'step-down', to });
      await cluster.until(() => transfer.mock.callCount() > 0);
      assert.equal(await cluster.complete(transfer.mock.calls[0]?.result ?? assert.fail()), 'timeout');
      assert.ok(Math.abs(cluster.nowMs - startMs - transferMs) < 100, `${cluster.nowMs - startMs} ms`);
      cluster.release();
      await cluster.complete(request);
    });

    it(`of ${electionMs} ms reports a lost quorum after ${lostMs} ms without a leader`, async () => {
      const cluster = await start();
      const node = cluster.needLeader();
      cluster.isolate(node);
      await cluster.until(() => !node.replica.raft.isLeader);
      const startMs = cluster.nowMs;
      await cluster.until(() => node.log.some((line) => line.includes('quorum lost')));
      assert.ok(Math.abs(cluster.nowMs - startMs - lostMs) < 100, `${cluster.nowMs - startMs} ms`);
    });
  }
});
