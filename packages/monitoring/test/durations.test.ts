// Tier: short
import assert from 'node:assert/strict';
import { boundsMs, Durations } from '../src/durations.ts';

describe('durations', () => {
  it('report each quantile within the bucket of its exact value', () => {
    const durations = new Durations();
    const times = Array.from({ length: 1_000 }, (_, i) => 0.05 * 1.015 ** i);
    for (const tookMs of times.toSorted(() => 1)) durations.add(tookMs);
    for (const share of [0.01, 0.5, 0.9, 0.99]) {
      const exact = times[Math.ceil(share * times.length) - 1] ?? Number.NaN;
      const bucket = boundsMs.findIndex((boundMs) => exact <= boundMs);
      const told = durations.quantile(share) ?? Number.NaN;
      assert.ok(told >= (boundsMs[bucket - 1] ?? 0) && told <= (boundsMs[bucket] ?? Number.POSITIVE_INFINITY));
    }
  });

  it('count a value on a bound in the lower bucket, and one above all bounds in the last', () => {
    const durations = new Durations();
    for (const tookMs of [0, 0.1, 0.11, 1_000_000]) durations.add(tookMs);
    assert.deepEqual(durations.counts.slice(0, 2), [2, 1]);
    assert.equal(durations.counts.at(-1), 1);
    assert.equal(durations.count, 4);
    assert.equal(durations.sumMs, 1_000_000.21);
    assert.equal(durations.quantile(1), boundsMs.at(-1));
  });

  it('drop values from their quantiles after a minute, but never from their counts', () => {
    const durations = new Durations();
    assert.equal(durations.quantile(0.5), null);
    durations.add(3);
    for (let turn = 0; turn < 5; turn += 1) durations.turn();
    assert.ok((durations.quantile(0.5) ?? 0) > 2);
    durations.turn();
    assert.equal(durations.quantile(0.5), null);
    assert.equal(durations.count, 1);
  });
});
