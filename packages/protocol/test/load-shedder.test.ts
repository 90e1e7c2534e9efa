// Tier: short
import assert from 'node:assert/strict';
import { LoadShedder, nextStep, notExecuted } from '../src/index.ts';

const timeoutMs = 5_000;
const stepMs = 10;

/** Runs a queue for 20 s. Both functions give requests per step. Returns when it refused some, and its longest tail. */
function simulate(arrivals: (atMs: number) => number, capacity: (atMs: number) => number = () => 100) {
  const shedder = new LoadShedder();
  const refusedAtMs: number[] = [];
  let waiting = 0;
  for (let atMs = 0; atMs < 20_000; atMs += stepMs) {
    waiting += arrivals(atMs);
    const served = Math.min(waiting, capacity(atMs));
    waiting -= served;
    shedder.served(served);
    shedder.observe(atMs, waiting, timeoutMs);
    if (waiting > shedder.waitingMax) refusedAtMs.push(atMs);
    waiting = Math.min(waiting, shedder.waitingMax);
  }
  return { refusedAtMs, waiting };
}

describe('load shedding', () => {
  it('begins before the first timeout at three times the capacity, and then keeps the queue short', () => {
    const { refusedAtMs, waiting } = simulate(() => 300);
    assert.ok((refusedAtMs[0] ?? 0) > 2_500 && (refusedAtMs[0] ?? 0) < 3_500, `at ${refusedAtMs[0]} ms`);
    assert.ok(waiting <= 2_100, `${waiting} wait`);
  });

  it('spares a burst of any size, and a fast producer that stays within the timeout', () => {
    assert.deepEqual(simulate((atMs) => (atMs === 0 ? 1_000_000 : 0)).refusedAtMs, []);
    assert.deepEqual(simulate((atMs) => (atMs < 4_500 ? 200 : 0)).refusedAtMs, []);
  });

  it('spares a caller who keeps a fixed number of requests open, however long they wait', () => {
    const shedder = new LoadShedder();
    for (let atMs = 0; atMs < 20_000; atMs += 200) {
      const batch = 100 - ((atMs / 200) % 5) * 10;
      shedder.served(batch);
      shedder.observe(atMs, 10_000 - batch, timeoutMs);
      assert.equal(shedder.isShedding, false, `at ${atMs} ms`);
    }
  });

  it('spares the backlog of an outage, and of a slow second', () => {
    for (const capacity of [(atMs: number) => (atMs < 4_000 ? 0 : 100), (atMs: number) => (atMs < 2_000 ? 1 : 100)]) {
      assert.deepEqual(simulate(() => 60, capacity).refusedAtMs, []);
    }
  });

  it('ends with the overload, so that a later burst is spared', () => {
    const { refusedAtMs } = simulate((atMs) => (atMs < 6_000 ? 300 : atMs === 7_000 ? 40_000 : 0));
    assert.equal(refusedAtMs.at(-1), 6_000 - stepMs);
  });

  it('resumes within a second if the overload has only paused', () => {
    const { refusedAtMs } = simulate((atMs) => (atMs < 6_000 || atMs >= 9_000 ? 300 : 50));
    const resumedAtMs = refusedAtMs.find((atMs) => atMs >= 7_000) ?? 0;
    assert.ok(resumedAtMs > 9_000 && resumedAtMs <= 10_000, `at ${resumedAtMs} ms`);
  });

  it('spares a fast producer again, once an overload is long over', () => {
    const { refusedAtMs } = simulate((atMs) => (atMs < 4_000 ? 300 : atMs < 15_000 ? 0 : atMs < 19_000 ? 200 : 0));
    assert.equal(refusedAtMs.at(-1), 4_000 - stepMs);
  });

  it('ends although short bursts follow the overload closely', () => {
    const { refusedAtMs } = simulate((atMs) => (atMs < 6_000 ? 300 : atMs % 400 === 0 ? 1_500 : 0));
    assert.ok((refusedAtMs.at(-1) ?? 0) < 7_000, `until ${refusedAtMs.at(-1)} ms`);
  });

  it('refuses the oldest requests, except those with a longer timeout than the one that is missed', () => {
    const shedder = new LoadShedder();
    for (let atMs = 0; atMs <= 600; atMs += 200) {
      shedder.served(3);
      shedder.missed(100);
      shedder.observe(atMs, 5, 60_000);
    }
    assert.deepEqual(
      shedder.split([60_000, 99, undefined, 100, 98], (timeout) => timeout),
      [
        [99, 100],
        [60_000, undefined, 98],
      ],
    );
  });

  it('is reported at once, unless an earlier attempt may have been applied', () => {
    const failure = notExecuted('overload');
    assert.equal(nextStep(failure, undefined), 'report');
    assert.equal(nextStep(failure, { inDoubt: false, isRepeat: false }), 'report');
    assert.equal(nextStep(failure, { inDoubt: true, isRepeat: false }), 'retry');
    assert.equal(nextStep(failure, { inDoubt: false, isRepeat: true }), 'retry');
  });
});
