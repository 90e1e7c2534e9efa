/**
 * A proxy relays the writes of applications that may give up and log a user out elsewhere. It can be paused between its
 * last check and sending a write, so each attempt carries a deadline. A node holds back a write that arrives later, until
 * the proxy confirms or cancels it.
 *
 * The proxy confirms every write that is not answered promptly, without being asked, so that a slow link costs no further
 * round trip.
 */
import { Threshold, type Timer } from '@holdfast/base';
import { encodeConfirm, encodeReadClock } from '@holdfast/protocol';
import type { Channel } from '@holdfast/transport';
import type { OpenRequest } from '../requests/open-request.ts';
import type { ClientClock } from '../runtime/environment.ts';
import { NodeClock } from './node-clock.ts';

const confirmEveryMs = new Threshold('client.confirmEveryMs', 10, [5, 8]);
const READ_CLOCK_EVERY_MS = 1_000;

interface Attempt {
  readonly request: OpenRequest;
  readonly number: number;
  /** On the local clock. */
  readonly deadlineMs: number;
  /** How often the timer has fired since the attempt was sent. */
  ticks: number;
}

export class ArrivalDeadlines {
  readonly #clock: ClientClock;
  readonly #channel: Channel;
  readonly #nodeClock: NodeClock;
  #unconfirmed: Attempt[] = [];
  /** Attempts have been sent in this task. They reach the socket no sooner than its end, so a pause could still delay them. */
  #isSending = false;
  #askedAtMs = 0;
  #clockTimer: Timer;
  #confirmTimer: Timer | undefined;

  /** @param nodeMs the node's time in its welcome */
  constructor(clock: ClientClock, channel: Channel, nodeMs: number) {
    this.#clock = clock;
    this.#channel = channel;
    this.#nodeClock = new NodeClock(nodeMs, clock.monotonicMs());
    this.#clockTimer = clock.after(READ_CLOCK_EVERY_MS, this.#readClock);
  }

  /** Returns the deadline of an attempt that is being sent, on the node's clock; undefined if it needs none. */
  onSend(request: OpenRequest, nowMs: number): number | undefined {
    const deadlineMs = request.sender?.arrivalDeadline(nowMs) ?? Number.POSITIVE_INFINITY;
    if (deadlineMs === Number.POSITIVE_INFINITY) return undefined;
    if (!this.#isSending) queueMicrotask(this.#onSent);
    this.#isSending = true;
    this.#unconfirmed.push({ request, number: request.number, deadlineMs, ticks: 0 });
    this.#confirmTimer ??= this.#clock.after(confirmEveryMs.value, this.#tick);
    return this.#nodeClock.toNodeMs(deadlineMs);
  }

  /** Confirms the attempts that have left in time, and those whose clients have not given up. */
  confirm(nowMs: number): void {
    if (this.#isSending || this.#unconfirmed.length === 0) return;
    const hasLeft = this.#channel.queuedBytes === 0;
    const numbers: number[] = [];
    const waiting: Attempt[] = [];
    for (const attempt of this.#unconfirmed) {
      const { request, number, deadlineMs, ticks } = attempt;
      if (request.connection === undefined || request.number !== number) continue;
      // The first tick after a pause runs before the proxy has read whether a client has gone.
      if ((hasLeft && nowMs < deadlineMs) || (ticks > 1 && request.sender?.isAwaited(nowMs) === true))
        numbers.push(number);
      else waiting.push(attempt);
    }
    this.#unconfirmed = waiting;
    confirmEveryMs.hits += numbers.length;
    if (numbers.length > 0) this.#channel.send(encodeConfirm(numbers));
  }

  onClock(nodeMs: number, nowMs: number): void {
    this.#nodeClock.onReading(nodeMs, this.#askedAtMs, nowMs);
    this.#clockTimer.cancel();
    this.#clockTimer = this.#clock.after(READ_CLOCK_EVERY_MS, this.#readClock);
  }

  stop(): void {
    this.#clockTimer.cancel();
    this.#confirmTimer?.cancel();
  }

  readonly #onSent = (): void => {
    this.#isSending = false;
  };

  readonly #readClock = (): void => {
    this.#askedAtMs = this.#clock.monotonicMs();
    this.#channel.send(encodeReadClock());
  };

  readonly #tick = (): void => {
    for (const attempt of this.#unconfirmed) attempt.ticks += 1;
    this.confirm(this.#clock.monotonicMs());
    this.#confirmTimer = this.#unconfirmed.length > 0 ? this.#clock.after(confirmEveryMs.value, this.#tick) : undefined;
  };
}
