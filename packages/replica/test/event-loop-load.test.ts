// Tier: short
import assert from 'node:assert/strict';
import { EventLoopLoad } from '../src/writes/event-loop-load.ts';

describe('the load of the event loop', () => {
  it('is high only while the loop is busy and writes are frequent', () => {
    let [nowMs, idleMs, writes] = [0, 0, 0];
    const load = new EventLoopLoad({
      monotonicMs: () => nowMs,
      wallMs: () => nowMs,
      idleMs: () => idleMs,
      after: () => assert.fail(),
    });
    const isBusyAt = (utilization: number, writesPerSecond: number): boolean => {
      for (let tick = 0; tick < 10; tick += 1) {
        nowMs += 50;
        idleMs += 50 * (1 - utilization);
        writes += writesPerSecond / 20;
        load.sample(writes);
      }
      return load.isBusy;
    };
    assert.equal(isBusyAt(0.9, 200), false);
    assert.equal(isBusyAt(0.6, 2_000), true);
    assert.equal(isBusyAt(0, 0), true, 'a pause between two bursts');
    assert.equal(isBusyAt(0.1, 20), false);
    assert.equal(isBusyAt(0.2, 2_000), false);
  });
});
