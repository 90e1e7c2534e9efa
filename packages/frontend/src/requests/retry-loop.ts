import { formatRequestId } from '@holdfast/client/internal';
import {
  backoffMs,
  type ClientCommand,
  cachedBytesMaxOf,
  cachedBytesOf,
  createdInFutureMs,
  type Failure,
  isWrite,
  mayBeApplied,
  nextStep,
  type Operation,
  type ReplyTarget,
  sessionEffect,
  timeouts,
  transferMs,
  type WriteSender,
} from '@holdfast/protocol';
import { isSmallWrite } from './fair-queue.ts';
import type { Ticket } from './identity-pool.ts';
import { lateWrite } from './late-writes.ts';
import type { ListenerCall, ListenerRequest, ListenerWrite, RequestRoute } from './listener-call.ts';
import type { RequestService } from './request-service.ts';

const resumed: Failure = { code: 'NOT_READY', problem: 'the write waited while this node was paused' };
const expired: Failure = { code: 'NOT_READY', problem: 'this node was paused or busy, and the write has timed out' };
const windowsFull: Failure = { code: 'OVERLOADED', problem: 'too many writes are in progress for this token' };
/**
 * Replaces the error with which the cluster rejects a client ID's creation time. That error would mean nothing to the
 * caller, because this node created the ID.
 */
const clockUnsettled: Failure = { code: 'NOT_READY', problem: "this node does not know the cluster's time yet" };

/** A node's route: requests go to its own replica, or to a peer while the replica is unavailable. */
export function retryingRoute(service: RequestService): RequestRoute {
  return {
    send: (call, timeoutMs, repeated) =>
      call.start(service.totalWaitMs(timeouts.deferralsMs), (nowMs) =>
        new RetryLoop(service, call, nowMs + timeoutMs, repeated).start(nowMs),
      ),
  };
}

/**
 * A request that the node retries on its caller's behalf until the deadline, by the same rules as the native client.
 * One attempt is open at a time. All attempts of a write have one identity, so it is applied at most once.
 *
 * Each attempt of a write first checks that its client still waits. The replica checks again before each proposal.
 */
class RetryLoop implements ReplyTarget {
  inDoubt = false;
  /** When the last attempt began. */
  sinceMs = 0;
  readonly isRepeat: boolean;
  readonly sender: WriteSender | undefined;
  readonly #service: RequestService;
  readonly #call: ListenerCall;
  #deadlineMs: number;
  #ticket: Ticket | undefined;
  #isSubmitting = false;
  #retries = 0;
  /** Set while the write has its turn in the `FairQueue`. */
  #finishTurn: (() => void) | undefined;

  constructor(service: RequestService, call: ListenerCall, deadlineMs: number, repeated: Ticket | undefined) {
    this.isRepeat = repeated !== undefined;
    this.sender = call.senders.length > 0 ? call : undefined;
    for (const sender of call.senders) sender.isConsulted = true;
    this.#service = service;
    this.#call = call;
    this.#deadlineMs = deadlineMs;
    this.#ticket = repeated;
  }

  /** A large write first waits for its turn. That lasts for one attempt, so that an outage does not block the queue. */
  start(nowMs: number): void {
    const { queuedBytes } = this.#call;
    if (isSmallWrite(queuedBytes)) {
      this.attempt(nowMs);
      return;
    }
    const { fairQueue, clock } = this.#service;
    const start = (finish: () => void): void => {
      this.#finishTurn = finish;
      this.attempt(clock.monotonicMs());
    };
    fairQueue.addWithTimeout(queuedBytes, this.#deadlineMs - nowMs, start, (failure) => this.#finish(failure));
  }

  #endTurn(): void {
    const finish = this.#finishTurn;
    this.#finishTurn = undefined;
    finish?.();
  }

  attempt(nowMs: number): void {
    const call = this.#call;
    const { principal, request } = call;
    this.sinceMs = nowMs;
    if (request.type === 'view' || !isWrite(request))
      this.#service.submitQuery(principal, request, Math.max(1, this.#deadlineMs - nowMs), this);
    else if (call.awaitsCatchUp(nowMs))
      this.#service.pauses.afterCatchUp({
        isLate: (atMs) => call.isLate(atMs),
        resume: (mustRefuse) => this.#resume(mustRefuse),
      });
    else this.#write(request, nowMs);
  }

  reply(_number: number, operation: Operation, response: object): void {
    this.#ticket?.identity.complete(this.#ticket.sequence, cachedBytesOf(operation as ClientCommand['type'], response));
    this.#call.reply(operation, response);
    this.#endTurn();
  }

  fail(_number: number, failure: Failure): void {
    const ticket = this.#ticket;
    this.inDoubt ||= ticket !== undefined && mayBeApplied(failure);
    if (failure.code === 'OVERLOADED') ticket?.identity.refused(ticket.identity.lowestUnanswered(ticket.sequence));
    const step = nextStep(failure, ticket && this);
    if (step === 'renew') {
      this.#retireIdentity(createdInFutureMs(failure));
      this.#retry(clockUnsettled);
    } else if (step === 'retry') {
      // The node may be starting, and may have created the client ID with a stale cluster time. Retry with a new ID.
      if (failure.code === 'NOT_READY' && this.#isSubmitting && !this.inDoubt && !this.isRepeat) this.#retireIdentity();
      this.#retry(failure);
    } else this.#finish(failure, step === 'unknown');
  }

  #resume(mustRefuse: boolean): void {
    const nowMs = this.#service.clock.monotonicMs();
    const hasStarted = this.#ticket !== undefined;
    // After a process pause, writes wait while the node finds out which clients have disconnected. That wait does not
    // count against the timeout of a write that has yet to start.
    if (!hasStarted) this.#deadlineMs += nowMs - this.sinceMs;
    // Refuse only a write that has not started. Any other may have been applied, so its outcome would be unknown.
    if (mustRefuse && !hasStarted && !this.#call.isLate(nowMs)) this.#finish(resumed);
    else this.attempt(nowMs);
  }

  #write(request: ListenerWrite, nowMs: number): void {
    const service = this.#service;
    const { principal, reason } = this.#call;
    const isLate = this.#call.isLate(nowMs);
    if (isLate) service.noteLateWrite(nowMs);
    if (isLate || nowMs > this.#deadlineMs) {
      this.#finish(isLate ? lateWrite : expired);
      return;
    }
    const attemptMs = timeouts.attemptMsMax + transferMs(payloadBytes(request));
    const leftMs = Math.max(1, Math.min(this.#deadlineMs - nowMs, this.sender ? attemptMs : Number.POSITIVE_INFINITY));
    this.#ticket ??= service.identities.begin(principal.name, cachedBytesMaxOf(request), nowMs);
    if (this.#ticket === undefined) {
      this.fail(0, windowsFull);
      return;
    }
    const { identity, sequence } = this.#ticket;
    const numbered = {
      clientId: identity.clientId,
      createdMs: service.identities.createdMs(identity),
      sequence,
      lowestUnanswered: identity.lowestUnanswered(sequence),
    };
    this.#isSubmitting = true;
    service.submitWrite(principal, numbered, request, leftMs, this, reason);
    this.#isSubmitting = false;
  }

  #retry(failure: Failure): void {
    this.#endTurn();
    const { clock, closing } = this.#service;
    const delayMs = backoffMs(this.#retries++);
    if (!closing.aborted && clock.monotonicMs() + delayMs < this.#deadlineMs) {
      clock.after(delayMs, () => this.attempt(clock.monotonicMs()));
    } else this.#finish(failure);
  }

  /** @param aheadMs how far the client ID's creation time was ahead of the cluster's time, if an error revealed that */
  #retireIdentity(aheadMs?: number): void {
    if (this.#ticket === undefined) return;
    const { identities } = this.#service;
    const { identity, sequence } = this.#ticket;
    const clusterTimeMs = aheadMs === undefined ? undefined : identities.createdMs(identity) - aheadMs;
    identities.retire(this.#call.principal.name, identity, clusterTimeMs);
    identity.complete(sequence, 0);
    this.#ticket = undefined;
  }

  #finish(failure: Failure, isUnknown = this.inDoubt || this.isRepeat): void {
    this.#endTurn();
    if (this.#ticket === undefined) {
      this.#call.fail(failure);
      return;
    }
    const { identity, sequence } = this.#ticket;
    // `abandon` lets the cluster keep the write's cached reply while space allows, in case the caller repeats the
    // request.
    if (isUnknown || this.isRepeat) identity.abandon(sequence);
    else identity.complete(sequence, 0);
    const { clientId, createdMs } = identity;
    this.#call.fail(
      isUnknown ? { code: 'OUTCOME_UNKNOWN', requestId: formatRequestId({ clientId, createdMs, sequence }) } : failure,
    );
  }
}

/** The size of the values that a request carries. */
export function payloadBytes(request: ListenerRequest): number {
  switch (request.type) {
    case 'store':
      return request.data.length;
    case 'execute':
      return request.input.length;
    case 'patch':
    case 'save':
      return request.set.reduce((sum, { value }) => sum + value.length, 0);
    case 'effects':
      return request.operations.reduce((sum, effect) => sum + payloadBytes(sessionEffect(effect)), 0);
    case 'txn': {
      const guardBytes = request.guards.reduce(
        (sum, guard) => sum + (guard.type === 'field' ? guard.value.length : 0),
        0,
      );
      return [...request.thenDo, ...request.elseDo].reduce((sum, part) => sum + payloadBytes(part), guardBytes);
    }
    default:
      return 0;
  }
}
