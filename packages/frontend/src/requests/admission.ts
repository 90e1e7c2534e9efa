/** Limits the writes that a node has in progress, and divides that window fairly among its connections. */
import { type Clock, Threshold } from '@holdfast/base';
import { sampleMs, Throughput } from '@holdfast/protocol';

/** The window is what the cluster completes in one sample, but at least this. */
const windowMin = new Threshold('frontend.admissionWindow', 1_024, [1, 8]);
/** A write costs 1, and 1 more for each this many bytes. */
const COST_BYTES = 2_048;
/** In samples. A longer estimate describes a stall that is over. */
const LATENCY_MAX = 2.5;

export function writeCost(sizeBytes: number): number {
  return 1 + Math.floor(sizeBytes / COST_BYTES);
}

/** One connection's part of the window. */
export interface Share {
  /** The cost of its writes in progress. */
  inFlight: number;
}

/**
 * More writes in progress than the cluster completes in a moment add only delay, in queues where they can be neither
 * reordered nor refused. The rest waits with its connection instead. It measures nothing while the load is light.
 */
export class Admission {
  /** Called after each sample, while they are in the set. */
  readonly onSample = new Set<() => void>();
  /** The memory of the writes that wait with native connections. */
  waitingBytes = 0;
  readonly #clock: Clock;
  readonly #throughput = new Throughput();
  #inFlight = 0;
  #activeShares = 0;
  /** Undefined while nothing is measured. */
  #sampledAtMs: number | undefined;
  #wasBusy = false;
  #isStalled = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** How long a write that starts now will take under load; 0 if the load is light, or the cluster completes nothing. */
  get latencyMs(): number {
    const { perMs } = this.#throughput;
    if (perMs === 0 || this.#isStalled || this.#inFlight < windowMin.value) return 0;
    return Math.min(this.#inFlight / perMs, LATENCY_MAX * sampleMs.value);
  }

  /** The cost that a connection may start now: what is free, or the rest of an equal part. One write may exceed it. */
  roomOf({ inFlight }: Share): number {
    const window = Math.max(windowMin.value, this.#throughput.perMs * sampleMs.value);
    const part = window / (this.#activeShares + (inFlight === 0 ? 1 : 0));
    return Math.max(window - this.#inFlight, part - inFlight);
  }

  start(share: Share, cost: number): void {
    if (cost === 0) return;
    if (share.inFlight === 0) this.#activeShares += 1;
    share.inFlight += cost;
    this.#inFlight += cost;
    if (!windowMin.isReachedBy(this.#inFlight)) return;
    this.#wasBusy = true;
    if (this.#sampledAtMs !== undefined) return;
    this.#throughput.served = 0;
    this.#scheduleSample(this.#clock.monotonicMs());
  }

  /** @param servedCost the part of it that the cluster has executed */
  finish(share: Share, cost: number, servedCost: number): void {
    if (cost === 0) return;
    share.inFlight -= cost;
    this.#inFlight -= cost;
    if (share.inFlight < 0) throw new Error('a connection has finished more writes than it started');
    if (share.inFlight === 0) this.#activeShares -= 1;
    this.#throughput.served += servedCost;
  }

  #scheduleSample(nowMs: number): void {
    this.#sampledAtMs = nowMs;
    this.#clock.after(sampleMs.value, () => this.#sample(nowMs));
  }

  #sample(sinceMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    this.#isStalled = this.#throughput.served === 0;
    this.#throughput.sample(Math.max(sampleMs.value, nowMs - sinceMs));
    if (this.#wasBusy || this.onSample.size > 0) this.#scheduleSample(nowMs);
    else {
      this.#sampledAtMs = undefined;
      this.#throughput.perMs = 0;
    }
    this.#wasBusy = false;
    for (const listener of [...this.onSample]) listener();
  }
}
