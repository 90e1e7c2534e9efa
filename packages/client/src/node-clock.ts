import { Threshold } from '@holdfast/base';

/** While writes are sent, the node's clock is read this often. */
const readEveryMs = new Threshold('client.readClockEveryMs', 250, [5, 100]);
/** The largest expected difference in speed between two clocks: twice the rate at which NTP may slew one. */
const DRIFT = 0.001;

/**
 * Translates times from the local monotonic clock to a node's. The result errs on the early side, so a deadline never
 * ends later at the node than it does here.
 */
export class NodeClock {
  /** A lower bound on the node's time minus the local time, as of `#readAtMs`. */
  #offsetMs: number;
  #readAtMs: number;
  #askedAtMs: number | undefined;

  /** @param nodeMs a time that the node read before `nowMs` */
  constructor(nodeMs: number, nowMs: number) {
    this.#offsetMs = nodeMs - nowMs;
    this.#readAtMs = nowMs;
  }

  toNodeMs(localMs: number): number {
    return localMs + this.#offsetMs - DRIFT * (localMs - this.#readAtMs);
  }

  /** Returns whether the caller must now ask the node for its time, and pass that to `onReading`. */
  startReading(nowMs: number): boolean {
    if (this.#askedAtMs !== undefined || !readEveryMs.isReachedBy(nowMs - this.#readAtMs)) return false;
    this.#askedAtMs = nowMs;
    return true;
  }

  /** A delayed reading gives a poor bound, so the previous bound stays unless the reading contradicts it. */
  onReading(nodeMs: number, nowMs: number): void {
    const isConsistent = this.toNodeMs(this.#askedAtMs ?? nowMs) <= nodeMs + 1;
    this.#offsetMs = (isConsistent ? Math.max(nodeMs, this.toNodeMs(nowMs)) : nodeMs) - nowMs;
    this.#readAtMs = nowMs;
    this.#askedAtMs = undefined;
  }
}
