import type { Timer } from '@holdfast/base';
import { timeouts, totalWaitMs } from '@holdfast/protocol';
import type { ClientClock } from '../runtime/environment.ts';
import type { OpenRequest } from './open-request.ts';

/** Open requests are checked at this interval, and also at the earliest deadline. */
const CHECK_MS = 250;
/** If a check runs more than this late, the process was paused, and overdue requests get an extension. */
const LATE_MS_MIN = 50;

export interface DeadlinesPorts {
  readonly clock: ClientClock;
  readonly open: { readonly size: number; values(): Iterable<OpenRequest> };
  readonly onOverdue: (request: OpenRequest) => void;
  /** Called periodically while requests are open, and once after the last has ended. */
  readonly onCheck: () => void;
}

/** Times out all open requests with a single timer. */
export class Deadlines {
  defaultTimeoutMs = timeouts.requestMs;
  readonly #ports: DeadlinesPorts;
  #timer: Timer | undefined;
  #nextCheckMs = Number.POSITIVE_INFINITY;

  constructor(ports: DeadlinesPorts) {
    this.#ports = ports;
  }

  add(request: OpenRequest): void {
    request.deadlineMs = this.#ports.clock.monotonicMs() + request.timeoutMs;
    this.#checkAt(request.deadlineMs);
  }

  /** Adapts the default timeout to the node's election timeout, and extends open requests that use the default. */
  onWelcome(electionMs: number): void {
    this.defaultTimeoutMs = totalWaitMs(timeouts.requestMs, electionMs);
    for (const request of this.#ports.open.values()) {
      if (!request.hasDefaultTimeout || request.timeoutMs >= this.defaultTimeoutMs) continue;
      request.deadlineMs += this.defaultTimeoutMs - request.timeoutMs;
      request.timeoutMs = this.defaultTimeoutMs;
    }
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #checkAt(timeMs: number): void {
    if (timeMs >= this.#nextCheckMs) return;
    const { clock } = this.#ports;
    const nowMs = clock.monotonicMs();
    this.#nextCheckMs = Math.min(timeMs, nowMs + CHECK_MS);
    this.#timer?.cancel();
    this.#timer = clock.after(this.#nextCheckMs - nowMs, this.#check);
  }

  readonly #check = (): void => {
    const { clock, open, onOverdue, onCheck } = this.#ports;
    const nowMs = clock.monotonicMs();
    // A paused or starved process could not read replies, so overdue requests get one extension.
    const lateMs = nowMs - this.#nextCheckMs;
    const wasPaused = lateMs > LATE_MS_MIN;
    let nextMs = nowMs + CHECK_MS;
    for (const request of open.values()) {
      if (wasPaused && request.graceMs === 0 && request.deadlineMs <= nowMs) {
        request.graceMs = nowMs + Math.min(timeouts.client.graceMsMax, lateMs, request.timeoutMs) - request.deadlineMs;
        request.deadlineMs += request.graceMs;
      }
      if (request.deadlineMs <= nowMs) onOverdue(request);
      else nextMs = Math.min(nextMs, request.deadlineMs);
    }
    this.#nextCheckMs = Number.POSITIVE_INFINITY;
    onCheck();
    if (open.size > 0) this.#checkAt(nextMs);
  };
}
