// Tier: short
import assert from 'node:assert/strict';
import { NodeClock } from '../src/proxy/node-clock.ts';

describe("the estimate of a node's clock", () => {
  /** Returns the estimate at 2,000 ms, of a node that was 5,000 ms ahead at first, and was asked at 1,000 ms. */
  function estimateAfter(nodeMs: number, answeredAtMs: number): number {
    const clock = new NodeClock(5_000, 0);
    clock.onReading(nodeMs, 1_000, answeredAtMs);
    return Math.round(clock.toNodeMs(2_000));
  }

  it('allows for drift', () => assert.equal(new NodeClock(5_000, 0).toNodeMs(10_000), 14_990));
  it('is not lowered by a delayed reading', () => assert.equal(estimateAfter(6_000, 1_900), 6_998));
  it('follows a clock that has gained', () => assert.equal(estimateAfter(9_000, 1_000), 9_999));
  it('follows a clock that has stood still', () => assert.equal(estimateAfter(5_000, 1_000), 5_999));
});
