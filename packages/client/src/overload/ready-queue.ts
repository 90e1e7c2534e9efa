import {
  type Failure,
  isDeletion,
  isQuick,
  isShed,
  LoadShedder,
  notExecuted,
  RequestError,
  retryRules,
  sampleMs,
  type WireReply,
} from '@holdfast/protocol';
import type { Connection } from '../connections/connection.ts';
import type { OpenRequest } from '../requests/open-request.ts';
import { mayHappen } from '../requests/outcome.ts';
import type { ClientClock } from '../runtime/environment.ts';
import type { LatencyLimit } from './latency-limit.ts';

/**
 * A request that passes `mayBeShed` is refused if its remaining time is below
 * `min(LATENCIES_NEEDED * latest latency, TIMEOUT_SHARE_NEEDED * timeout)`.
 */
const LATENCIES_NEEDED = 3;
const TIMEOUT_SHARE_NEEDED = 0.25;
/**
 * While shedding load, writes in flight are limited to this multiple of the number completed per `sampleMs`, so that
 * they do not queue in the node.
 */
const IN_FLIGHT_PER_WAITING = 1.5;
const IN_FLIGHT_MIN = 16;
/** The congestion window grows by this much with each successful write. */
const WINDOW_GROWTH = 1 / 16;

const tooLate = notExecuted("the request waited in the client's queue until it could not complete within its timeout");
const noLeader: Failure = { code: 'NO_QUORUM', problem: 'the node knows no leader, and nothing was written' };
const shed = notExecuted('this client makes more requests than the cluster can complete');

/**
 * Requests that are ready to be sent. Under overload, writes wait here rather than in the node, because refusing an
 * unsent write leaves no doubt about its outcome. The writes in flight are limited by a congestion window if the node
 * refuses some, and by `LatencyLimit` if it is slow. Requests too close to their deadline are refused, and so are the
 * oldest ones once `LoadShedder` detects sustained overload.
 */
export class ReadyQueue {
  /** The number of writes that will join the queue when earlier writes to their sessions have ended. */
  blocked = 0;
  #requests: OpenRequest[] = [];
  readonly #clock: ClientClock;
  readonly #reject: (request: OpenRequest, error: RequestError) => void;
  readonly #shedder = new LoadShedder();
  readonly #limit: LatencyLimit | undefined;
  /** The connection that the queue sends to, while `#limit` is what holds its writes back. */
  #limitedOn: Connection | undefined;
  #latencyMs = 0;
  /** Estimates the latency of a write without queueing: the minimum since the last `#unqueuedWrite` completed. */
  #fastestWriteMs = 0;
  /**
   * A write that was sent while few others were in flight. Its latency replaces `#fastestWriteMs`. Other writes can
   * only lower that estimate, because they may have queued behind this client's earlier writes.
   */
  #unqueuedWrite: OpenRequest | undefined;
  /**
   * The congestion window: the limit for writes in flight, halved when a node reports full queues. Without it, refused
   * writes would be resent over and over, waste the node's time, and end with unknown outcomes.
   */
  #window = Number.POSITIVE_INFINITY;
  #halvedAtMs = Number.NEGATIVE_INFINITY;

  /** @param limit only for a queue of writes */
  constructor(clock: ClientClock, reject: (request: OpenRequest, error: RequestError) => void, limit?: LatencyLimit) {
    this.#limit = limit;
    this.#clock = clock;
    this.#reject = reject;
  }

  get isEmpty(): boolean {
    return this.#requests.length === 0;
  }

  push(request: OpenRequest): void {
    // Under overload, a retried write has already waited once, so it goes ahead of writes that were never sent.
    const isPushedBack = request.sequence > 0 && Number.isFinite(this.#window);
    const at = isPushedBack ? this.#requests.findIndex(({ sequence }) => sequence === 0) : -1;
    if (at < 0) this.#requests.push(request);
    else this.#requests.splice(at, 0, request);
  }

  putFirst(requests: readonly OpenRequest[]): void {
    if (requests.length > 0) this.#requests = [...requests, ...this.#requests];
  }

  dropSettled(): void {
    this.#requests = this.#requests.filter(({ settled }) => !settled);
    if (this.isEmpty && !this.#shedder.isIdle) this.#shedder.observe(this.#clock.monotonicMs(), 0, 0);
  }

  /** Records that the client refused this request because too many were pending. */
  overflowed({ timeoutMs }: OpenRequest): void {
    this.#shedder.missed(timeoutMs);
  }

  /** Records that a request has reached its deadline. */
  onOverdue(request: OpenRequest): void {
    if (request.connection !== undefined) this.#limit?.onTimeout(request, this.#clock.monotonicMs());
    else request.lastFailure ??= this.#outage;
  }

  /** What the node would have answered to a write that was held back, if the cause is an outage rather than load. */
  get #outage(): Failure | undefined {
    return this.#limitedOn?.leader === null ? noLeader : undefined;
  }

  onReply(connection: Connection, request: OpenRequest, reply: WireReply): void {
    const nowMs = connection.liveness.heardAtMs;
    const isDrained = this.isEmpty && connection.writesInFlight === 0;
    if (reply.ok) this.#window = isDrained ? Number.POSITIVE_INFINITY : this.#window + WINDOW_GROWTH;
    else if (request.isWrite && isFull(reply.failure) && request.sentAtMs > this.#halvedAtMs) {
      this.#window = Math.max(IN_FLIGHT_MIN, Math.min(this.#window, connection.writesInFlight) / 2);
      this.#halvedAtMs = nowMs;
    }
    if (!reply.ok && retryRules[reply.failure.code]?.applied !== 'no') {
      if (reply.failure.code === 'OVERLOADED') this.#limit?.onOverloaded(request, nowMs);
      else if (reply.failure.code === 'OUTCOME_UNKNOWN') this.#limit?.onTimeout(request, nowMs);
      return;
    }
    this.#limit?.onCompleted(request, nowMs, !this.isEmpty);
    this.#shedder.served(1);
    if (request.isWrite || isQuick(request.operation)) this.#latencyMs = nowMs - request.sentAtMs;
    if (!request.isWrite || !reply.ok) return;
    const isUnqueued = request === this.#unqueuedWrite;
    this.#fastestWriteMs = isUnqueued ? this.#latencyMs : Math.min(this.#fastestWriteMs, this.#latencyMs);
    if (isUnqueued) this.#unqueuedWrite = undefined;
  }

  /**
   * Sends as many requests as the limits allow.
   * @param admit whether a request may be sent now; if not, it stays queued unless it has been settled
   */
  sendTo(connection: Connection, inFlightMax: number, admit: (request: OpenRequest) => boolean): void {
    const first = this.#requests[0];
    if (first === undefined || !connection.isFree) return;
    const nowMs = this.#clock.monotonicMs();
    const batch: OpenRequest[] = [];
    const held: OpenRequest[] = [];
    const late: OpenRequest[] = [];
    let capacity = Math.min(inFlightMax - connection.inFlight, this.#capacityWhileShedding(connection));
    capacity = Math.min(capacity, this.#window - connection.writesInFlight);
    const allowed = this.#limit?.capacity(first, connection, nowMs) ?? capacity;
    const isLimited = allowed < capacity;
    capacity = Math.min(capacity, allowed);
    const isCongested = this.#limit?.isCongested(nowMs) === true;
    const ready = this.#inSendingOrder(Math.ceil(capacity), nowMs, isCongested);
    let freeBytes = connection.freeBytes;
    let at = 0;
    for (; at < ready.length && capacity > 0 && freeBytes > 0; at++) {
      const request = ready[at];
      if (request === undefined || request.settled) continue;
      if (this.#isLate(request, nowMs)) late.push(request);
      else if (isCongested && connection.writesInFlight + batch.length > 0 && this.#isAtRisk(request, nowMs)) {
        // Newer writes pass it, unless the queue must keep its order.
        if (ready === this.#requests) break;
        held.push(request);
      } else if (admit(request)) {
        batch.push(request);
        capacity--;
        freeBytes -= request.body.length;
      } else if (!request.settled) held.push(request);
    }
    if (at > 0) this.#requests = at < ready.length ? held.concat(ready.slice(at)) : held;
    if (connection.writesInFlight < IN_FLIGHT_MIN && this.#unqueuedWrite?.settled !== false)
      this.#unqueuedWrite = batch.find(({ isWrite }) => isWrite);
    if (batch.length > 0 || late.length === 0) this.#limitedOn = isLimited && capacity <= 0 ? connection : undefined;
    connection.send(batch);
    this.#limit?.onSent(batch);
    for (const { timeoutMs } of late) this.#shedder.missed(timeoutMs);
    this.#refuse(late, this.#outage ?? tooLate);
    this.#shed(nowMs);
  }

  /**
   * While the node is overloaded and the queue grows, the newest writes go first (adaptive LIFO). In FIFO order, every
   * write would wait through the whole backlog. Deletions, retries and writes past half their timeout still go before
   * the newest, so that the old writes of a short burst complete too. In a congested cluster, old writes would only time
   * out in flight, so they lose that priority.
   */
  #inSendingOrder(capacity: number, nowMs: number, isCongested: boolean): OpenRequest[] {
    const isOverloaded = Number.isFinite(this.#window) && (this.#shedder.isGrowing || this.#shedder.isShedding);
    if (!(isOverloaded || isCongested) || capacity <= 0) return this.#requests;
    const urgent: OpenRequest[] = [];
    const others: OpenRequest[] = [];
    for (const request of this.#requests) {
      // Keep FIFO order if a write names no session, such as a deletion by user: it may conflict with any other write.
      if (request.ids.length === 0) return this.#requests;
      const { sequence, operation, deadlineMs, timeoutMs } = request;
      const isOld = deadlineMs - nowMs < timeoutMs / 2;
      const isUrgent = isCongested ? mayHappen(request) || (sequence > 0 && !isOld) : sequence > 0 || isOld;
      (isUrgent || isDeletion(operation) ? urgent : others).push(request);
    }
    return urgent.concat(others.splice(Math.max(0, this.#requests.length - capacity)), others);
  }

  #capacityWhileShedding(connection: Connection): number {
    if (!this.#shedder.isShedding || this.#requests[0]?.isWrite !== true) return Number.POSITIVE_INFINITY;
    // The limit is derived from the throughput, so it must allow at least the writes of one round trip. A smaller limit
    // would reduce the throughput, which would reduce the limit further.
    const served = this.#shedder.servedPerSample * Math.max(1, this.#fastestWriteMs / sampleMs.value);
    return Math.max(IN_FLIGHT_MIN, IN_FLIGHT_PER_WAITING * served) - connection.writesInFlight;
  }

  /** Whether too little time is left to send a request. Refusing a write now avoids a timeout with an unknown outcome. */
  #isLate(request: OpenRequest, nowMs: number): boolean {
    return request.deadlineMs - nowMs < this.#neededMs(request.timeoutMs) && mayBeShed(request);
  }

  /** Whether a write should wait for a faster reply. Unlike a late write, it still has time if the congestion ends. */
  #isAtRisk(write: OpenRequest, nowMs: number): boolean {
    const neededMs = Math.max(this.#latencyMs, Math.min(LATENCIES_NEEDED * this.#latencyMs, write.timeoutMs / 2));
    return write.deadlineMs - nowMs < neededMs && !mayHappen(write) && !isDeletion(write.operation);
  }

  #neededMs(timeoutMs: number): number {
    return Math.min(LATENCIES_NEEDED * this.#latencyMs, TIMEOUT_SHARE_NEEDED * timeoutMs);
  }

  #shed(nowMs: number): void {
    const shedder = this.#shedder;
    // If the queue is empty, ignore writes blocked behind others to the same session: they do not indicate overload.
    const waiting = this.isEmpty ? 0 : this.#requests.length + this.blocked;
    const timeoutMs = this.#requests[0]?.timeoutMs ?? 0;
    // Add the latest latency, to account for the part of the backlog that waits inside the node.
    const neededMs = Math.min(timeoutMs / 2, this.#neededMs(timeoutMs) + this.#latencyMs);
    shedder.observe(nowMs, waiting, timeoutMs, neededMs);
    if (!shedder.isShedding) return;
    const [excess, kept] = shedder.split(this.#requests, (request) =>
      mayBeShed(request) && !isDeletion(request.operation) ? request.timeoutMs : undefined,
    );
    this.#requests = kept;
    this.#refuse(excess, shed);
  }

  /** The requests share one error, because creating an error is the main cost of a refusal. */
  #refuse(requests: readonly OpenRequest[], failure: Failure): void {
    if (requests.length === 0) return;
    const error = new RequestError(failure);
    for (const request of requests) if (!request.settled) this.#reject(request, error);
  }
}

function isFull(failure: Failure): boolean {
  return failure.code === 'OVERLOADED' && !isShed(failure);
}

/** Whether the request has certainly had no effect, and is waiting because of load rather than an outage. */
function mayBeShed(request: OpenRequest): boolean {
  if (request.fence !== undefined || request.fenceFor !== undefined) return false;
  return !mayHappen(request) && (request.lastFailure?.code ?? 'OVERLOADED') === 'OVERLOADED';
}
