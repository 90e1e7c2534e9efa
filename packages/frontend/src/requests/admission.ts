/** Limits the writes that a node has in progress, and divides that window fairly among its connections. */
import { type Clock, Threshold } from '@holdfast/base';
import { MovingAverage, sampleMs } from '@holdfast/protocol';

/** The window is what this node completes in one sample, less what followers forward to it, but at least this. */
const windowMin = new Threshold('frontend.admissionWindow', 1_024, [1, 8]);
/** A write costs 1, and 1 more for each this many bytes. */
const COST_BYTES = 1_024;
/** In samples. A longer estimate describes a stall that is over. */
const LATENCY_MAX = 2.5;
const SAMPLE_LENGTH_MAX = 5;

export function writeCost(sizeBytes: number): number {
  return 1 + Math.floor(sizeBytes / COST_BYTES);
}

/** One connection's part of the window. */
export interface Share {
  /** The cost of its writes in progress. */
  inFlight: number;
  /** It has writes for which there was no room. */
  isWaiting: boolean;
}

/**
 * More writes in progress than the cluster completes in a moment add only delay, in queues where they can be neither
 * reordered nor refused. The rest waits with its connection instead. It measures nothing while the load is light.
 */
export class Admission {
  /** The memory of the writes that wait with native connections. */
  waitingBytes = 0;
  waitingShares = 0;
  /** The writes that followers have forwarded to this node since the last call. */
  takeForwardedCount = (): number => 0;
  readonly #clock: Clock;
  /** 0 unless it was measured under load. */
  readonly #servedPerMs = new MovingAverage();
  readonly #forwardedPerMs = new MovingAverage();
  #served = 0;
  #inFlight = 0;
  #activeShares = 0;
  #sampledAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** How long a write that starts now will take under load; 0 if the load is light, or the cluster completes nothing. */
  get latencyMs(): number {
    if (this.#inFlight < windowMin.value) return 0;
    this.#sampleIfDue();
    const perMs = this.#servedPerMs.value;
    if (perMs === 0) return 0;
    return Math.min(this.#inFlight / perMs, LATENCY_MAX * sampleMs.value);
  }

  /**
   * The cost that a connection may start now: the rest of an equal part, or its part of what the others leave free. One
   * write may exceed it.
   */
  roomOf({ inFlight }: Share): number {
    // The leader's own writes complete soonest, so its window would grow at the expense of the followers' clients.
    const perMs = Math.max(this.#servedPerMs.value - this.#forwardedPerMs.value, this.#servedPerMs.value / 2);
    const window = Math.max(windowMin.value, perMs * sampleMs.value);
    const part = window / Math.max(this.waitingShares, this.#activeShares + (inFlight === 0 ? 1 : 0));
    return Math.max(part - inFlight, (window - this.#inFlight) / Math.max(1, this.waitingShares));
  }

  setWaiting(share: Share, isWaiting: boolean): void {
    this.waitingShares += Number(isWaiting) - Number(share.isWaiting);
    share.isWaiting = isWaiting;
  }

  start(share: Share, cost: number): void {
    if (share.inFlight === 0) this.#activeShares += 1;
    share.inFlight += cost;
    this.#inFlight += cost;
    if (windowMin.isReachedBy(this.#inFlight)) this.#sampleIfDue();
  }

  /** @param servedCost the part of it that the cluster has executed */
  finish(share: Share, cost: number, servedCost: number): void {
    share.inFlight -= cost;
    this.#inFlight -= cost;
    if (share.inFlight < 0) throw new Error('a connection has finished more writes than it started');
    if (share.inFlight === 0) this.#activeShares -= 1;
    this.#served += servedCost;
  }

  #sampleIfDue(): void {
    const nowMs = this.#clock.monotonicMs();
    const elapsedMs = nowMs - this.#sampledAtMs;
    if (elapsedMs < sampleMs.value) return;
    this.#sampledAtMs = nowMs;
    this.#forwardedPerMs.add(this.takeForwardedCount() / elapsedMs, elapsedMs);
    // Neither an outage nor a time of light load shows the capacity.
    if (this.#served === 0 || elapsedMs > SAMPLE_LENGTH_MAX * sampleMs.value) this.#servedPerMs.reset();
    else this.#servedPerMs.add(this.#served / elapsedMs, elapsedMs);
    this.#served = 0;
  }
}
