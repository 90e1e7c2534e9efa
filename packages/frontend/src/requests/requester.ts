import type { DeleteMatchingOptions, RequestOptions } from '@holdfast/client';
import { Operations, type ResponseDecoder } from '@holdfast/client/internal';
import {
  type AccessLevel,
  type Answers,
  type ClientCommand,
  checkReason,
  type DeletionReportQuery,
  encodeResponse,
  idsOf,
  invalid,
  isQuick,
  isWrite,
  type ListFilter,
  type Operation,
  type ReplyTarget,
  type Request,
  RequestError,
  responseTo,
  timeouts,
  transferMs,
} from '@holdfast/protocol';
import { hasAccess, mayUseKey, missingAccess, outsideScope } from '../authorization/rights.ts';
import type { Principal } from '../principal.ts';
import { chargedBytes } from './fair-queue.ts';
import type { Sender } from './late-writes.ts';
import { ListenerCall, type ListenerRequest } from './listener-call.ts';
import type { RequestService } from './request-service.ts';
import { payloadBytes } from './retry-loop.ts';

/**
 * The request service, bound to one principal. It has the methods of a client, but no connection, so a listener
 * can create one for each request. Concurrent requests are not ordered.
 */
export class Requester extends Operations {
  readonly service: RequestService;
  readonly principal: Principal;
  /** Tracks whether the client still waits. Set only for this process's Redis and HTTP clients. */
  readonly sender: Sender | undefined;
  /** The size of this caller's last read, from which the node predicts the size of the next. */
  readonly history: { readBytes: number | undefined } = { readBytes: undefined };
  readonly #timeoutMs: number | undefined;

  /** @param timeoutMs the default for each request */
  constructor(service: RequestService, principal: Principal, timeoutMs?: number, sender?: Sender) {
    super(service.closing, service.clock);
    this.service = service;
    this.principal = principal;
    this.sender = sender;
    this.#timeoutMs = timeoutMs;
  }

  protected get defaultTimeoutMs(): number {
    return this.#timeoutMs ?? this.service.totalWaitMs(timeouts.requestMs);
  }

  /** Whether the client has given up, so that no more of its writes may be proposed. */
  isLate(nowMs = this.service.clock.monotonicMs()): boolean {
    return this.sender?.isLate(nowMs) === true;
  }

  /**
   * Authorizes an action directly, without submitting a request.
   * @param keys `all` refuses a principal that is restricted to part of the keyspace
   * @throws {RequestError} FORBIDDEN
   */
  require(access: AccessLevel, action: string, keys: 'all' | 'none' = 'none'): void {
    const { service, principal } = this;
    if (!hasAccess(principal, access)) throw service.refuse(principal, missingAccess(principal, action, access));
    if (keys === 'all' && principal.scope !== undefined)
      throw service.refuse(principal, outsideScope(principal, action, 'keys'));
  }

  override async deleteMatching(filter: ListFilter, options?: DeleteMatchingOptions): Promise<number> {
    // `?.` leaves a missing filter for the base class to refuse.
    const isMassDeletion = filter?.user === undefined && hasAccess(this.principal, 'write');
    if (isMassDeletion) this.service.audit.deletionByFilter(this.principal);
    return super.deleteMatching(filter, options);
  }

  protected async reportDeletion(report: DeletionReportQuery): Promise<void> {
    const { service, principal } = this;
    if (hasAccess(principal, 'write')) service.audit.report(principal, report, service.state.wallOffsetMs());
  }

  /**
   * Sends a request without copying its response, whose bytes are valid only in this event loop iteration.
   * @param others further clients whose commands the request carries. A write is dropped if any of them has given up.
   */
  send(request: ListenerRequest, target: ReplyTarget, others?: readonly Requester[]): void {
    const timeoutMs = this.defaultTimeoutMs + transferMs(payloadBytes(request));
    this.service.route.send(new ListenerCall(this.service.clock, this, request, target, others), timeoutMs);
  }

  request<Result>(request: ListenerRequest, others?: readonly Requester[]): Promise<Result> {
    return responseTo((target) => this.send(request, target, others));
  }

  protected submit(
    request: Request,
    options: RequestOptions,
    read: ResponseDecoder,
    absentAsUndefined: boolean,
  ): Promise<unknown> {
    const { service, principal } = this;
    const {
      timeoutMs = this.defaultTimeoutMs + transferMs(payloadBytes(request)),
      requestId,
      signal,
      reason,
    } = options;
    const response = new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      if (reason !== undefined) checkReason(reason);
      if (requestId !== undefined && !isWrite(request)) {
        throw invalid(`${request.type} is read-only and does not accept a request id`, 'omit the request id');
      }
      const repeated = requestId === undefined ? undefined : service.identities.resume(principal.name, requestId);
      const call = new ListenerCall(service.clock, this, request, {
        reply(_number, operation, value) {
          try {
            // Encoding copies the response out of the replica's memory.
            resolve(read(request.type, encodeResponse(operation, value as Answers[Operation])));
          } catch (error) {
            reject(error);
          }
        },
        fail(_number, failure) {
          if (absentAsUndefined && failure.code === 'NOT_FOUND') resolve(undefined);
          else reject(new RequestError(failure));
        },
      });
      call.reason = reason;
      if (isWrite(request)) call.queuedBytes = this.#queuedBytes(request);
      service.route.send(call, timeoutMs, repeated);
    });
    return isQuick(request.type) ? response : this.#within(response, timeoutMs, signal);
  }

  /** 0 for a forbidden write, whose wait would reveal the size of a session that its caller may not see. */
  #queuedBytes(write: ClientCommand): number {
    const { service, principal } = this;
    const isAllowed = hasAccess(principal, 'write') && idsOf(write).every((id) => mayUseKey(principal, id));
    return isAllowed ? chargedBytes(payloadBytes(write), service.rewrittenBytes(write)) : 0;
  }

  /** Adds a timeout and an abort signal. The replica times out writes and lookups itself, but not scans or watches. */
  #within(response: Promise<unknown>, timeoutMs: number, signal: AbortSignal | undefined): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const release = (): void => {
        timer.cancel();
        signal?.removeEventListener('abort', onAbort);
      };
      const giveUp = (reason: unknown): void => {
        release();
        reject(reason);
      };
      const onAbort = (): void => giveUp(signal?.reason);
      const timer = this.service.clock.after(timeoutMs + timeouts.replyMarginMs, () =>
        giveUp(new RequestError({ code: 'TIMEOUT', timeoutMs })),
      );
      signal?.addEventListener('abort', onAbort);
      response.then(resolve, reject).finally(release);
    });
  }
}
