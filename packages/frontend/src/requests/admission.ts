/**
 * Limits the total cost of a node's native-protocol writes in progress (the window), and divides it fairly among the
 * connections.
 */
import { type Clock, Threshold } from '@holdfast/base';
import { MovingAverage, sampleMs } from '@holdfast/protocol';

/**
 * The minimum window. Under load, the window is the cost of the writes that complete in `sampleMs`, reduced by up to
 * half to leave capacity for writes that followers forward.
 */
const windowMin = new Threshold('frontend.admissionWindow', 1_024, [1, 8]);
/** A write costs 1, plus 1 for every `COST_BYTES` of its size. */
const COST_BYTES = 1_024;
/** Caps the latency estimate, in sample intervals. A longer estimate would reflect a stall that is already over. */
const LATENCY_MAX = 2.5;
const SAMPLE_LENGTH_MAX = 5;

export function writeCost(sizeBytes: number): number {
  return 1 + Math.floor(sizeBytes / COST_BYTES);
}

/** One connection's part of the window, the node's limit on writes in progress. */
export interface Share {
  /** The cost of the connection's writes in progress. */
  inFlight: number;
  /** The connection has writes that did not fit into the window. */
  isWaiting: boolean;
}

/**
 * Admits about as many writes as the cluster completes in one sample interval. Further writes wait in their
 * connection's queue, because once submitted to Raft they cannot be reordered or refused. Throughput is measured only
 * under load.
 */
export class Admission {
  /** The memory used by the write queues of all native connections. */
  waitingBytes = 0;
  waitingShares = 0;
  /** Returns how many writes followers have forwarded to this node since the last call. */
  takeForwardedCount = (): number => 0;
  readonly #clock: Clock;
  /** Write cost completed per millisecond; 0 unless measured under load. */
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
   * The write cost that a connection may start now. Its last write may overshoot this. It is the larger of:
   * - window / active connections - this connection's cost in flight
   * - unused window / waiting connections
   */
  capacityOf({ inFlight }: Share): number {
    // Leave capacity for forwarded writes. The leader's own writes complete sooner, and would crowd them out.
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

  /** @param servedCost the part of `cost` that the cluster has executed */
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
    // Discard the throughput estimate after an outage or a period of light load, since neither shows the capacity.
    if (this.#served === 0 || elapsedMs > SAMPLE_LENGTH_MAX * sampleMs.value) this.#servedPerMs.reset();
    else this.#servedPerMs.add(this.#served / elapsedMs, elapsedMs);
    this.#served = 0;
  }
}
