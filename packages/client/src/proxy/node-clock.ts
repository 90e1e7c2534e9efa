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

  /** @param nodeMs a time that the node read before `nowMs` */
  constructor(nodeMs: number, nowMs: number) {
    this.#offsetMs = nodeMs - nowMs;
    this.#readAtMs = nowMs;
  }

  toNodeMs(localMs: number): number {
    return localMs + this.#offsetMs - DRIFT * (localMs - this.#readAtMs);
  }

  /**
   * A delayed reading gives a poor bound, so the previous bound stays unless the reading contradicts it.
   * @param nodeMs the node's time, rounded down, at some moment between `askedAtMs` and `nowMs`
   */
  onReading(nodeMs: number, askedAtMs: number, nowMs: number): void {
    const isConsistent = this.toNodeMs(askedAtMs) <= nodeMs + 1;
    this.#offsetMs = (isConsistent ? Math.max(nodeMs, this.toNodeMs(nowMs)) : nodeMs) - nowMs;
    this.#readAtMs = nowMs;
  }
}
