/**
 * A proxy relays the writes of applications that may give up and log a user out elsewhere. The proxy cannot cancel a write
 * while it is paused or cut off, so each attempt carries a deadline, after which the node refuses it on arrival.
 */
import type { Timer } from '@holdfast/base';
import { QUICK_WRITE_BYTES_MAX, transferMs } from '@holdfast/protocol';
import type { ClientClock } from './environment.ts';
import type { OpenRequest } from './open-request.ts';

const RECHECK_MS = 20;

export class ArrivalDeadlines {
  readonly #clock: ClientClock;
  readonly #recheck: () => void;
  #timer: Timer | undefined;

  /** @param recheck offers the writes that were held back to `admit` again */
  constructor(clock: ClientClock, recheck: () => void) {
    this.#clock = clock;
    this.#recheck = recheck;
  }

  /** Sets the deadline of a write's next attempt. False if the write must wait, because its sender may have given up. */
  admit(write: OpenRequest): boolean {
    if (write.sender === undefined) return true;
    const deadline = write.sender.arrivalDeadline(this.#clock.monotonicMs(), write.lateAttemptMs);
    if (typeof deadline === 'number') {
      write.arriveByMs = deadline;
      return true;
    }
    this.#timer ??= this.#clock.after(RECHECK_MS, () => {
      this.#timer = undefined;
      this.#recheck();
    });
    return false;
  }

  stop(): void {
    this.#timer?.cancel();
  }
}

/**
 * The time that a write gets beyond its deadline. A large write is costly to resend, so it may wait behind other data.
 * @param inFlightBytes the size of the connection's unanswered requests, including this one
 */
export function arrivalGraceMs({ body }: OpenRequest, inFlightBytes: number): number {
  return body.length > QUICK_WRITE_BYTES_MAX ? transferMs(inFlightBytes) : 0;
}
