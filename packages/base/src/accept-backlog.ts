/**
 * Node.js accepts one connection per listener in each turn of the event loop. With turns of 100 ms, a full backlog would
 * take a minute. So deferred work waits while connections keep arriving, which makes the turns short.
 */

/** Captured now, because the tests of applications install fake timers. */
const { setImmediate } = globalThis;
const monotonicMs = performance.now.bind(performance);

/** One heartbeat interval, because heartbeats wait too. */
const drainMsMax = 100;
/** So many accepts without a gap are a flood, and not the ordinary arrivals of clients. */
const floodAccepts = 32;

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
  return isDraining && acceptsInRow >= floodAccepts;
}

/** Runs `work` now, or after the connections that are arriving. */
export function afterAccepts(work: () => void): void {
  if (isDraining) waiting.push(work);
  else work();
}

/** It lasts no longer than other work has had since the last time, so a flood of connections takes at most half. */
function drain(untilMs = monotonicMs() + Math.min(drainMsMax, monotonicMs() - drainedAtMs)): void {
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
  // Each in a callback of its own, so that one that throws does not lose the others.
  for (const work of waiting) process.nextTick(work);
  waiting = [];
}

function endRowIfIdle(): void {
  if (!isDraining) acceptsInRow = 0;
}
