/** The interface between client connections and a node's proposals and reads. Callbacks avoid a promise per request. */
import { type Failure, isRequestError, problemOf, RequestError } from './errors.ts';
import type { RequestIdentity } from './frames/wire.ts';
import type { Operation, Query } from './operations/table.ts';

/**
 * Whether a write may be proposed or forwarded now. A number: yes, and it may enter the log until that monotonic time.
 * `later`: not until it is known whether the client is still waiting. `never`: the write must not be sent again.
 */
export type WriteValidity = number | 'later' | 'never';

/**
 * The client that sent a write. It limits when the write may be proposed, since the client may give up and continue
 * through another node.
 */
export interface WriteSender {
  /** The client relies on a write's timeout, so the write must expire by then, however short it is. */
  readonly hasStrictTimeout?: boolean;
  /**
   * @param leaderSinceMs when this node learned of the leader that gets the proposal
   * @param graceMs for how long the proposal will outlast the returned time, because it is large
   * @param waitedMs for how long the write has been in progress, not counting its time in the connection's queue
   */
  validity(nowMs: number, leaderSinceMs?: number, graceMs?: number, waitedMs?: number): WriteValidity;
}

/** The clients for which a proxy relays a write. */
export interface RelayedSender {
  /** By when an attempt that is sent now must reach a node, or else be confirmed. */
  arrivalDeadline(nowMs: number): number;
  /** Whether the clients are known not to have given up on the write, so that the proxy may confirm it. */
  isAwaited(nowMs: number): boolean;
}

/** Receives the responses for one connection, identified by request number. */
export interface ReplyTarget {
  /** When the request's timeout began, so that delays before submission count. Default: the time of submission. */
  readonly sinceMs?: number | undefined;
  readonly sender?: WriteSender | undefined;
  /**
   * Completes request `number`. `response` must have the response type of `operation`, and is encoded in this event
   * loop turn.
   */
  reply(number: number, operation: Operation, response: object): void;
  fail(number: number, failure: Failure): void;
}

/**
 * Accepts requests. Each gets exactly one call of `reply.reply` or `reply.fail` with `replyNumber`, possibly
 * synchronously. The target drops responses if its connection has closed.
 */
export interface RequestSink<Q extends Query = Query> {
  /**
   * Submits a write whose body has been validated. `body` is a view of the received frame: it stays valid, but
   * retaining it keeps the whole frame in memory.
   */
  submitWrite(
    identity: RequestIdentity,
    operationCode: number,
    body: Uint8Array,
    timeoutMs: number,
    reply: ReplyTarget,
    replyNumber: number,
  ): void;
  submitQuery(query: Q, timeoutMs: number, reply: ReplyTarget, replyNumber: number): void;
}

/** Submits one request, and returns a promise of its response. @throws {RequestError} */
export function responseTo<Result>(submit: (target: ReplyTarget) => void): Promise<Result> {
  return new Promise((resolve, reject) =>
    submit({
      reply: (_number, _operation, response) => resolve(response as Result),
      fail: (_number, failure) => reject(new RequestError(failure)),
    }),
  );
}

export function failureOf(error: unknown): Failure {
  return isRequestError(error) ? error.failure : { code: 'INTERNAL', problem: problemOf(error) };
}
