/**
 * Leaves gaps between scripts and commands on large collections. Each has a time limit, but many in one turn of the
 * event loop would still hold back a leader's heartbeats.
 */
import type { Clock } from '@holdfast/base';
import { lua } from '../lua/engine.ts';
import type { Unit } from './unit.ts';

/** The pause that each millisecond of work earns. */
const pausePerMs = 0.4;
/** Shorter pauses accumulate. */
const pauseMsMin = 15;
/** Raft's default. Work that delays a tick is followed by at least one heartbeat interval. */
const tickMs = 50;

/** By clock: nodes that share a clock share an event loop. */
const resumeAtMs = new WeakMap<Clock, number>();

function pauseMs(clock: Clock): number {
  return Math.max(0, (resumeAtMs.get(clock) ?? 0) - clock.monotonicMs());
}

/** @param earnsPause asked after `run` */
export function paced<T>(clock: Clock, run: () => T, earnsPause = (): boolean => true): T {
  const [startMs, owedMs] = [clock.monotonicMs(), pauseMs(clock)];
  try {
    return run();
  } finally {
    const endMs = clock.monotonicMs();
    const tookMs = endMs - startMs;
    const earnedMs = Math.max(tookMs * pausePerMs, tookMs >= tickMs ? 2 * tickMs : 0);
    if (earnsPause()) resumeAtMs.set(clock, endMs + owedMs + earnedMs);
  }
}

/** For work that starts again after a pause of its own. It would never get its turn if its first attempt had earned another. */
export function waivePause(clock: Clock): void {
  resumeAtMs.delete(clock);
}

export function mustPause(clock: Clock, units: readonly Unit[]): boolean {
  if (units.some(({ calls }) => calls.some(({ command }) => command.name.startsWith('eval')))) {
    // Loading the VM earns its own pause, so that it does not add to the first script's turn.
    paced(clock, () => lua.load());
  } else if (!units.some(({ calls }) => calls.some((call) => call.mayBeSlow))) return false;
  return pauseMs(clock) >= pauseMsMin;
}

export async function afterPause<T>(clock: Clock, run: () => T | Promise<T>): Promise<T> {
  while (pauseMs(clock) >= pauseMsMin) await new Promise<void>((resolve) => clock.after(pauseMs(clock), resolve));
  return run();
}
