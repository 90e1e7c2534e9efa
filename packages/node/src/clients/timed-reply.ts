import type { RequestMeter } from '@holdfast/monitoring';
import { type Failure, type Operation, operationCodes, type Request } from '@holdfast/protocol';
import type { Clock, ReplyTarget } from '@holdfast/replica';

/** Passes the reply to a request of this process on, and counts it among those of clients: it was made for one. */
export class TimedReply implements ReplyTarget {
  readonly #target: ReplyTarget;
  readonly #operationCode: number;
  readonly #clock: Clock;
  readonly #requests: RequestMeter;
  readonly #askedAtMs: number;

  constructor(target: ReplyTarget, { type }: Request, clock: Clock, requests: RequestMeter) {
    this.#target = target;
    this.#operationCode = operationCodes[type];
    this.#clock = clock;
    this.#requests = requests;
    this.#askedAtMs = clock.monotonicMs();
  }

  reply(number: number, operation: Operation, answer: object): void {
    this.#requests.served(this.#operationCode, this.#clock.monotonicMs() - this.#askedAtMs);
    this.#target.reply(number, operation, answer);
  }

  fail(number: number, failure: Failure): void {
    this.#requests.failed(this.#operationCode, failure.code, this.#clock.monotonicMs() - this.#askedAtMs);
    this.#target.fail(number, failure);
  }
}
