import { Threshold } from '@holdfast/base';

const handOversMax = new Threshold('node.slowHandOversMax', 3, [3, 3]);
const WINDOW_MS = 300_000;
/**
 * The minimum interval between transfers by slow leaders. With the default election timeout, a failed transfer ends
 * sooner.
 */
const PAUSE_MS = 2_500;

/**
 * Limits how often slow leaders transfer leadership, cluster-wide: each new leader may become slow too, and writes wait
 * during each attempt. Members share the transfer times in their pings, so restarting one member does not reset the
 * limit.
 */
export class HandOverLimit {
  /** When the latest transfers were attempted, newest first, on the clock that all members share. */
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
