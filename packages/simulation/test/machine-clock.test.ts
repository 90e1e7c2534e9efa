import assert from 'node:assert/strict';
import { Incarnation } from '../src/cluster/incarnation.ts';
import { MachineClock } from '../src/cluster/machine-clock.ts';
import { Scheduler } from '../src/world/scheduler.ts';

describe('the clock of a simulated machine', () => {
  it('applies a new rate to the timers that are pending', async () => {
    const scheduler = new Scheduler(() => {});
    const machine = new MachineClock(scheduler);
    const clock = machine.of(new Incarnation(scheduler));
    const firedAtMs: number[] = [];
    machine.drift(0.5);
    const timers = [300, 400].map((delayMs) => clock.after(delayMs, () => firedAtMs.push(scheduler.nowMs)));
    scheduler.after(200, () => machine.drift(1));
    scheduler.after(250, () => timers[0]?.cancel());
    await scheduler.run(() => firedAtMs.length > 0);
    assert.deepEqual(firedAtMs, [500]);
  });

  it('does not run a timer that came due in a pause, and that an earlier one then cancelled', async () => {
    const scheduler = new Scheduler(() => {});
    const incarnation = new Incarnation(scheduler);
    const fired: string[] = [];
    for (const timers of [incarnation, new MachineClock(scheduler).of(incarnation)]) {
      timers.after(1, () => cancelled.cancel());
      const cancelled = timers.after(2, () => fired.push('cancelled'));
      timers.after(3, () => fired.push('kept'));
    }
    incarnation.pause();
    scheduler.after(10, () => incarnation.resume());
    await scheduler.run(() => fired.length >= 2);
    assert.deepEqual(fired, ['kept', 'kept']);
  });
});
