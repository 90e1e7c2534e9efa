/**
 * Schedules work for the end of an event loop turn: after all ready input is handled, and before the next poll. This
 * lets the output of many callers share one write.
 */
import { afterAccepts } from '@holdfast/base';
import { setImmediate } from './timers.ts';

let flushes: (() => void)[] = [];
let uncorks: (() => void)[] = [];
let scheduled = false;
const FLUSH_ROUNDS_MAX = 6;

/** Runs `flush` when this turn ends. Calls are not deduplicated, so register it only once per turn. */
export function atTurnEnd(flush: () => void): void {
  flushes.push(flush);
  schedule();
}

/** Runs `uncork` when this turn ends, after every flush, so that what they wrote goes out together. */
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
  // A flush may schedule another in a lower layer, which moves its frame on toward the socket.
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
