import type { KeyAccess, ObservedTransaction } from '../../../packages/linearizability/src/index.ts';
import { isRefusal, isUnknownOutcome, type Resp } from '../../../packages/simulation/src/redis/resp-client.ts';

export interface Step {
  readonly type: KeyAccess['type'];
  readonly key: string;
}

/** Values are transaction ids of this width, so APPEND's reply is a position. */
const idDigits = 7;
const idPattern = new RegExp(`.{1,${idDigits}}`, 'g');

function idsIn(value: string): number[] {
  return value.match(idPattern)?.map(Number) ?? [];
}

/** Turns replies into a history for `findAnomaly`. */
export class Recorder {
  readonly history: ObservedTransaction[] = [];
  readonly #nowMs: () => number;
  /** For keys with a TTL, the transaction that stands for their expiry. */
  readonly #expiries = new Map<string, number>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /**
   * Records one transaction, and resolves to whether it was acknowledged.
   * @param send writes the given value; resolves to one reply for each step, to an error, or to null if it was aborted
   */
  async record(
    connection: string,
    form: string,
    steps: readonly Step[],
    send: (value: string) => Promise<Resp>,
  ): Promise<boolean> {
    const id = this.history.length;
    const begun = this.#begin(connection, form, steps);
    const result = await send(String(id).padStart(idDigits, '0'));
    const replies: readonly Resp[] = Array.isArray(result) ? result : [result];
    const error = replies.find((reply) => reply instanceof Error);
    if (replies.includes(undefined) || (error !== undefined && isUnknownOutcome(error))) return false;
    if (error !== undefined && !isRefusal(error)) throw new Error(`${begun.description}: ${error.message}`);
    if (error !== undefined || result === null) {
      this.history[id] = { ...begun, status: 'failed' };
      return false;
    }
    const accesses = steps.map((step, i) => this.#accessOf(step, replies[i]));
    this.history[id] = { ...begun, status: 'ok', returnMs: this.#nowMs(), accesses };
    return true;
  }

  /** The key may vanish at any time, but then stays absent. It must not have been read yet. */
  allowExpiry(key: string): void {
    this.#expiries.set(key, this.history.length);
    this.#begin(key, 'expiry', [{ type: 'set', key }]);
  }

  #begin(connection: string, form: string, steps: readonly Step[]): ObservedTransaction {
    const transaction: ObservedTransaction = {
      connection,
      description: `${form} ${steps.map(({ type, key }) => `${type} ${key}`).join(', ')}`,
      callMs: this.#nowMs(),
      returnMs: Number.POSITIVE_INFINITY,
      status: 'unknown',
      accesses: steps.flatMap(({ type, key }) => (type === 'read' ? [] : [{ type, key }])),
    };
    this.history.push(transaction);
    return transaction;
  }

  #accessOf({ type, key }: Step, reply: Resp): KeyAccess {
    if (type === 'set') return { type, key };
    if (type === 'append') return { type, key, length: Number(reply) / idDigits };
    if (typeof reply === 'string') return { type, key, ids: idsIn(reply) };
    const expiry = this.#expiries.get(key);
    return { type, key, ids: expiry === undefined ? [] : [expiry] };
  }
}
