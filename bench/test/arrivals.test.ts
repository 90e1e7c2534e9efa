import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { Histogram } from '../../e2e/src/histogram.ts';
import { runArrivals } from '../src/realistic/arrivals.ts';

describe('open loop', () => {
  for (const inFlightMax of [1, 1_000]) {
    it(`charges a stall to every request that was due during it, with up to ${inFlightMax} in flight`, async () => {
      let nowMs = 0;
      const tick = async (): Promise<void> => {
        await setImmediate();
        nowMs += 1;
      };
      const request = async (): Promise<void> => {
        while (nowMs < 500) await setImmediate();
      };
      const report = await runArrivals(
        request,
        { perSecond: 20, seconds: 1, inFlightMax },
        { nowMs: () => nowMs, tick },
      );
      const latencies = new Histogram();
      latencies.add(report.buckets);
      assert.equal(report.operations, 20);
      assert.deepEqual(
        [0.25, 0.75, 1].map((fraction) => 50 * Math.round(latencies.percentileUs(fraction) / 50_000)),
        [0, 250, 500],
      );
    });
  }
});
