/**
 * A client that gives up on a node closes its connection and goes on through another: it saves again, and logs the user out.
 * The write that it left behind must not take effect after that. Yet a client may also close because it has nothing more to
 * send. The difference is how long the client had been waiting when it closed.
 */
import { Threshold } from '@holdfast/base';
import { type Failure, isRequestError, timeouts, type WriteSender, type WriteValidity } from '@holdfast/protocol';
import { isNearTimeout, type PauseWatch } from './pause-watch.ts';

const gaveUpMs = new Threshold('frontend.gaveUpMs', timeouts.gaveUpMs, [300, 800]);
const lateMs = new Threshold('frontend.lateWriteMs', timeouts.closedClientMs, [100, 1_000]);
/** A request may have waited this long in its socket, during a pause that was too short to be detected. */
const UNDETECTED_MS = 250;
/** After a short timeout, a proposal is valid for at least this long. */
export const renewalMs = new Threshold('frontend.renewalMs', 250, [100, 200]);

export const lateWrite: Failure = {
  code: 'UNREACHABLE',
  addresses: [],
  problem: 'the client has closed its connection, and the write has waited too long',
};

/**
 * A Redis or HTTP client. It cannot fence off a write that it has abandoned, as a native client does. So the sender travels
 * with each request, and is consulted whenever a write is proposed or forwarded.
 *
 * The client's wait begins when its request arrives, and begins again whenever the node completes a step for the client.
 */
export class Sender implements WriteSender {
  /** Set by a proxy, which must pass the news on before the client's next write arrives by another route. */
  onGiveUp: (() => void) | undefined;
  readonly #pauses: PauseWatch;
  /** When the node saw the wait begin. */
  #seenAtMs = 0;
  /** When the wait may have begun. A pause makes this earlier than `#seenAtMs`. */
  #sinceMs = Number.NEGATIVE_INFINITY;
  /** The value of `PauseWatch.computedMs` at `#seenAtMs`. */
  #computedMs = 0;
  #state: 'open' | 'closed' | 'reset' | 'gave up' = 'open';

  constructor(pauses: PauseWatch, nowMs: number) {
    this.#pauses = pauses;
    this.onRequest(nowMs);
  }

  get hasClosed(): boolean {
    return this.#state !== 'open';
  }

  /** A request has arrived with none pending before it. */
  onRequest(nowMs: number): void {
    this.#beginWait(nowMs, Math.max(this.#pauses.delayMs(nowMs), UNDETECTED_MS));
  }

  /**
   * The node has completed a step for this client, or has exchanged more of a bulk load with it. The short pauses of a starved
   * node do not add up while it makes such progress.
   */
  onProgress(nowMs: number): void {
    const delayMs = this.#pauses.delayMs(nowMs);
    this.#beginWait(nowMs, this.#pauses.wasLong ? delayMs : 0);
  }

  #beginWait(nowMs: number, delayMs: number): void {
    if (this.#state === 'reset') return;
    this.#seenAtMs = nowMs;
    this.#sinceMs = Math.max(this.#sinceMs, nowMs - delayMs);
    this.#computedMs = this.#pauses.computedMs;
  }

  /** @param isReset the client cannot read replies, so completed steps no longer prolong its wait */
  onClose(nowMs: number, isReset: boolean): void {
    if (this.#state === 'gave up') return;
    this.#pauses.delayMs(nowMs);
    // A node that computes notices a close later than it arrived.
    const waitedMs = nowMs - this.#sinceMs - (this.#pauses.computedMs - this.#computedMs);
    if (this.#state === 'open' && gaveUpMs.isExceededBy(waitedMs)) this.#state = 'gave up';
    else if (this.#state === 'open' || isReset) this.#state = isReset ? 'reset' : 'closed';
    if (this.#state === 'gave up') this.onGiveUp?.();
  }

  isLate(nowMs: number): boolean {
    return this.#state === 'gave up' || (this.#state !== 'open' && lateMs.isExceededBy(nowMs - this.#seenAtMs));
  }

  /** The client may have given up during a pause, and the node may not have read the close yet. */
  awaitsCatchUp(nowMs: number): boolean {
    return this.#pauses.delayMs(nowMs) > 0 && nowMs - this.#sinceMs > gaveUpMs.value;
  }

  validity(nowMs: number, leaderSinceMs = Number.NEGATIVE_INFINITY): WriteValidity {
    if (this.isLate(nowMs)) return 'never';
    if (this.awaitsCatchUp(nowMs)) return 'later';
    const validity = proposalValidity(this.#seenAtMs, nowMs);
    if (validity === 'later' || nowMs - this.#seenAtMs < timeouts.shortClientMs) return validity;
    // A new leader must commit an entry before it executes anything, which can take longer than a renewal lasts.
    return Math.max(validity, leaderSinceMs + timeouts.firstValidityMs);
  }
}

/**
 * No proposal is valid when a short timeout ends. A client that is still connected afterward may give up at any moment, so
 * its proposals expire soon. They last longer as the wait goes on, so that one gets through even a slow network.
 */
export function proposalValidity(sinceMs: number, nowMs: number): number | 'later' {
  const waitedMs = nowMs - sinceMs;
  if (isNearTimeout(waitedMs)) return 'later';
  if (waitedMs < timeouts.shortClientMs) return sinceMs + timeouts.firstValidityMs;
  const grownMs = waitedMs - timeouts.shortClientMs - renewalMs.value;
  const untilMs = waitedMs + (renewalMs.isExceededBy(grownMs) ? grownMs : renewalMs.value);
  // An expiry just before a usual timeout moves behind it too, because the next copy would race with the client's close.
  const usualMs = timeouts.usualClientMs.find((ms) => waitedMs < ms && untilMs > ms - timeouts.overrunMs);
  return sinceMs + (usualMs === undefined ? untilMs : usualMs + timeouts.overrunMs);
}

/** Nothing was written. */
export function isLateWrite(error: unknown): boolean {
  return isRequestError(error) && error.failure === lateWrite;
}
