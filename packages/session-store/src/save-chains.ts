import type { RequestOptions } from '@holdfast/client';
import type { FailureCode } from '@holdfast/protocol';
import type { Baseline } from './baseline.ts';
import { failureOf } from './errors.ts';
import type { Turn } from './open-turns.ts';

export interface SendOptions extends RequestOptions {
  readonly timeoutMs: number;
}

/** Sends a save or touch. Resolves to the baseline that it leaves; undefined when the session had ended. */
export type Send = (options: SendOptions) => Promise<Baseline | undefined>;

/**
 * What to send, given what the store has of the session; undefined for nothing. With `isEnded` the session, which the
 * store was never known to have, was destroyed after the call: nothing may be sent.
 */
export type Prepare = (baseline: Baseline | undefined, isEnded: boolean) => Send | undefined;

/** With these the cluster refused a save: it was not applied, neither then nor now. */
const refusals: readonly FailureCode[] = ['CONFLICT', 'USER_LIMIT', 'NOT_FOUND', 'TOO_LARGE', 'VALIDATION'];

/**
 * Serializes the saves and touches of one session object, so that each builds on the previous baseline. A failed or
 * dropped save leaves the baseline unchanged. A save with an unknown outcome is retried before the next one.
 */
export class SaveChain {
  readonly sessionId: string;
  #baseline: Baseline | undefined;
  #inDoubt: { readonly send: Send; readonly requestId: string } | undefined;
  #isEnded = false;
  /** Settles with the last turn; undefined once that is over. */
  #last: Promise<void> | undefined;

  /** @param baseline of the read; undefined for a new session */
  constructor(sessionId: string, baseline?: Baseline) {
    this.sessionId = sessionId;
    this.#baseline = baseline;
  }

  /**
   * Sends the request built by `prepare` after earlier requests finish, or immediately if there are none.
   * @returns the next baseline, or undefined if the session had ended
   */
  run(turn: Turn, prepare: Prepare): Promise<Baseline | undefined> {
    const step = () => this.#step(turn, prepare);
    const result = this.#last === undefined ? step() : this.#last.then(step);
    const over = () => {
      if (this.#last === last) this.#last = undefined;
    };
    const last = result.then(over, over);
    this.#last = last;
    return result;
  }

  async #step(turn: Turn, prepare: Prepare): Promise<Baseline | undefined> {
    // With a baseline the cluster tells that the session ended. Without, it would be made anew.
    if (this.#baseline === undefined && turn.deletion !== undefined && (await turn.deletion)) {
      this.#isEnded = true;
      this.#inDoubt = undefined;
    }
    if (this.#inDoubt !== undefined) await this.#repeat(this.#inDoubt, turn);
    const send = prepare(this.#baseline, this.#isEnded);
    return send === undefined ? this.#baseline : this.#send(send, { timeoutMs: timeLeft(turn) });
  }

  /** Finds out whether a save was applied: sent again as what it was, it is applied once. */
  async #repeat({ send, requestId }: { readonly send: Send; readonly requestId: string }, turn: Turn): Promise<void> {
    try {
      await this.#send(send, { timeoutMs: timeLeft(turn), requestId });
    } catch (error) {
      const code = failureOf(error)?.code;
      // Nobody can tell any more: what is sent anew has an outcome.
      if (code === 'CLIENT_EXPIRED') await this.#send(send, { timeoutMs: timeLeft(turn) });
      else if (code !== undefined && refusals.includes(code)) this.#inDoubt = undefined;
      else throw error;
    }
  }

  async #send(send: Send, options: SendOptions): Promise<Baseline | undefined> {
    try {
      const left = await send(options);
      this.#inDoubt = undefined;
      this.#baseline = left ?? this.#baseline;
      return left;
    } catch (error) {
      const failure = failureOf(error);
      if (failure?.code === 'OUTCOME_UNKNOWN') this.#inDoubt = { send, requestId: failure.requestId };
      throw error;
    }
  }
}

/** What those before it took is gone from the time of a turn. */
function timeLeft({ untilMs }: Turn): number {
  return Math.max(1, untilMs - performance.now());
}

/** Tracks one save chain per session object. Each request has its own object, even for the same session. */
export class SaveChains {
  readonly #chains = new WeakMap<object, SaveChain>();

  /** @param baseline the initial baseline, used if the object has no chain yet */
  of(session: object, sessionId: string, baseline?: Baseline): SaveChain {
    const known = this.#chains.get(session);
    if (known?.sessionId === sessionId) return known;
    const chain = new SaveChain(sessionId, baseline?.id === sessionId ? baseline : undefined);
    this.#chains.set(session, chain);
    return chain;
  }

  /** Starts a chain for a session object that was just read. */
  begin(session: object, baseline: Baseline): void {
    this.#chains.set(session, new SaveChain(baseline.id, baseline));
  }

  /** Transfers a chain to the object that replaces `from`. */
  pass(from: object, to: object): void {
    const chain = this.#chains.get(from);
    if (chain !== undefined) this.#chains.set(to, chain);
  }
}
