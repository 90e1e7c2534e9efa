import assert from 'node:assert/strict';
import type { Replica } from '@holdfast/replica';
import { Incarnation } from '../src/cluster/incarnation.ts';
import { MachineClock, WALL_START_MS } from '../src/cluster/machine-clock.ts';
import { TimeChecker } from '../src/invariants/time-checker.ts';
import { Scheduler } from '../src/world/scheduler.ts';

const SLEEP_MS = 60_000;

/** Suspends voters whose clocks have the given errors, and checks a new leader whose time is `lateMs` behind. */
async function checkAfterSleep(errorsMs: readonly number[], lateMs: number): Promise<void> {
  const scheduler = new Scheduler(() => {});
  const checker = new TimeChecker();
  const voters = errorsMs.map((_, index) => index + 1);
  const machine = { conf: { voters }, appliedIndex: 1, logTimeMs: WALL_START_MS, wallOffsetMs: 0 };
  const nodes = errorsMs.map((errorMs, index) => {
    const raft = { id: index + 1, term: 1, isLeader: false };
    const replica = { raft, machine } as unknown as Replica;
    const clock = new MachineClock(scheduler);
    const incarnation = new Incarnation(scheduler);
    checker.noteProcess(replica, clock, incarnation, 0);
    checker.noteLeader(replica, incarnation);
    clock.jump(errorMs);
    clock.fallAsleep();
    scheduler.after(SLEEP_MS, () => clock.wake());
    return { raft, replica, clock, incarnation };
  });
  await scheduler.run(() => nodes.every(({ clock }) => !clock.isAsleep));
  const leader = nodes[0] ?? assert.fail();
  Object.assign(leader.raft, { term: 2, isLeader: true });
  checker.noteLeader(leader.replica, leader.incarnation);
  checker.check(WALL_START_MS + SLEEP_MS - lateMs, SLEEP_MS, new Set(['sleep'] as const));
}

describe('the time checker after a suspension', () => {
  it('excuses the time that no majority of the clocks has reached', () => checkAfterSleep([0, -20_000], 20_000));

  it('excuses no more than the lag of the clocks, or the length of the suspension', async () => {
    await assert.rejects(checkAfterSleep([0, -20_000], 40_000), /ms late/);
    await assert.rejects(checkAfterSleep([0, -200_000], SLEEP_MS + 20_000), /ms late/);
  });

  it('does not excuse a slow minority, a sole voter or an early expiry', async () => {
    await assert.rejects(checkAfterSleep([0, 0, -20_000], 20_000), /ms late/);
    await assert.rejects(checkAfterSleep([-20_000], 20_000), /ms late/);
    await assert.rejects(checkAfterSleep([0, -20_000], -20_000), /ms early/);
  });
});
