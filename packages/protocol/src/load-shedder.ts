/** When a queue of requests sheds load. The native client, and each native and Redis connection of a node, has one. */
import { Threshold } from '@holdfast/base';

/** Throughput is measured over this long. It is also about how long a queue takes to drain while it sheds load. */
export const sampleMs = new Threshold('overload.sampleMs', 200, [10, 40]);
/** Shedding begins after this many consecutive samples in which the queue could not meet its deadlines. */
const failingSamples = new Threshold('overload.failingSamples', 3, [1, 2]);
/** The share of the measured throughput that one slow sample leaves. */
const DECAY = 0.75;

const deletions: ReadonlySet<string> = new Set([
  'delete',
  'delete-by-user',
  'delete-unchanged',
  'revoke-sessions',
  'scoped-delete',
  'take',
]);

/** Deletions end sessions and free space, so they are refused last. */
export function isDeletion(operation: string): boolean {
  return deletions.has(operation);
}

/** The throughput of a queue that does not run dry. It follows a rise at once, and a fall slowly. */
export class Throughput {
  perMs = 0;
  /** Since the last sample. */
  served = 0;

  sample(elapsedMs: number): void {
    this.perMs = Math.max(this.served / elapsedMs, this.perMs * DECAY ** (elapsedMs / sampleMs.value));
    this.served = 0;
  }
}

/**
 * Tells overload from a burst. A queue is served in order for as long as that can meet its deadlines, so a bulk load or a
 * short outage loses nothing. Once it has stood for half the timeout and keeps growing past what the timeout allows, some
 * requests must fail in any order. It then refuses its oldest requests, so that the others are served promptly, until it has
 * been empty for a while. This is CoDel, with the callers' own timeout as the delay that is tolerated at first.
 *
 * Amounts are in any one unit, such as requests or bytes.
 */
export class LoadShedder {
  /** The timeout that the queue cannot meet; 0 while there is none. Requests with a longer one are not shed. */
  failingTimeoutMs = 0;
  readonly #throughput = new Throughput();
  /** Undefined while the queue is empty. */
  #backlogSinceMs: number | undefined;
  #emptySinceMs = 0;
  #sampledAtMs = 0;
  #sampledWaiting = 0;
  #missedTimeoutMs = 0;
  #failingSamples = 0;

  get isShedding(): boolean {
    return this.failingTimeoutMs > 0;
  }

  /** True while an empty queue need not be reported to `observe`. */
  get isIdle(): boolean {
    return this.#backlogSinceMs === undefined;
  }

  /** How much the queue may hold. */
  get waitingMax(): number {
    return this.isShedding ? this.#throughput.perMs * sampleMs.value : Number.POSITIVE_INFINITY;
  }

  served(amount: number): void {
    this.#throughput.served += amount;
  }

  /** A request with this timeout was refused, because the queue was full or had used up its time. */
  missed(timeoutMs: number): void {
    this.#missedTimeoutMs = Math.max(this.#missedTimeoutMs, timeoutMs);
  }

  /**
   * Called whenever the queue has sent what it can.
   * @param timeoutMs of its oldest request
   */
  observe(nowMs: number, waiting: number, timeoutMs: number): void {
    if (waiting === 0) {
      if (!this.isIdle) this.#emptySinceMs = nowMs;
      this.#backlogSinceMs = undefined;
      return;
    }
    if (this.#backlogSinceMs === undefined) {
      this.#backlogSinceMs = nowMs;
      if (!this.isShedding || nowMs - this.#emptySinceMs >= sampleMs.value) this.#reset(nowMs, waiting);
    }
    const elapsedMs = nowMs - this.#sampledAtMs;
    // However long an outage lasts, it is only one sample.
    if (this.#throughput.served === 0 || elapsedMs < sampleMs.value) return;
    this.#throughput.sample(elapsedMs);
    const isOutgrowing = waiting > this.#sampledWaiting && waiting > this.#throughput.perMs * timeoutMs;
    const failingMs = isOutgrowing ? timeoutMs : this.#missedTimeoutMs;
    this.#failingSamples = failingMs > 0 ? this.#failingSamples + 1 : 0;
    const hasStood = nowMs - this.#backlogSinceMs >= failingMs / 2;
    if (hasStood && failingSamples.isReachedBy(this.#failingSamples)) this.failingTimeoutMs = failingMs;
    this.#startSample(nowMs, waiting);
    sampleMs.hits += 1;
  }

  /**
   * Divides a queue of requests, each of amount 1, into those to refuse and those to keep.
   * @param timeoutOf undefined for a request that must be kept
   */
  split<T>(waiting: T[], timeoutOf: (request: T) => number | undefined): [excess: T[], kept: T[]] {
    const count = waiting.length - Math.max(1, this.waitingMax);
    if (count <= 0) return [[], waiting];
    const excess: T[] = [];
    const kept: T[] = [];
    for (const request of waiting) {
      const isShed = excess.length < count && (timeoutOf(request) ?? Number.POSITIVE_INFINITY) <= this.failingTimeoutMs;
      (isShed ? excess : kept).push(request);
    }
    return [excess, kept];
  }

  #reset(nowMs: number, waiting: number): void {
    this.failingTimeoutMs = 0;
    this.#failingSamples = 0;
    this.#throughput.served = 0;
    this.#throughput.perMs = 0;
    this.#startSample(nowMs, waiting);
  }

  #startSample(nowMs: number, waiting: number): void {
    this.#sampledAtMs = nowMs;
    this.#sampledWaiting = waiting;
    this.#missedTimeoutMs = 0;
  }
}
