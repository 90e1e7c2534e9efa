// Tier: short
import assert from 'node:assert/strict';
import { LeaseClock } from '../src/time/lease-clock.ts';

describe('the lease clock', () => {
  /** The time that a leader and a follower count over steps of `[monotonic, wall]` milliseconds. */
  function counted(...steps: (readonly [number, number])[]): number[] {
    let [monotonicMs, wallMs] = [7, 1_700_000_000_000];
    const clock = new LeaseClock({ monotonicMs: () => monotonicMs, wallMs: () => Math.floor(wallMs) });
    for (const [monotonicStepMs, wallStepMs] of steps) {
      monotonicMs += monotonicStepMs;
      wallMs += wallStepMs;
      clock.leaderNowMs();
    }
    return [clock.leaderNowMs(), clock.followerNowMs()];
  }

  it('is not affected by the coarse resolution of the wall clock', () => {
    assert.deepEqual(counted(...Array.from({ length: 400 }, () => [0.25, 0.25] as const)), [100, 100]);
  });

  it('ends a lease, but not a promise, after a suspension that only the wall clock shows', () => {
    assert.deepEqual(counted([10, 160], [5, 5]), [165, 15]);
  });

  it('does not end a promise when the monotonic clock makes up for an earlier suspension', () => {
    assert.deepEqual(counted([310, 10]), [310, 10]);
  });

  it('ends a lease, but not a promise, after a sleep that only the uptime shows', () => {
    let sleepMs = 0;
    const clock = new LeaseClock({ monotonicMs: () => 7, wallMs: () => 9, unconfirmedSleepMs: () => sleepMs });
    sleepMs = 3_000;
    assert.deepEqual([clock.leaderNowMs(), clock.followerNowMs()], [3_000, 0]);
  });

  it('keeps running when the wall clock is set back', () => {
    assert.deepEqual(counted([10, -3_600_000], [5, 5]), [15, 5]);
  });
});
