/**
 * Node.js accepts one connection per listener in each turn of the event loop. With turns of 100 ms, a full backlog would
 * take a minute. So deferred work waits while connections keep arriving, which makes the turns short.
 */

/** Captured now, because the tests of applications install fake timers. */
const { setImmediate } = globalThis;
const monotonicMs = performance.now.bind(performance);

/** The longest delay of deferred work: one heartbeat interval, because heartbeats are deferred too. */
const DRAIN_MS_MAX = 100;
/** This many consecutive accepts count as a flood. */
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

/** False once a turn has passed without a connection to accept. */
export function isAccepting(): boolean {
  return acceptsInRow > 0;
}

/** Whether connections have been arriving faster than they are accepted. */
export function isAcceptFlood(): boolean {
  return isDraining && acceptsInRow >= FLOOD_ACCEPTS;
}

/** Runs `work` now, or after the connections that are arriving. */
export function afterAccepts(work: () => void): void {
  if (isDraining) waiting.push(work);
  else work();
}

/** Accepting lasts no longer than other work has had since the last drain, so a flood takes at most half the time. */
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
