import type { Timer } from '@holdfast/base';
import type { EffectsAnswer, Failure, Operation, ReplyTarget } from '@holdfast/protocol';

const unknown: Failure = { code: 'OUTCOME_UNKNOWN', requestId: '' };

/**
 * Merges concurrent attempts of one `execute` request. Long replies are not kept for duplicates, so only the attempt that
 * is applied first receives them, and neither may be abandoned for the other.
 */
export class HedgedExecution implements ReplyTarget {
  readonly #target: ReplyTarget;
  readonly #hedgeTimer: Timer;
  #openAttempts = 1;
  #isHedged = false;
  #mayBeApplied = false;

  constructor(target: ReplyTarget, hedgeTimer: Timer) {
    this.#target = target;
    this.#hedgeTimer = hedgeTimer;
  }

  /** False if the caller already has its outcome. */
  addAttempt(): boolean {
    if (this.#openAttempts === 0) return false;
    this.#openAttempts += 1;
    this.#isHedged = true;
    return true;
  }

  reply(number: number, operation: Operation, answer: object): void {
    const { outcome, output } = answer as EffectsAnswer;
    this.#mayBeApplied = true;
    if (this.#endAttempt(outcome === 'retry' || output !== null)) this.#target.reply(number, operation, answer);
  }

  fail(number: number, failure: Failure): void {
    this.#mayBeApplied ||= failure.code !== 'NO_QUORUM' && failure.code !== 'NOT_READY';
    if (this.#endAttempt(false)) this.#target.fail(number, this.#isHedged && this.#mayBeApplied ? unknown : failure);
  }

  /** Whether the caller is answered now. */
  #endAttempt(isConclusive: boolean): boolean {
    if (this.#openAttempts === 0) return false;
    this.#hedgeTimer.cancel();
    this.#openAttempts = isConclusive ? 0 : this.#openAttempts - 1;
    return this.#openAttempts === 0;
  }
}
