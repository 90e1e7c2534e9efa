// Tier: short
import assert from 'node:assert/strict';
import { Liveness } from '../src/failover/liveness.ts';
import type { OpenRequest } from '../src/requests/open-request.ts';

describe('a node that has answered a probe after 600 ms', () => {
  let liveness: Liveness;
  beforeEach(() => {
    liveness = new Liveness(0, 1);
    liveness.heardAtMs = 10_000;
    liveness.onProbeReply(9_400, undefined);
  });
  const replyToWrite = (tookMs: number): void =>
    liveness.onReply({ isWrite: true, sentAtMs: liveness.heardAtMs - tookMs } as OpenRequest, undefined);

  it('gets twice as long for the next one, but only for a few seconds', () => {
    assert.equal(liveness.expectedMs(12_000), 1_200);
    assert.equal(liveness.expectedMs(14_000), liveness.roundTripMs);
  });

  it('gets no extra time once it has served a request quickly, even if a slow one follows', () => {
    replyToWrite(2);
    replyToWrite(900);
    assert.equal(liveness.expectedMs(10_100), liveness.roundTripMs);
  });

  it('gets no extra time if the leader has since served the client quickly', () => {
    const beside = (atMs: number, tookMs: number): number => {
      const leader = new Liveness(atMs, 1);
      leader.onProbeReply(atMs - tookMs, undefined);
      return liveness.expectedMs(10_200, leader);
    };
    assert.deepEqual([beside(10_100, 2), beside(10_100, 600), beside(9_000, 2)], [liveness.roundTripMs, 1_200, 1_200]);
  });

  it('counts as slower still when the next probe times out', () => {
    liveness.heardAtMs = 12_000;
    assert.equal(liveness.onProbeReply(10_500, { code: 'TIMEOUT', timeoutMs: 1_000 }), false);
    assert.equal(liveness.probeMs, 1_500);
  });

  it('is not outrun because a write has waited for its turn', () => {
    replyToWrite(3_000);
    assert.ok(!liveness.isOutrunBy(300, 600));
    assert.ok(liveness.isOutrunBy(100, 600));
  });
});
