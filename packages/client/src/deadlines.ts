import { clearTimeout, monotonicMs, setTimeout } from '@holdfast/transport/timers';
import type { OpenRequest } from './open-request.ts';

/** How often open requests are looked at besides when the earliest deadline comes. */
const checkMs = 250;

export interface DeadlinesPorts {
  readonly open: { readonly size: number; values(): Iterable<OpenRequest> };
  readonly onOverdue: (request: OpenRequest) => void;
  /** Now and then, while requests are open. */
  readonly onCheck: (nowMs: number) => void;
}

/** Ends requests in time: one timer serves them all. */
export class Deadlines {
  readonly #ports: DeadlinesPorts;
  #timer: NodeJS.Timeout | undefined;
  #nextCheckMs = Number.POSITIVE_INFINITY;

  constructor(ports: DeadlinesPorts) {
    this.#ports = ports;
  }

  add({ deadlineMs }: OpenRequest): void {
    this.#checkAt(deadlineMs);
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  #checkAt(timeMs: number): void {
    if (timeMs >= this.#nextCheckMs) return;
    const nowMs = monotonicMs();
    this.#nextCheckMs = Math.min(timeMs, nowMs + checkMs);
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.#check, this.#nextCheckMs - nowMs);
  }

  readonly #check = (): void => {
    const { open, onOverdue, onCheck } = this.#ports;
    const nowMs = monotonicMs();
    // A process that stood still, or had no processor, could not take its answers either.
    const lateMs = nowMs - this.#nextCheckMs;
    const stoodStill = lateMs > checkMs;
    if (stoodStill) for (const request of open.values()) request.extend(lateMs);
    let nextMs = nowMs + checkMs;
    for (const request of open.values()) {
      if (request.deadlineMs <= nowMs) onOverdue(request);
      else nextMs = Math.min(nextMs, request.deadlineMs);
    }
    this.#nextCheckMs = Number.POSITIVE_INFINITY;
    if (open.size === 0) return;
    if (!stoodStill) onCheck(nowMs);
    this.#checkAt(nextMs);
  };
}
