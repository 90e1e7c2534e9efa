/**
 * A proxy relays the writes of applications that may give up and log a user out elsewhere. It can be paused between its
 * last check and sending a write, so each attempt carries a deadline. A node holds back a write that arrives later, until
 * the proxy confirms or cancels it.
 *
 * The proxy confirms every write that is not answered promptly, without being asked. On a slow link, the confirmation
 * therefore arrives right behind the write, and costs no round trip.
 */
import { Threshold, type Timer } from '@holdfast/base';
import { encodeConfirm, encodeReadClock } from '@holdfast/protocol';
import type { Channel } from '@holdfast/transport';
import type { ClientClock } from './environment.ts';
import { NodeClock } from './node-clock.ts';
import type { OpenRequest } from './open-request.ts';

const confirmEveryMs = new Threshold('client.confirmEveryMs', 20, [5, 10]);
const READ_CLOCK_EVERY_MS = 1_000;

export class ArrivalDeadlines {
  readonly #clock: ClientClock;
  readonly #channel: Channel;
  readonly #inFlight: () => Iterable<OpenRequest>;
  readonly #nodeClock: NodeClock;
  #askedAtMs = 0;
  #clockTimer: Timer;
  #confirmTimer: Timer | undefined;

  /** @param nodeMs the node's time in its welcome */
  constructor(clock: ClientClock, channel: Channel, inFlight: () => Iterable<OpenRequest>, nodeMs: number) {
    this.#clock = clock;
    this.#channel = channel;
    this.#inFlight = inFlight;
    this.#nodeClock = new NodeClock(nodeMs, clock.monotonicMs());
    this.#clockTimer = clock.after(READ_CLOCK_EVERY_MS, this.#readClock);
  }

  /** Returns the deadline of an attempt that is being sent, on the node's clock; undefined if it needs none. */
  onSend(request: OpenRequest, nowMs: number): number | undefined {
    const deadlineMs = request.sender?.arrivalDeadline(nowMs) ?? Number.POSITIVE_INFINITY;
    if (deadlineMs === Number.POSITIVE_INFINITY) return undefined;
    request.confirmation = 'new';
    this.#confirmTimer ??= this.#clock.after(confirmEveryMs.value, this.#confirm);
    return this.#nodeClock.toNodeMs(deadlineMs);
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

  readonly #readClock = (): void => {
    this.#askedAtMs = this.#clock.monotonicMs();
    this.#channel.send(encodeReadClock());
  };

  /** A write waits for its second tick. The first may follow a pause, and run before the proxy reads that a client has gone. */
  readonly #confirm = (): void => {
    const nowMs = this.#clock.monotonicMs();
    const numbers: number[] = [];
    this.#confirmTimer = undefined;
    for (const request of this.#inFlight()) {
      if (request.confirmation === undefined) continue;
      if (request.confirmation === 'due' && request.sender?.isAwaited(nowMs) === true) {
        request.confirmation = undefined;
        numbers.push(request.number);
      } else {
        request.confirmation = 'due';
        this.#confirmTimer ??= this.#clock.after(confirmEveryMs.value, this.#confirm);
      }
    }
    confirmEveryMs.hits += numbers.length;
    if (numbers.length > 0) this.#channel.send(encodeConfirm(numbers));
  };
}
