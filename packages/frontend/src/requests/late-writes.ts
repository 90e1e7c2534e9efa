/**
 * Detects late writes. A client that times out on a node closes its connection and continues through another node,
 * where it may save the session again and log the user out. The abandoned write is then late, and must not take effect.
 * But a client may also close just because it has nothing more to send. The two cases differ in how long the client had
 * waited.
 */
import { Threshold, type Timer } from '@holdfast/base';
import {
  type Failure,
  isRequestError,
  type RelayedSender,
  timeouts,
  type WriteSender,
  type WriteValidity,
} from '@holdfast/protocol';
import { isNearTimeout, type PauseWatch } from './pause-watch.ts';

const gaveUpMs = new Threshold('frontend.gaveUpMs', timeouts.gaveUpMs, [300, 800]);
const lateMs = new Threshold('frontend.lateWriteMs', timeouts.closedClientMs, [100, 1_000]);
/** A request may have waited this long in its socket, during a process pause that was too short to be detected. */
const UNDETECTED_MS = 250;
/**
 * The base lifetime of a write's Raft proposal, once its client has waited beyond `timeouts.shortClientMs`.
 * `proposalValidity` may extend or shorten it.
 */
const renewalMs = new Threshold('frontend.renewalMs', 250, [100, 200]);

export const lateWrite: Failure = {
  code: 'UNREACHABLE',
  addresses: [],
  problem: 'the client has closed its connection, and the write has waited too long',
};

/**
 * Tracks whether a Redis or HTTP client still waits for its writes. Unlike a native client, it cannot invalidate a
 * write that it has abandoned, so this object is consulted whenever one of its writes is proposed or forwarded.
 *
 * The client's waiting time counts from the arrival of its request, and restarts with each `onProgress`.
 */
export class Sender implements WriteSender, RelayedSender {
  /**
   * Called when the client gives up. A proxy then cancels the abandoned write, before the client can send a newer write
   * through another proxy or node.
   */
  onGiveUp: (() => void) | undefined;
  /** Whether every proposal follows a call of `validity`. That is not so in a proxy, because nodes propose for it. */
  isConsulted = false;
  readonly #pauses: PauseWatch;
  /** When the node last saw a new request of this client, or progress on one. */
  #seenAtMs = 0;
  /**
   * The earliest time at which the client may have begun to wait. It can precede `#seenAtMs`, because a request sits
   * unread while this process is paused.
   */
  #sinceMs = Number.NEGATIVE_INFINITY;
  /** The total time for which computations had blocked the event loop, as of `#seenAtMs`. */
  #computedMs = 0;
  #state: 'open' | 'closed' | 'reset' | 'gave up' = 'open';
  /** How long the client's timeout may have run by `#seenAtMs`, if this process was paused meanwhile; otherwise 0. */
  #unreadMs = 0;
  #firstUntilMs: number | undefined;
  /** The latest time that `validity` has returned. */
  #validUntilMs = 0;
  /** When the last of the client's proposals expires. A large one outlasts `#validUntilMs`. */
  #expiresAtMs = 0;
  #writesInFlight = 0;
  /** Whether a write has started since the last `onRequest`. */
  #hasWritten = false;
  #afterWrites: (() => void) | undefined;
  #closeTimer: Timer | undefined;

  constructor(pauses: PauseWatch, nowMs: number) {
    this.#pauses = pauses;
    this.onRequest(nowMs);
  }

  get hasClosed(): boolean {
    return this.#state !== 'open';
  }

  /** Starts the client's waiting time. Call when a request arrives and no earlier one is pending. */
  onRequest(nowMs: number): void {
    this.#hasWritten = false;
    this.#beginWait(nowMs, Math.max(this.#pauses.delayMs(nowMs), UNDETECTED_MS), this.#pauses.unreadMs(nowMs));
  }

  /**
   * Restarts the client's waiting time after a command has completed, or more bulk data was transferred. If this
   * process has just resumed from a long pause, the wait counts from the start of that pause.
   *
   * Short pauses count only up to the request's first write, so that a quick command such as AUTH cannot hide them from
   * it. Later, they would add up on a CPU-starved node, and cut off a bulk load.
   */
  onProgress(nowMs: number): void {
    const delayMs = this.#pauses.delayMs(nowMs);
    const waitedMs = this.#unreadMs > 0 ? this.#unreadMs + nowMs - this.#seenAtMs : 0;
    // Time that a request sat unread carries over to its next command only while the total is within `gaveUpMs`. A longer
    // total means that a command was slow, such as a blocking pop, and the client's wait then starts anew.
    const unreadMs = this.#hasWritten ? 0 : Math.max(delayMs, waitedMs <= timeouts.gaveUpMs ? waitedMs : 0);
    this.#beginWait(nowMs, this.#pauses.wasLong ? delayMs : unreadMs, unreadMs);
  }

  #beginWait(nowMs: number, delayMs: number, unreadMs: number): void {
    if (this.#state === 'reset') return;
    this.#seenAtMs = nowMs;
    this.#unreadMs = unreadMs;
    this.#firstUntilMs = undefined;
    this.#sinceMs = Math.max(this.#sinceMs, nowMs - delayMs);
    this.#computedMs = this.#pauses.computedMs;
  }

  /** @param isReset the connection was reset. The client gets no replies, so `onProgress` no longer restarts its wait. */
  onClose(nowMs: number, isReset: boolean): void {
    if (this.#state === 'gave up') return;
    this.#pauses.delayMs(nowMs);
    // Subtract time spent computing, which delays the node in noticing the close.
    const waitedMs = nowMs - this.#sinceMs - (this.#pauses.computedMs - this.#computedMs);
    if (this.#state === 'open' && gaveUpMs.isExceededBy(waitedMs)) this.#state = 'gave up';
    else if (this.#state === 'open' || isReset) this.#state = isReset ? 'reset' : 'closed';
    if (this.#state === 'gave up') this.onGiveUp?.();
  }

  onWriteStart(): void {
    this.#hasWritten = true;
    this.#writesInFlight += 1;
  }

  onWriteEnd(): void {
    this.#writesInFlight -= 1;
    if (this.#afterWrites !== undefined) this.disconnect(this.#afterWrites);
  }

  /**
   * Calls `close` as soon as the client's writes have ended or their proposals have expired, and drops its later ones. A
   * proposal cannot be recalled. If the client saw the close earlier, it could fail over and log out before it arrives.
   * Proposals are not renewed meanwhile, or the write of a revoked token could be retried for its whole timeout.
   */
  disconnect(close: () => void): void {
    const { clock } = this.#pauses;
    const leftMs = this.#expiresAtMs - clock.monotonicMs();
    this.#closeTimer?.cancel();
    if (this.#writesInFlight > 0 && (leftMs > 0 || !this.isConsulted)) {
      this.#afterWrites = close;
      if (this.isConsulted) this.#closeTimer = clock.after(Math.ceil(leftMs), () => this.disconnect(close));
      return;
    }
    this.#afterWrites = undefined;
    this.onDisconnected();
    close();
  }

  /** The server has closed the connection. However briefly the client had waited, it sees a failure and may fail over. */
  onDisconnected(): void {
    if (this.#state === 'gave up') return;
    this.#state = 'gave up';
    this.onGiveUp?.();
  }

  isLate(nowMs: number): boolean {
    return this.#state === 'gave up' || (this.#state !== 'open' && lateMs.isExceededBy(nowMs - this.#seenAtMs));
  }

  /** Whether a write must wait after a process pause. Its client may have closed the connection without our noticing yet. */
  awaitsCatchUp(nowMs: number): boolean {
    return this.#pauses.delayMs(nowMs) > 0 && nowMs - this.#sinceMs > gaveUpMs.value;
  }

  validity(nowMs: number, leaderSinceMs = Number.NEGATIVE_INFINITY, graceMs = 0): WriteValidity {
    if (this.isLate(nowMs)) return 'never';
    if (this.awaitsCatchUp(nowMs)) return 'later';
    const mayRenew = this.#afterWrites === undefined;
    if (!mayRenew && nowMs >= this.#validUntilMs) return 'later';
    const validity = mayRenew ? this.#renewedValidity(nowMs, leaderSinceMs) : this.#validUntilMs;
    if (validity === 'later') return validity;
    this.#validUntilMs = Math.max(this.#validUntilMs, validity);
    this.#expiresAtMs = Math.max(this.#expiresAtMs, validity + graceMs);
    return validity;
  }

  /** A write must arrive before the shortest supported timeout ends. From then on, the client may give up at any moment. */
  arrivalDeadline(nowMs: number): number {
    const firstMs = this.#seenAtMs - this.#unreadMs + timeouts.firstValidityMs;
    // Just after a pause, a close may be waiting unread.
    const isInformed = !this.isLate(nowMs) && !this.awaitsCatchUp(nowMs) && this.#pauses.unreadMs(nowMs) === 0;
    return isInformed ? Math.max(firstMs, nowMs + timeouts.overrunMs) : firstMs;
  }

  isAwaited(nowMs: number): boolean {
    return !this.isLate(nowMs) && !this.awaitsCatchUp(nowMs) && !isNearTimeout(nowMs - this.#seenAtMs + this.#unreadMs);
  }

  #renewedValidity(nowMs: number, leaderSinceMs: number): number | 'later' {
    const validity = this.lessUnreadTime(proposalValidity(this.#seenAtMs, nowMs), nowMs);
    if (validity === 'later' || nowMs - this.#seenAtMs < timeouts.shortClientMs) return validity;
    // Keep the proposal valid for at least `firstValidityMs` after a leader change. A new leader must commit an entry
    // before it executes any write, and a proposal that lasts only `renewalMs` could expire meanwhile.
    return Math.max(validity, leaderSinceMs + timeouts.firstValidityMs);
  }

  /** Lets a first proposal expire sooner by the request's time in the socket, but leaves it `renewalMs` to reach the leader. */
  lessUnreadTime(validity: number | 'later', nowMs: number): number | 'later' {
    if (validity !== this.#seenAtMs + timeouts.firstValidityMs || this.#unreadMs > timeouts.gaveUpMs) return validity;
    this.#firstUntilMs ??= Math.min(validity, Math.max(validity - this.#unreadMs, nowMs + renewalMs.value));
    return nowMs < this.#firstUntilMs ? this.#firstUntilMs : 'later';
  }
}

/**
 * Returns when a Raft proposal made now expires, or `later` if the write must wait. The aim is that no proposal stays
 * valid long after its client gives up. The result depends on how long the client has waited since `sinceMs`:
 * - Less than `timeouts.shortClientMs`, a common client timeout: the proposal expires just before that time.
 * - About that long: the write waits, to see whether the client closes its connection.
 * - Longer: the client may give up at any moment, so the proposal lasts only `renewalMs`. That lifetime grows as the
 *   wait goes on, so that the write gets through even a slow network.
 */
export function proposalValidity(sinceMs: number, nowMs: number): number | 'later' {
  const waitedMs = nowMs - sinceMs;
  if (isNearTimeout(waitedMs)) return 'later';
  if (waitedMs < timeouts.shortClientMs) return sinceMs + timeouts.firstValidityMs;
  const grownMs = waitedMs - timeouts.shortClientMs - renewalMs.value;
  const untilMs = waitedMs + (renewalMs.isExceededBy(grownMs) ? grownMs : renewalMs.value);
  // If the expiry is near or past the next common client timeout, move it to just after that timeout. With an expiry
  // just before the timeout, the write would be proposed again while the client is closing its connection.
  const usualMs = timeouts.usualClientMs.find((ms) => waitedMs < ms && untilMs > ms - timeouts.overrunMs);
  return sinceMs + (usualMs === undefined ? untilMs : usualMs + timeouts.overrunMs);
}

/** Whether a write was dropped because its client had gone. Nothing was written in that case. */
export function isLateWrite(error: unknown): boolean {
  return isRequestError(error) && error.failure === lateWrite;
}
