import { Threshold } from '@holdfast/base';

const handOversMax = new Threshold('node.slowHandOversMax', 3, [3, 3]);
const WINDOW_MS = 300_000;
/** The minimum interval between hand-overs. It outlasts a failed leadership transfer. */
const PAUSE_MS = 2_500;

/**
 * Limits the hand-overs of slow leaders in the whole cluster, because slowness may follow the leadership, and writes wait
 * during each attempt. Members exchange the times with their pings, so the limit outlives the restart of one.
 */
export class HandOverLimit {
  /** The latest hand-overs, in cluster time, newest first. */
  timesMs: readonly number[] = [];

  merge(timesMs: readonly number[]): void {
    this.timesMs = [...new Set([...this.timesMs, ...timesMs])].sort((a, b) => b - a).slice(0, handOversMax.value);
  }

  /** Records a hand-over if one is allowed now. */
  take(nowMs: number): boolean {
    const within = (spanMs: number): number => this.timesMs.filter((atMs) => Math.abs(nowMs - atMs) <= spanMs).length;
    if (handOversMax.isReachedBy(within(WINDOW_MS + PAUSE_MS)) || within(PAUSE_MS) > 0) return false;
    this.merge([Math.floor(nowMs)]);
    return true;
  }
}
