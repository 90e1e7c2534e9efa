/** The border between the connection to a client and the node's proposals and reads: no promise per request crosses it. */
import { type Failure, isRequestError, problemOf, RequestError } from './errors.ts';
import type { RequestIdentity } from './frames/wire.ts';
import type { Operation, Query } from './operations/table.ts';

/**
 * Whether a write may be proposed or forwarded now. A number is the monotonic time until which that copy may enter the log.
 * `later`: whether the client still waits is not known yet. `never`: no further copy may be sent.
 */
export type WriteValidity = number | 'later' | 'never';

/** The client of a write, if that client may abandon the write and go on through another node. */
export interface WriteSender {
  /** @param leaderSinceMs when this node learned of the leader that gets the proposal */
  validity(nowMs: number, leaderSinceMs?: number): WriteValidity;
}

/** Where the answer to a request goes. One per connection; the number tells its requests apart. */
export interface ReplyTarget {
  /** When the request's timeout began, so that a pause on its way counts. Default: when it is submitted. */
  readonly sinceMs?: number | undefined;
  readonly sender?: WriteSender | undefined;
  /** Answers request `number`. `answer` is the object of `Answers[operation]`; it is encoded before the turn ends. */
  reply(number: number, operation: Operation, answer: object): void;
  /** Tells that request `number` failed. */
  fail(number: number, failure: Failure): void;
}

/**
 * What takes in requests. Each call answers exactly once, later or at once, by `reply.reply` or `reply.fail` with
 * `replyNumber`. Answers to a connection that has closed meanwhile are dropped by the target.
 */
export interface RequestSink<Q extends Query = Query> {
  /**
   * A write whose body was checked against the limits. `body` is a view of the received frame: it stays valid, but
   * keeping it keeps the frame.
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

/** The answer to one request, as a promise. @throws {RequestError} */
export function answerTo<Answer>(submit: (target: ReplyTarget) => void): Promise<Answer> {
  return new Promise((resolve, reject) =>
    submit({
      reply: (_number, _operation, answer) => resolve(answer as Answer),
      fail: (_number, failure) => reject(new RequestError(failure)),
    }),
  );
}

/** Any error as the failure that a reply carries. */
export function failureOf(error: unknown): Failure {
  return isRequestError(error) ? error.failure : { code: 'INTERNAL', problem: problemOf(error) };
}
