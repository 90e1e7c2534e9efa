import type { Clock } from '@holdfast/base';
import {
  type ClientCommand,
  type EffectsResult,
  type Failure,
  isWrite,
  type Operation,
  type Query,
  type RelayedSender,
  type ReplyTarget,
  type ViewQuery,
  type WriteSender,
  type WriteValidity,
} from '@holdfast/protocol';
import type { Principal } from '../principal.ts';
import type { Ticket } from './identity-pool.ts';
import type { Sender } from './late-writes.ts';
import type { RedisCommand } from './proxy-ports.ts';

export type ListenerWrite = ClientCommand | RedisCommand;
/** Any client request, or an internal one that only a listener in this process can send. */
export type ListenerRequest = Query | ViewQuery | ListenerWrite;

/** On whose behalf a request is made. */
interface Origin {
  readonly principal: Principal;
  readonly sender: Sender | undefined;
}

/** Carries requests to the cluster, with retries. A node retries them itself; a proxy leaves that to the client library. */
export interface RequestRoute {
  /** @param repeated the request ID of an earlier write that this one retries */
  send(call: ListenerCall, timeoutMs: number, repeated?: Ticket): void;
}

const deferred: Failure = { code: 'OVERLOADED', problem: 'the write was deferred repeatedly, and nothing was written' };

/**
 * A request of a Redis or HTTP listener. On every `RequestRoute`, it checks that its clients still wait, and resubmits
 * itself if the leader defers it (replies `retry`).
 */
export class ListenerCall implements WriteSender, RelayedSender {
  /** May omit the source of its Lua scripts. After a deferral, it is replaced by a request that includes the source. */
  request: ListenerRequest;
  readonly principal: Principal;
  /** The directly connected clients whose commands the request carries, if any. */
  readonly senders: Sender[];
  /** The size with which a node queues the write. 0 for a batch of Redis commands, which has had its turn already. */
  queuedBytes = 0;
  /** Why the caller sends this write. It has been checked. */
  reason: string | undefined;
  /** Called once, before the caller gets the result. */
  onEnd: ((failure?: Failure) => void) | undefined;
  readonly #clock: Clock;
  readonly #target: ReplyTarget;
  #submit: ((nowMs: number) => void) | undefined;
  #deferredUntilMs = 0;
  #isWriting = false;

  constructor(clock: Clock, origin: Origin, request: ListenerRequest, target: ReplyTarget, others?: readonly Origin[]) {
    this.request = request;
    this.principal = origin.principal;
    this.senders = origin.sender === undefined ? [] : [origin.sender];
    if (others !== undefined) for (const { sender } of others) if (sender !== undefined) this.senders.push(sender);
    this.#clock = clock;
    this.#target = target;
  }

  isLate(nowMs: number): boolean {
    return this.senders.some((sender) => sender.isLate(nowMs));
  }

  awaitsCatchUp(nowMs: number): boolean {
    return this.senders.some((sender) => sender.awaitsCatchUp(nowMs));
  }

  arrivalDeadline(nowMs: number): number {
    let deadlineMs = Number.POSITIVE_INFINITY;
    for (const sender of this.senders) deadlineMs = Math.min(deadlineMs, sender.arrivalDeadline(nowMs));
    return deadlineMs;
  }

  isAwaited(nowMs: number): boolean {
    return this.senders.every((sender) => sender.isAwaited(nowMs));
  }

  /** Until when the write may enter the log: the most restrictive result among the clients that share this request. */
  validity(nowMs: number, leaderSinceMs?: number, graceMs?: number): WriteValidity {
    let validity: WriteValidity = Number.POSITIVE_INFINITY;
    for (const sender of this.senders) {
      const other = sender.validity(nowMs, leaderSinceMs, graceMs);
      if (typeof validity === 'number' && typeof other === 'number') validity = Math.min(validity, other);
      else if (validity !== 'never' && typeof other !== 'number') validity = other;
    }
    return validity;
  }

  /**
   * Calls `submit` now, and again each time the leader defers the write, for up to `deferralsMs`. A deferral writes
   * nothing, but is cached as the result of its request ID, so each call must use a new ID.
   */
  start(deferralsMs: number, submit: (nowMs: number) => void): void {
    const nowMs = this.#clock.monotonicMs();
    this.#submit = submit;
    this.#deferredUntilMs = nowMs + deferralsMs;
    this.#isWriting = this.request.type !== 'view' && isWrite(this.request);
    if (this.#isWriting) for (const sender of this.senders) sender.onWriteStart();
    submit(nowMs);
  }

  reply(operation: Operation, response: Partial<EffectsResult>): void {
    const nowMs = this.#clock.monotonicMs();
    if (response.outcome === 'retry') {
      if ('fallbackInput' in this.request && this.request.fallbackInput !== undefined)
        this.request = { ...this.request, input: this.request.fallbackInput(), fallbackInput: undefined };
      if (nowMs < this.#deferredUntilMs) this.#submit?.(nowMs);
      else this.fail(deferred);
      return;
    }
    this.#end();
    // An `execute` batch may have run the commands of only some clients. Only the code that decodes the result knows
    // which, so that code calls `onProgress`.
    if (this.request.type !== 'execute') for (const sender of this.senders) sender.onProgress(nowMs);
    this.#target.reply(0, operation, response);
  }

  fail(failure: Failure): void {
    this.#end(failure);
    this.#target.fail(0, failure);
  }

  #end(failure?: Failure): void {
    this.onEnd?.(failure);
    if (this.#isWriting) for (const sender of this.senders) sender.onWriteEnd();
  }
}
