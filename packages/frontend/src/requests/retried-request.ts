import { formatRequestId } from '@holdfast/client/internal';
import {
  bornTooLateMs,
  type ClientCommand,
  type EffectsCommand,
  type ExecuteCommand,
  type Failure,
  type FailureCode,
  isRetryable,
  isWrite,
  keptBytesMaxOf,
  keptBytesOf,
  type Operation,
  type ReplyTarget,
  type Request,
  type ViewQuery,
} from '@holdfast/protocol';
import type { Principal } from '../principal.ts';
import type { Ticket } from './identity-pool.ts';
import type { RequestService } from './request-service.ts';

/** What clients can send, and what only a listener in this process can. */
export type ListenerRequest = Request | ViewQuery | ExecuteCommand | EffectsCommand;

const BACKOFF_MS_MIN = 10;
const BACKOFF_MS_MAX = 200;
/** New client ids for one write. */
const RENEWALS_MAX = 3;
const windowsFull: Failure = { code: 'OVERLOADED', problem: 'too many writes are in progress for this token' };
/** A node returns these without checking whether an earlier attempt was applied. */
const inconclusive: ReadonlySet<FailureCode> = new Set([
  'NO_SPACE',
  'NOT_SUPPORTED',
  'UPGRADE_REQUIRED',
  'CORRUPT',
  'INTERNAL',
]);

/**
 * A request that the node retries on its caller's behalf until the deadline. All attempts of a write have one identity, so
 * it is applied at most once. After an attempt that may have been applied, a refusal is reported as OUTCOME_UNKNOWN.
 */
export class RetriedRequest implements ReplyTarget {
  readonly #service: RequestService;
  readonly #principal: Principal;
  readonly #request: ListenerRequest;
  readonly #target: ReplyTarget;
  #deadlineMs = 0;
  #ticket: Ticket | undefined;
  /** The caller supplied the identity of an earlier request. */
  #isRepeat = false;
  #isInDoubt = false;
  #isSubmitting = false;
  #retries = 0;
  #renewals = 0;

  constructor(service: RequestService, principal: Principal, request: ListenerRequest, target: ReplyTarget) {
    this.#service = service;
    this.#principal = principal;
    this.#request = request;
    this.#target = target;
  }

  start(timeoutMs: number, repeated?: Ticket): void {
    const nowMs = this.#service.clock.monotonicMs();
    this.#deadlineMs = nowMs + timeoutMs;
    this.#ticket = repeated;
    this.#isRepeat = repeated !== undefined;
    this.#attempt(nowMs);
  }

  reply(number: number, operation: Operation, answer: object): void {
    this.#ticket?.identity.answered(this.#ticket.sequence, keptBytesOf(operation as ClientCommand['type'], answer));
    this.#target.reply(number, operation, answer);
  }

  fail(_number: number, failure: Failure): void {
    const ticket = this.#ticket;
    const { code } = failure;
    if (ticket !== undefined) {
      const aheadMs = bornTooLateMs(failure);
      if (code === 'CLIENT_EXPIRED' || aheadMs !== undefined) {
        this.#renew(ticket, failure, aheadMs);
        return;
      }
      // A proposal can be in the log twice. If the first copy found the client's window full, the second may not.
      const mayApplyLater = code === 'OVERLOADED' && !this.#isSubmitting;
      if (mayApplyLater) ticket.identity.refused(ticket.identity.lowestUnanswered(ticket.sequence));
      this.#isInDoubt ||= mayApplyLater || code === 'OUTCOME_UNKNOWN' || (code === 'INTERNAL' && !this.#isSubmitting);
    }
    if (isRetryable(failure)) this.#retry(failure);
    else this.#finish(failure, !inconclusive.has(code));
  }

  #attempt(nowMs: number): void {
    const service = this.#service;
    const request = this.#request;
    const leftMs = Math.max(1, this.#deadlineMs - nowMs);
    if (request.type === 'view') {
      service.submitView(this.#principal, request, leftMs, this);
      return;
    }
    if (!isWrite(request)) {
      service.submitQuery(this.#principal, request, leftMs, this, 0);
      return;
    }
    this.#ticket ??= service.identities.begin(this.#principal.name, keptBytesMaxOf(request), nowMs);
    if (this.#ticket === undefined) {
      this.#retry(windowsFull);
      return;
    }
    const { identity, sequence } = this.#ticket;
    const bornMs = service.identities.bornMs(identity);
    const numbered = {
      clientId: identity.clientId,
      bornMs,
      sequence,
      lowestUnanswered: identity.lowestUnanswered(sequence),
    };
    this.#isSubmitting = true;
    if (request.type === 'execute' || request.type === 'effects') {
      service.submitExecution(this.#principal, numbered, request, leftMs, this);
    } else service.submitWrite(this.#principal, numbered, request, leftMs, this);
    this.#isSubmitting = false;
  }

  #retry(failure: Failure): void {
    const { clock, closing } = this.#service;
    const delayMs = Math.min(BACKOFF_MS_MAX, BACKOFF_MS_MIN * 2 ** this.#retries);
    this.#retries += 1;
    if (closing.aborted || clock.monotonicMs() + delayMs >= this.#deadlineMs) this.#finish(failure, false);
    else clock.after(delayMs, () => this.#attempt(clock.monotonicMs()));
  }

  /** The client id has expired, or was created by a clock that ran ahead. Only a write that was never applied may change it. */
  #renew({ identity, sequence }: Ticket, failure: Failure, aheadMs: number | undefined): void {
    if (this.#isInDoubt || this.#isRepeat || this.#renewals === RENEWALS_MAX) {
      this.#finish(failure, !this.#isInDoubt);
      return;
    }
    const { identities } = this.#service;
    identities.renew(
      this.#principal.name,
      identity,
      aheadMs === undefined ? undefined : identities.bornMs(identity) - aheadMs,
    );
    identity.answered(sequence, 0);
    this.#ticket = undefined;
    this.#renewals += 1;
    this.#retry(failure);
  }

  /** @param isConclusive the failure holds for earlier attempts too */
  #finish(failure: Failure, isConclusive: boolean): void {
    if (this.#ticket === undefined) {
      this.#target.fail(0, failure);
      return;
    }
    const { identity, sequence } = this.#ticket;
    const isUnknown = !isConclusive && (this.#isInDoubt || this.#isRepeat);
    // The cluster keeps an abandoned write's reply while it has space, for a repeat by the caller.
    if (isUnknown || this.#isRepeat) identity.abandon(sequence);
    else identity.answered(sequence, 0);
    const { clientId, bornMs } = identity;
    this.#target.fail(
      0,
      isUnknown ? { code: 'OUTCOME_UNKNOWN', requestId: formatRequestId({ clientId, bornMs, sequence }) } : failure,
    );
  }
}
