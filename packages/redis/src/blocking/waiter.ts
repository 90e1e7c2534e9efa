import type { Clock, Timer } from '@holdfast/base';
import type { BlockingPop, Call } from '../commands/call.ts';
import { nullList, type Reply } from '../protocol/reply.ts';
import type { ProtocolVersion } from '../protocol/reply-writer.ts';
import type { KeyQueue } from './key-queues.ts';

/** Longer timeouts are split into timers of one day, because a timer overflows after 24 days. */
const TIMER_MS_MAX = 86_400_000;
/** The approximate memory of a waiter, and of each of its queue entries. */
const OVERHEAD_BYTES = 512;

export type WaitQueue = KeyQueue<Waiter>;

export interface PopRequest extends BlockingPop {
  readonly call: Call;
  readonly version: ProtocolVersion;
  readonly sizeBytes: number;
  /** Called before each pop of a blocked command, or when it ends without one, to exclude the wait from its latency. */
  readonly onWake: () => void;
  /** Called once. The reply is undefined if the command was cancelled without popping. */
  readonly onDone: (reply: Reply | undefined) => void;
}

/**
 * A blocking command that has no reply yet. If its pop is in flight, a timeout or cancellation waits for the result,
 * because the popped element would otherwise be lost.
 */
export class Waiter {
  readonly request: PopRequest;
  /** The arrival sequence number. */
  readonly number: number;
  /** In the order in which the command names their keys. */
  readonly queues: readonly WaitQueue[];
  /** Identifies the client's access token. Waiters with the same token may have their pops batched in one request. */
  readonly token: string;
  /** Set once the keys had no element for this waiter. Until then it cannot time out. */
  isBlocked = false;
  isDone = false;
  isPopping = false;
  /** A timeout or cancellation that could not take effect yet. */
  #ending: { readonly reply: Reply | undefined } | undefined;
  #isCancelled = false;
  #timer: Timer | undefined;

  constructor(request: PopRequest, number: number, queues: readonly WaitQueue[], clock: Clock) {
    this.request = request;
    this.number = number;
    this.queues = queues;
    const { name, role, scope } = request.call.requester.principal;
    this.token = JSON.stringify([name, role, scope]);
    if (Number.isFinite(request.timeoutMs)) this.#timeOutAt(clock, clock.monotonicMs() + request.timeoutMs);
  }

  get heldBytes(): number {
    return 2 * this.request.sizeBytes + OVERHEAD_BYTES * (1 + this.queues.length);
  }

  /** Ends the wait with this reply, or none, unless the waiter gets an element first. */
  unblock(reply: Reply | undefined): void {
    this.#ending ??= { reply };
    this.#endIfPossible();
  }

  /** Ends the wait without a reply, unless a pop in flight returns an element or error. */
  cancel(): void {
    this.#ending = { reply: undefined };
    this.#isCancelled = true;
    this.#endIfPossible();
  }

  /** Call when the keys have no element for this waiter. */
  block(): void {
    this.isBlocked = true;
    this.#endIfPossible();
  }

  beginPop(): void {
    this.isPopping = true;
    if (this.isBlocked) this.request.onWake();
  }

  /** Applies any deferred timeout or cancellation. If the pop took an element, or may have, call `finish` first. */
  endPop(): void {
    this.isPopping = false;
    this.#endIfPossible();
  }

  finish(reply: Reply | undefined): void {
    if (this.isDone) return;
    this.isDone = true;
    this.#timer?.cancel();
    if (this.isBlocked && !this.isPopping) this.request.onWake();
    this.request.onDone(reply);
  }

  #endIfPossible(): void {
    if (this.#ending === undefined || this.isPopping) return;
    if (this.isBlocked || this.#isCancelled) this.finish(this.#ending.reply);
  }

  #timeOutAt(clock: Clock, untilMs: number): void {
    this.#timer = clock.after(Math.min(untilMs - clock.monotonicMs(), TIMER_MS_MAX), () => {
      if (clock.monotonicMs() < untilMs - 1) this.#timeOutAt(clock, untilMs);
      else this.unblock(nullList);
    });
  }
}
