/**
 * Schedules work for the end of an event loop turn, after all ready input is handled. This lets the output of many
 * callers share one write. While new connections keep arriving, the work is briefly postponed to accept them first.
 */
import { afterAccepts } from '@holdfast/base';
import { setImmediate } from './timers.ts';

let flushes: (() => void)[] = [];
let uncorks: (() => void)[] = [];
let scheduled = false;
const FLUSH_ROUNDS_MAX = 6;

/** Runs `flush` at the end of this event loop iteration. A callback that is registered twice runs twice. */
export function atTurnEnd(flush: () => void): void {
  flushes.push(flush);
  schedule();
}

/** Runs `uncork` after all `atTurnEnd` callbacks of this event loop iteration, so that their writes are sent together. */
export function afterTurnEnd(uncork: () => void): void {
  uncorks.push(uncork);
  schedule();
}

function schedule(): void {
  if (scheduled) return;
  scheduled = true;
  setImmediate(afterAccepts, endTurn);
}

function endTurn(): void {
  // Repeat, because a callback may pass its data to a lower layer, which then registers a flush of its own.
  for (let round = 0; flushes.length > 0 && round < FLUSH_ROUNDS_MAX; round++) {
    const flushing = flushes;
    flushes = [];
    for (const flush of flushing) run(flush);
  }
  const uncorking = uncorks;
  uncorks = [];
  for (const uncork of uncorking) run(uncork);
  scheduled = flushes.length > 0 || uncorks.length > 0;
  if (scheduled) setImmediate(afterAccepts, endTurn);
}

/** Rethrows errors later, so that a failing task does not skip the others. */
function run(task: () => void): void {
  try {
    task();
  } catch (error) {
    process.nextTick(() => {
      throw error;
    });
  }
}
