/**
 * Node.js accepts only one connection per listener in each event loop iteration. If iterations take 100 ms, emptying a
 * full listen backlog takes a minute. So `afterAccepts` postpones other work while connections keep arriving, which
 * keeps the iterations short.
 */

/** Captured at import, so that fake timers in an application's tests do not affect this module. */
const { setImmediate } = globalThis;
const monotonicMs = performance.now.bind(performance);

/** The longest that `afterAccepts` postpones work. That work includes heartbeats, so the limit is one heartbeat interval. */
const DRAIN_MS_MAX = 100;
/** After this many consecutive accepted connections, `isAcceptFlood` returns true. */
const FLOOD_ACCEPTS = 32;

let isDraining = false;
let hasAccepted = false;
let acceptsInRow = 0;
let drainedAtMs = Number.NEGATIVE_INFINITY;
let waiting: (() => void)[] = [];

/** Call for each connection that a listener of this thread accepts. */
export function noteAccepted(): void {
  hasAccepted = true;
  acceptsInRow += 1;
  if (!isDraining) setImmediate(drain);
  isDraining = true;
}

/** Whether connections are arriving. False once an event loop iteration has accepted none. */
export function isAccepting(): boolean {
  return acceptsInRow > 0;
}

/** Whether connections have been arriving faster than they are accepted. */
export function isAcceptFlood(): boolean {
  return isDraining && acceptsInRow >= FLOOD_ACCEPTS;
}

/** Runs `work` now or, if connections are arriving, when they stop arriving, but after at most `DRAIN_MS_MAX`. */
export function afterAccepts(work: () => void): void {
  if (isDraining) waiting.push(work);
  else work();
}

/**
 * Runs the postponed work once connections stop arriving, or at `untilMs`. A connection flood gets at most half of the
 * thread's time: if the previous wait ended 20 ms ago, this one lasts at most 20 ms.
 */
function drain(untilMs = monotonicMs() + Math.min(DRAIN_MS_MAX, monotonicMs() - drainedAtMs)): void {
  const nowMs = monotonicMs();
  if (hasAccepted && nowMs < untilMs) {
    hasAccepted = false;
    setImmediate(drain, untilMs);
    return;
  }
  if (!hasAccepted) acceptsInRow = 0;
  else setImmediate(endRowIfIdle);
  isDraining = false;
  drainedAtMs = Math.min(nowMs, untilMs);
  // Separate callbacks, so that an exception in one does not skip the others.
  for (const work of waiting) process.nextTick(work);
  waiting = [];
}

function endRowIfIdle(): void {
  if (!isDraining) acceptsInRow = 0;
}
