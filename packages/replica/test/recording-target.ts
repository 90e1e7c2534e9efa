import type { Failure, ReplyTarget } from '@holdfast/protocol';

/** Records the outcome of each request by its number. A second outcome is an error. */
export class RecordingTarget implements ReplyTarget {
  readonly responses = new Map<number, object>();
  readonly failures = new Map<number, Failure>();

  reply(number: number, _operation: unknown, response: object): void {
    this.#once(number);
    this.responses.set(number, response);
  }

  fail(number: number, failure: Failure): void {
    this.#once(number);
    this.failures.set(number, failure);
  }

  /** `ok`, the code of the failure, or `open`. */
  outcome(number: number): string {
    return this.responses.has(number) ? 'ok' : (this.failures.get(number)?.code ?? 'open');
  }

  #once(number: number): void {
    if (this.outcome(number) !== 'open') throw new Error(`request ${number} was answered twice`);
  }
}
