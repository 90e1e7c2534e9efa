/**
 * The network distance to a node is the shortest round trip that it has shown. Load only ever lengthens a round trip, so
 * the minimum of many samples reflects the network, and clients do not flock to whichever node is idle.
 */
import type { Connection } from '../connections/connection.ts';
import type { ClientClock } from '../runtime/environment.ts';
import { pause, withAttemptTimeout } from '../runtime/waits.ts';

/**
 * A node is clearly further away than another if its round trip is longer by `NEAR_MS` plus `FURTHER_SHARE`. Hosts of one
 * availability zone usually differ by less, and zones by more.
 */
export const NEAR_MS = 0.5;
const FURTHER_SHARE = 0.25;
/** Older measurements are forgotten, because an address can pass to a host in another zone. */
const MEASUREMENTS_MAX = 10;
/** Pings are sent in bursts with pauses between them, so that one busy moment cannot spoil them all. */
const BURSTS = 3;
const PINGS_PER_BURST = 8;
/** The length of a pause, after which a burst to a remote node also ends. */
const BURST_MS = 100;

/** The recent measurements of one node. */
export class Distance {
  #roundTripsMs: readonly number[] = [];
  #measuredAtMs = Number.NEGATIVE_INFINITY;

  /** Infinity until the first measurement. */
  get ms(): number {
    return Math.min(...this.#roundTripsMs);
  }

  add(roundTripMs: number, nowMs: number): void {
    this.#roundTripsMs = [...this.#roundTripsMs, roundTripMs].slice(-MEASUREMENTS_MAX);
    this.#measuredAtMs = nowMs;
  }

  /** A measurement costs a handshake, so each one lengthens the wait for the next by `stepMs`. */
  isDue(nowMs: number, stepMs: number): boolean {
    return nowMs - this.#measuredAtMs >= (this.#roundTripsMs.length - 1) * stepMs;
  }

  /**
   * False if this distance is unknown.
   * @param wasFurther halves the margin, so that a distance near the limit does not change the answer back and forth
   */
  isClearlyFurtherThan(other: Distance, wasFurther: boolean): boolean {
    const marginMs = (NEAR_MS + FURTHER_SHARE * other.ms) / (wasFurther ? 2 : 1);
    return Number.isFinite(this.ms) && this.ms > other.ms + marginMs;
  }
}

/**
 * Pings a node, which lowers the connection's `shortestMs` towards its distance.
 * @returns whether the node has answered at least once within the dial timeout
 */
export function measure(connection: Connection, clock: ClientClock, stop: AbortSignal): Promise<boolean> {
  return withAttemptTimeout(clock, stop, async (signal) => {
    const stopped = new Promise<false>((resolve) => signal.addEventListener('abort', () => resolve(false)));
    for (let burst = 0; burst < BURSTS; burst++) {
      if (burst > 0) await pause(clock, BURST_MS, signal);
      const endMs = clock.monotonicMs() + BURST_MS;
      for (let ping = 0; ping < PINGS_PER_BURST && clock.monotonicMs() < endMs; ping++) {
        if (signal.aborted || !(await Promise.race([connection.ping(), stopped]))) return burst + ping > 0;
      }
    }
    return true;
  });
}
