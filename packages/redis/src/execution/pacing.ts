/**
 * Pauses after scripts and after commands on large collections. Each has a time limit, but many in one turn of the
 * event loop would still hold back a leader's heartbeats.
 */
import { type Clock, Threshold } from '@holdfast/base';
import type { StateView } from '@holdfast/protocol';
import { lua } from '../lua/engine.ts';
import { hasBulkWork, namesScript } from './slow-units.ts';
import type { Unit } from './unit.ts';

/** Milliseconds of pause per millisecond of work. */
const PAUSE_PER_MS = 0.4;
/** Shorter pauses are postponed until they add up to this. */
const pauseMsMin = new Threshold('redis.pauseMsMin', 15, [1, 2]);
/** The default Raft tick. Work that lasts a tick is followed by a pause of at least one heartbeat interval. */
const TICK_MS = 50;
/** How long a reserved turn stays open after the pause. Taking it can need a round trip to a quorum, or a commit. */
const reservedMs = new Threshold('redis.reservedTurnMs', 500, [0, 2]);
/** Work that waits for the other source to take its turn asks again after this long. */
const RETRY_MS = 5;

/** Where slow work comes from: the requests that a node executes as the leader, or its own clients' reads. */
type Source = 'leader' | 'local';

interface Pacing {
  /** When slow commands may run again. */
  resumeAtMs: number;
  /** Who has had the last turn. */
  last?: Source;
  /** Set while the other source waits, and therefore has the next turn: the end of the pause that it waits for. */
  reservedAtMs?: number | undefined;
}

/** Keyed by clock, because nodes that share a clock share an event loop. */
const pacings = new WeakMap<Clock, Pacing>();

function pacingOf(clock: Clock): Pacing {
  let pacing = pacings.get(clock);
  if (pacing === undefined) {
    pacing = { resumeAtMs: 0 };
    pacings.set(clock, pacing);
  }
  return pacing;
}

/** @param earnsPause called after `run`, to decide whether a pause follows */
export function paced<T>(clock: Clock, run: () => T, earnsPause = (): boolean => true): T {
  const [startMs, pacing] = [clock.monotonicMs(), pacingOf(clock)];
  const owedMs = Math.max(0, pacing.resumeAtMs - startMs);
  try {
    return run();
  } finally {
    const endMs = clock.monotonicMs();
    const tookMs = endMs - startMs;
    const earnedMs = Math.max(tookMs * PAUSE_PER_MS, tookMs >= TICK_MS ? 2 * TICK_MS : 0);
    if (earnsPause()) pacing.resumeAtMs = endMs + owedMs + earnedMs;
  }
}

/**
 * Cancels the pending pause, for work that is interrupted and will restart. Otherwise each attempt would delay the
 * next, and the work could starve.
 */
export function waivePause(clock: Clock): void {
  pacingOf(clock).resumeAtMs = 0;
}

/**
 * Returns 0 if slow work may run now, or else how long to wait before asking again. While both sources have work, they
 * alternate. Otherwise the one that is quicker to resume would start each pause, and the other would starve.
 */
export function requestTurn(clock: Clock, source: Source): number {
  const [nowMs, pacing] = [clock.monotonicMs(), pacingOf(clock)];
  const { resumeAtMs, last, reservedAtMs } = pacing;
  if (pauseMsMin.isReachedBy(resumeAtMs - nowMs)) {
    if (last !== undefined && source !== last) pacing.reservedAtMs = resumeAtMs;
    return resumeAtMs - nowMs;
  }
  if (source === last && reservedAtMs !== undefined && !reservedMs.isReachedBy(nowMs - reservedAtMs)) return RETRY_MS;
  pacing.last = source;
  pacing.reservedAtMs = undefined;
  return 0;
}

/** Whether the commands may be slow, and so need a turn. Loads the Lua VM if they use it. */
export function needsTurn(clock: Clock, units: readonly Unit[], view: StateView): boolean {
  if (units.some(({ calls }) => calls.some(namesScript))) {
    // Load the VM with its own pause, so that loading and the first script do not block the event loop back to back.
    paced(clock, () => lua.load());
    return true;
  }
  return hasBulkWork(units, (id) => view.read(id, false)?.metadata.sizeBytes ?? 0);
}

export async function afterPause<T>(clock: Clock, source: Source, run: () => T | Promise<T>): Promise<T> {
  for (let waitMs = requestTurn(clock, source); waitMs > 0; waitMs = requestTurn(clock, source))
    await new Promise<void>((resolve) => clock.after(waitMs, resolve));
  return run();
}
