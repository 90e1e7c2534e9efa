import { type Clock, Threshold, type Timer } from '@holdfast/base';
import { type Failure, notExecuted, timeouts } from '@holdfast/protocol';

/** Limits the total expected execution time of a node's slow writes in flight. A single write may exceed it. */
const budgetMs = new Threshold('redis.slowRunBudgetMs', 50, [1, 5]);
/**
 * The budget for the bytes that a node or proxy has in flight. Once it is used up, a write waits if it exceeds its fair
 * share: budget / (large writes in flight + queued writes + 1).
 * One value of the maximum size can overshoot the budget. The budget is low enough that small writes then still fit
 * into the node's queue of Raft proposals, and into the 12 MiB buffer of a proxy's connection to the cluster.
 */
export const budgetBytes = new Threshold('frontend.admissionBytes', 3 * 1_048_576, [64, 4_096]);
/** A write up to this fraction of `budgetBytes` (4 KiB) does not count against that budget. */
const SMALL_WRITE_SHARE = 1 / 768;
/** A value of 768 KiB or more counts against `budgetBytes` even if a write reads or rewrites it without logging it. */
const LARGE_VALUE_SHARE = 1 / 4;
/** A write with a timeout may wait until this long before it, or for half of it if that is longer. */
const MARGIN_MS = 1_000;
/** Turns get slower during a burst, as checkpoints fall behind. A write needs this multiple of the slowest one to start. */
const MARGIN_TURNS = 2;

const WAITING = 'the write is waiting for other slow or large writes';
export const notItsTurn = notExecuted(WAITING);
const outOfTime = notExecuted(WAITING, 'large-write');
export const behindOutage: Failure = { code: 'NO_QUORUM', problem: 'the cluster has not completed an earlier write' };

export interface CostlyWrite {
  /** The size of the request, of its result if known to be larger, or of large values that it rewrites. */
  readonly sizeBytes: number;
  /** The expected execution time on the leader. It changes when another connection runs the same script. */
  readonly costMs: () => number | undefined;
  /** Sends the request. It must call `finish` once afterwards, and may pass the error if there was no quorum. */
  readonly start: (finish: (outage?: unknown) => void) => void;
  readonly refuse: (outage: unknown) => void;
  /** The sort key in the fair queue. `FairQueue.add` assigns it only if unset, so a resent request can keep its position. */
  position?: { readonly finishTime: number; readonly arrival: number } | undefined;
}

export function isSmallWrite(sizeBytes: number): boolean {
  return sizeBytes <= SMALL_WRITE_SHARE * budgetBytes.value;
}

export function isLargeValue(sizeBytes: number): boolean {
  return sizeBytes >= LARGE_VALUE_SHARE * budgetBytes.value;
}

/** The size with which a write queues: that of the stored values that it rewrites if they are large, or else its own. */
export function chargedBytes(ownBytes: number, rewrittenBytes: number): number {
  return isLargeValue(rewrittenBytes) ? Math.max(ownBytes, rewrittenBytes) : ownBytes;
}

/**
 * The queue in which slow or large writes of every protocol take turns. The leader works in order of arrival, so a node
 * sends it only a few of them at once. The rest wait here, and cheaper ones start sooner. Small, fast writes skip the
 * queue. A node has one queue, for its own connections and all proxies. A batch of Redis commands counts as one write.
 */
export class FairQueue {
  readonly #clock: Clock;
  /** Sorted by `position`. */
  #waiting: CostlyWrite[] = [];
  #virtualTime = 0;
  #arrivals = 0;
  #inFlightMs = 0;
  #inFlightBytes = 0;
  #largeInFlight = 0;
  #isAdvancing = false;
  /** The longest time that a large write has been in flight, since the queue was last empty. */
  #slowestTurnMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Starts or queues a write. An unknown execution time counts as 0 for the write's position in the queue. While the
   * write is in flight, it counts as all of `budgetMs`, in case it is slow.
   */
  add(write: CostlyWrite): void {
    const partBytes = budgetBytes.value / (this.#largeInFlight + this.#waiting.length + 1);
    if (write.costMs() === 0 && (isSmallWrite(write.sizeBytes) || write.sizeBytes <= partBytes)) {
      this.#start(write);
      return;
    }
    write.position ??= { finishTime: this.#virtualTime + shareOf(write), arrival: this.#arrivals++ };
    const { finishTime, arrival } = write.position;
    const isAhead = ({ position }: CostlyWrite): boolean =>
      position !== undefined && (position.finishTime - finishTime || position.arrival - arrival) < 0;
    this.#waiting.splice(this.#waiting.findLastIndex(isAhead) + 1, 0, write);
    if (this.#fits(write, chargedMs(write))) this.#advance();
  }

  /** Starts or queues a large native or HTTP write, and refuses it once it would have too little time to complete. */
  addWithTimeout(
    sizeBytes: number,
    timeoutMs: number,
    start: (finish: () => void) => void,
    refuse: (failure: Failure) => void,
  ): void {
    const addedAtMs = this.#clock.monotonicMs();
    const waitMs = (marginMs: number): number => Math.max(timeoutMs - marginMs, timeoutMs / 2);
    const timer: Timer = this.#clock.after(waitMs(MARGIN_MS), () => {
      this.withdraw(write);
      refuse(outOfTime);
    });
    const write: CostlyWrite = {
      sizeBytes,
      costMs: () => 0,
      start: (finish) => {
        // A write that is passed over is left to its timer, because an earlier refusal invites an earlier retry.
        if (this.#clock.monotonicMs() - addedAtMs > waitMs(MARGIN_TURNS * this.#slowestTurnMs)) return finish();
        timer.cancel();
        start(() => finish());
      },
      refuse() {
        timer.cancel();
        refuse(behindOutage);
      },
    };
    this.add(write);
  }

  /** Removes a write that has not started. */
  withdraw(write: CostlyWrite): void {
    this.#waiting = this.#waiting.filter((other) => other !== write);
  }

  #advance(): void {
    // Prevents recursion: a write that fails synchronously calls `#advance` from within `#start`.
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    try {
      for (let write = this.#next(); write !== undefined; write = this.#next()) {
        this.#virtualTime += shareOf(write) / this.#waiting.length;
        this.withdraw(write);
        this.#start(write);
      }
      if (this.#waiting.length === 0) this.#slowestTurnMs = 0;
    } finally {
      this.#isAdvancing = false;
    }
  }

  /** The next write that fits. Slow writes start in order, and so do large ones, but neither kind waits for the other. */
  #next(): CostlyWrite | undefined {
    let hasTime = true;
    return this.#waiting.find((write) => {
      const costMs = chargedMs(write);
      if (costMs === 0) return this.#fits(write, costMs);
      hasTime &&= this.#fits(write, costMs);
      return hasTime;
    });
  }

  #fits({ sizeBytes }: CostlyWrite, costMs = budgetMs.value): boolean {
    const hasBytes = isSmallWrite(sizeBytes) || !budgetBytes.isReachedBy(this.#inFlightBytes);
    if (costMs === 0) return hasBytes;
    // When no slow write is in flight, start this one even if the byte budget is used up. A slow, large write could
    // starve if it needed both budgets to be free at once.
    return this.#inFlightMs === 0 || (hasBytes && !budgetMs.isExceededBy(this.#inFlightMs + costMs));
  }

  #start(write: CostlyWrite): void {
    const costMs = chargedMs(write) ?? budgetMs.value;
    const sizeBytes = isSmallWrite(write.sizeBytes) ? 0 : write.sizeBytes;
    const startedAtMs = sizeBytes > 0 ? this.#clock.monotonicMs() : undefined;
    this.#count(costMs, sizeBytes);
    write.start((outage) => {
      this.#count(-costMs, -sizeBytes);
      if (startedAtMs !== undefined) this.#recordTurn(this.#clock.monotonicMs() - startedAtMs);
      // If a large write reports no quorum, fail all queued writes, or they would time out one after another.
      if (outage !== undefined && sizeBytes > 0) for (const waiting of this.#waiting.splice(0)) waiting.refuse(outage);
      if (costMs + sizeBytes > 0) this.#advance();
    });
  }

  /** A turn that lasts as long as a failover has met an outage, and says nothing about the turns after it. */
  #recordTurn(turnMs: number): void {
    if (turnMs < timeouts.failoverMs) this.#slowestTurnMs = Math.max(this.#slowestTurnMs, turnMs);
  }

  #count(costMs: number, sizeBytes: number): void {
    this.#inFlightMs += costMs;
    this.#inFlightBytes += sizeBytes;
    this.#largeInFlight += Math.sign(sizeBytes);
  }
}

/**
 * The time that a write counts against `budgetMs`. It is 0 for a write larger than `budgetBytes`, so that small, slow
 * writes need not wait while the large write is replicated.
 */
function chargedMs({ costMs, sizeBytes }: CostlyWrite): number | undefined {
  return sizeBytes > budgetBytes.value ? 0 : costMs();
}

/** The write's share of the time or byte budget, whichever is larger. Time is capped, as a process pause may inflate it. */
function shareOf({ costMs, sizeBytes }: CostlyWrite): number {
  return Math.max(Math.min(1, (costMs() ?? 0) / budgetMs.value), sizeBytes / budgetBytes.value);
}
