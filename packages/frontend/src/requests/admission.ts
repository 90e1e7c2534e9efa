/** Limits the writes that a node has in progress, and divides that window fairly among its connections. */
import { type Clock, Threshold } from '@holdfast/base';
import { MovingAverage, sampleMs } from '@holdfast/protocol';
import { FairQueue, type QueueItem } from './fair-queue.ts';

/** The window is what this node completes in one sample, less what followers forward to it, but at least this. */
const windowMin = new Threshold('frontend.admissionWindow', 1_024, [1, 8]);
/** A write costs 1, and 1 more for each this many bytes. */
const COST_BYTES = 1_024;
/** In samples. A longer estimate describes a stall that is over. */
const LATENCY_MAX = 2.5;
const SAMPLE_LENGTH_MAX = 5;

/**
 * The bytes of Redis writes that a node has in progress, beyond which only those within an equal part of it start. It is
 * half of what the replica accepts. Without that margin, the replica would refuse each waiting write as it gets its turn.
 */
const bytesMax = new Threshold('frontend.admissionBytes', 4 * 1_048_576, [64, 4_096]);
/** A write below this share of `bytesMax`, which is 4 KiB, always starts. */
const SMALL_SHARE = 1 / 1_024;

/** A write that cannot be split to fit a share of the window. */
export interface SizedWrite extends QueueItem {
  readonly sizeBytes: number;
  /** Must lead to one call of `Admission.leave`. */
  start(): void;
  refuse(error: unknown): void;
}

export function writeCost(sizeBytes: number): number {
  return 1 + Math.floor(sizeBytes / COST_BYTES);
}

export function isSmallWrite(sizeBytes: number): boolean {
  return sizeBytes <= SMALL_SHARE * bytesMax.value;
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
  readonly #queue = new FairQueue<SizedWrite>();
  readonly #bytesShare: number;
  #sizedWrites = 0;
  #sizedBytes = 0;
  #isStarting = false;
  #served = 0;
  #inFlight = 0;
  #activeShares = 0;
  #sampledAtMs = Number.NEGATIVE_INFINITY;

  /** @param bytesShare the part of the limit on bytes that applies to this process */
  constructor(clock: Clock, bytesShare = 1) {
    this.#bytesShare = bytesShare;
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

  /**
   * A connection may start one write of any size, so many connections together could start more than completes in time. A
   * write that exceeds an equal part of the limit therefore waits here, where no timeout runs. In flight it would time out
   * with an unknown outcome, and libraries repeat such writes.
   */
  enter(write: SizedWrite): void {
    const { sizeBytes } = write;
    const part =
      bytesMax.value * Math.max(SMALL_SHARE, this.#bytesShare / (this.#sizedWrites + this.#queue.length + 1));
    if (sizeBytes <= part) this.#startSized(write);
    else {
      this.#queue.add(write, sizeBytes);
      this.#startQueued();
    }
  }

  /** For a write that has not started. */
  withdraw(write: SizedWrite): void {
    this.#queue.remove((other) => other === write);
  }

  /** @param outage the error of a write that found no quorum. The queued writes share it, or each would time out in turn. */
  leave({ sizeBytes }: SizedWrite, outage?: unknown): void {
    this.#countSized(sizeBytes, -1);
    if (outage !== undefined && !isSmallWrite(sizeBytes))
      for (const write of this.#queue.remove(() => true)) write.refuse(outage);
    this.#startQueued();
  }

  #startQueued(): void {
    // A write that fails at once calls `leave` before `start` returns.
    if (this.#isStarting) return;
    this.#isStarting = true;
    try {
      for (let next = this.#queue.first; next !== undefined; next = this.#queue.first) {
        if (bytesMax.isReachedBy(this.#sizedBytes / this.#bytesShare)) break;
        this.#queue.shift();
        this.#startSized(next);
      }
    } finally {
      this.#isStarting = false;
    }
  }

  #startSized(write: SizedWrite): void {
    this.#countSized(write.sizeBytes, 1);
    write.start();
  }

  /** Small writes do not count, so that no number of them keeps a large one out. */
  #countSized(sizeBytes: number, sign: 1 | -1): void {
    if (isSmallWrite(sizeBytes)) return;
    this.#sizedWrites += sign;
    this.#sizedBytes += sign * sizeBytes;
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
