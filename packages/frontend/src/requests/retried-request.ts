import { Threshold, type Timer } from '@holdfast/base';
import { formatRequestId } from '@holdfast/client/internal';
import {
  backoffMs,
  bornTooLateMs,
  type ClientCommand,
  type EffectsAnswer,
  type EffectsCommand,
  type ExecuteCommand,
  type Failure,
  failoverAfterMs,
  isWrite,
  keptBytesMaxOf,
  keptBytesOf,
  mayBeApplied,
  nextStep,
  type Operation,
  quickWriteBytesMax,
  type RefreshCommand,
  type ReplyTarget,
  type Request,
  type ViewQuery,
} from '@holdfast/protocol';
import type { Principal } from '../principal.ts';
import type { Ticket } from './identity-pool.ts';
import type { RequestService } from './request-service.ts';

/** What clients can send, and what only a listener in this process can. */
export type ListenerRequest = Request | ViewQuery | ExecuteCommand | EffectsCommand | RefreshCommand;

const hedgeAfterMs = new Threshold('frontend.hedgeAfterMs', failoverAfterMs, [1, 500]);
const noEffects: Partial<EffectsAnswer> = {};
/** How long a write that the leader defers is submitted anew. Redis clients wait no longer. */
const DEFERRALS_MS = 5_000;
const deferred: Failure = { code: 'OVERLOADED', problem: 'the write was deferred repeatedly, and nothing was written' };
const windowsFull: Failure = { code: 'OVERLOADED', problem: 'too many writes are in progress for this token' };
/** The caller did not choose the client id, so its expiry is this node's problem. */
const clockUnsettled: Failure = { code: 'NOT_READY', problem: "this node does not know the cluster's time yet" };

/**
 * A request that the node retries on its caller's behalf until the deadline, by the same rules as the native client. All
 * attempts of a write have one identity, so it is applied at most once.
 *
 * Attempts follow each other, except that a slow `execute` request is hedged: it is sent to a peer as well. Only the attempt
 * that is applied first receives a long output, so neither may be abandoned for the other.
 */
export class RetriedRequest implements ReplyTarget {
  inDoubt = false;
  isRepeat = false;
  readonly #service: RequestService;
  readonly #principal: Principal;
  readonly #request: ListenerRequest;
  readonly #target: ReplyTarget;
  readonly #timeoutMs: number;
  #startedAtMs = 0;
  #deadlineMs = 0;
  #ticket: Ticket | undefined;
  #openAttempts = 0;
  #hedgeTimer: Timer | undefined;
  #isSubmitting = false;
  #retries = 0;

  constructor(
    service: RequestService,
    principal: Principal,
    request: ListenerRequest,
    timeoutMs: number,
    target: ReplyTarget,
  ) {
    this.#service = service;
    this.#principal = principal;
    this.#request = request;
    this.#timeoutMs = timeoutMs;
    this.#target = target;
  }

  /**
   * @param repeated the identity of an earlier call
   * @param startedAtMs when the write was first submitted, if it has been deferred since
   */
  start(repeated?: Ticket, startedAtMs?: number): void {
    const nowMs = this.#service.clock.monotonicMs();
    this.#startedAtMs = startedAtMs ?? nowMs;
    this.#deadlineMs = nowMs + this.#timeoutMs;
    this.#ticket = repeated;
    this.isRepeat = repeated !== undefined;
    this.#attempt(nowMs);
  }

  reply(number: number, operation: Operation, answer: object): void {
    const { type } = this.#request;
    const { outcome, output } = type === 'execute' || type === 'effects' ? (answer as EffectsAnswer) : noEffects;
    const lacksOutput = outcome === 'applied' && output === null;
    this.inDoubt ||= lacksOutput;
    if (!this.#endAttempt(!lacksOutput)) return;
    this.#ticket?.identity.answered(this.#ticket.sequence, keptBytesOf(operation as ClientCommand['type'], answer));
    if (outcome === 'retry') this.#submitAnew();
    else this.#target.reply(number, operation, answer);
  }

  fail(_number: number, failure: Failure): void {
    const ticket = this.#ticket;
    this.inDoubt ||= ticket !== undefined && mayBeApplied(failure);
    if (!this.#endAttempt(false)) return;
    if (failure.code === 'OVERLOADED') ticket?.identity.refused(ticket.identity.lowestUnanswered(ticket.sequence));
    const step = nextStep(failure, ticket && this);
    if (step === 'renew') {
      this.#retireIdentity(bornTooLateMs(failure));
      this.#retry(clockUnsettled);
    } else if (step === 'retry') {
      // A starting node knows only an old time. The next attempt gets a client id that is created then.
      if (failure.code === 'NOT_READY' && this.#isSubmitting && !this.inDoubt && !this.isRepeat) this.#retireIdentity();
      this.#retry(failure);
    } else this.#finish(failure, step === 'unknown');
  }

  #attempt(nowMs: number): void {
    const service = this.#service;
    const request = this.#request;
    const leftMs = Math.max(1, this.#deadlineMs - nowMs);
    this.#openAttempts += 1;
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
      this.fail(0, windowsFull);
      return;
    }
    const { identity, sequence } = this.#ticket;
    const numbered = {
      clientId: identity.clientId,
      bornMs: service.identities.bornMs(identity),
      sequence,
      lowestUnanswered: identity.lowestUnanswered(sequence),
    };
    const isQuickExecution = request.type === 'execute' && request.input.length <= quickWriteBytesMax;
    if (isQuickExecution && leftMs > hedgeAfterMs.value && service.state.isForwarding?.() === false) {
      this.#hedgeTimer = service.clock.after(hedgeAfterMs.value, () => void this.#hedge());
    }
    this.#isSubmitting = true;
    if (request.type === 'execute' || request.type === 'effects' || request.type === 'refresh') {
      service.submitExecution(this.#principal, numbered, request, leftMs, this);
    } else service.submitWrite(this.#principal, numbered, request, leftMs, this);
    this.#isSubmitting = false;
  }

  async #hedge(): Promise<void> {
    const { clock, state } = this.#service;
    const timer = this.#hedgeTimer;
    await state.failOver?.();
    const nowMs = clock.monotonicMs();
    if (timer !== this.#hedgeTimer || state.isForwarding?.() !== true || nowMs >= this.#deadlineMs) return;
    hedgeAfterMs.hits += 1;
    this.#attempt(nowMs);
  }

  /** Whether the outcome of this attempt decides what happens next. False if it comes late, or another is still open. */
  #endAttempt(isConclusive: boolean): boolean {
    if (this.#openAttempts === 0) return false;
    this.#hedgeTimer?.cancel();
    this.#hedgeTimer = undefined;
    this.#openAttempts = isConclusive ? 0 : this.#openAttempts - 1;
    return this.#openAttempts === 0;
  }

  #retry(failure: Failure): void {
    const { clock, closing, state } = this.#service;
    const request = this.#request;
    const fallsBack = request.type === 'view' && request.hasFallback === true && state.isForwarding?.() === true;
    const delayMs = backoffMs(this.#retries++);
    if (!closing.aborted && !fallsBack && clock.monotonicMs() + delayMs < this.#deadlineMs) {
      clock.after(delayMs, () => this.#attempt(clock.monotonicMs()));
    } else this.#finish(failure, this.inDoubt || this.isRepeat);
  }

  /** The deferral is the recorded result of this identity, so the write needs another. */
  #submitAnew(): void {
    const service = this.#service;
    if (service.clock.monotonicMs() - this.#startedAtMs >= DEFERRALS_MS) this.#target.fail(0, deferred);
    else {
      const next = new RetriedRequest(service, this.#principal, this.#request, this.#timeoutMs, this.#target);
      next.start(undefined, this.#startedAtMs);
    }
  }

  /** @param aheadMs how far the client id was ahead of the cluster's time, if a refusal revealed it */
  #retireIdentity(aheadMs?: number): void {
    if (this.#ticket === undefined) return;
    const { identities } = this.#service;
    const { identity, sequence } = this.#ticket;
    const clusterTimeMs = aheadMs === undefined ? undefined : identities.bornMs(identity) - aheadMs;
    identities.retire(this.#principal.name, identity, clusterTimeMs);
    identity.answered(sequence, 0);
    this.#ticket = undefined;
  }

  #finish(failure: Failure, isUnknown: boolean): void {
    if (this.#ticket === undefined) {
      this.#target.fail(0, failure);
      return;
    }
    const { identity, sequence } = this.#ticket;
    // The cluster keeps an abandoned write's reply while it has space, for a repeat by the caller.
    if (isUnknown || this.isRepeat) identity.abandon(sequence);
    else identity.answered(sequence, 0);
    const { clientId, bornMs } = identity;
    this.#target.fail(
      0,
      isUnknown ? { code: 'OUTCOME_UNKNOWN', requestId: formatRequestId({ clientId, bornMs, sequence }) } : failure,
    );
  }
}
