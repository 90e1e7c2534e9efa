import type { Requester } from '@holdfast/frontend';
import { ReplyError } from '../protocol/reply.ts';
import { type Dispatcher, runBytes, runUnits } from './dispatcher.ts';
import { Abort } from './interruptions.ts';
import { isRead, type Outcome, type Unit } from './unit.ts';

const discarded: Outcome = {
  reply: new ReplyError('LOADING not executed: the outcome of an earlier command is unknown'),
};

const skipped: Outcome = { reply: null };

/** Excludes scripts and PUBLISH, which can count as reads and still send messages. */
function onlyReadsKeys({ calls }: Unit): boolean {
  return calls.every(({ isRead, keys, command }) => isRead && keys.length > 0 && command.movableKeys === undefined);
}

interface QueuedUnit extends Unit {
  readonly requester: Requester;
  readonly sizeBytes: number;
  readonly settle: (outcome: Outcome) => void;
}

/** The units of one connection. Only one run of them is in flight, so they take effect in the order sent. */
export class Pipeline {
  readonly #dispatcher: Dispatcher;
  #queue: QueuedUnit[] = [];
  /** The length of the run in flight. */
  #running = 0;

  constructor(dispatcher: Dispatcher) {
    this.#dispatcher = dispatcher;
  }

  get isIdle(): boolean {
    return this.#queue.length === 0;
  }

  add(unit: QueuedUnit): void {
    this.#queue.push(unit);
    this.#dispatcher.openUnits += 1;
  }

  /** Starts the next run, unless one is in flight. */
  advance(isAlone = false): void {
    const first = this.#queue[0];
    if (this.#running > 0 || first === undefined) return;
    const { requester } = first;
    const units = [first];
    let { sizeBytes } = first;
    for (const unit of this.#queue) {
      if (unit === first) continue;
      const isFull = isAlone || runUnits.isReachedBy(units.length) || runBytes.isExceededBy(sizeBytes + unit.sizeBytes);
      if (isFull || unit.requester !== requester) break;
      units.push(unit);
      sizeBytes += unit.sizeBytes;
    }
    this.#running = units.length;
    this.#dispatcher.submit({ requester, units, sizeBytes, done: this.#done });
  }

  /** For a client that has gone: its writes still take effect, but nobody would see the results of its reads. */
  skipReads(): void {
    const waiting = this.#queue.splice(this.#running);
    for (const unit of waiting) if (!onlyReadsKeys(unit)) this.#queue.push(unit);
    for (const { settle } of waiting.filter(onlyReadsKeys)) {
      this.#dispatcher.openUnits -= 1;
      settle(skipped);
    }
  }

  /** Refuses the units that are not in flight. */
  discard(): void {
    const units = this.#queue.splice(this.#running);
    this.#dispatcher.openUnits -= units.length;
    for (const { settle } of units) settle(discarded);
  }

  readonly #done = (outcomes: readonly Outcome[]): void => {
    const last = this.#queue[outcomes.length - 1];
    // A read that went to the leader with writes may have exceeded the limits of the log. Alone, it runs locally.
    const repeatsLast =
      this.#running > 1 && outcomes.at(-1)?.reply instanceof Abort && last !== undefined && isRead(last);
    const count = outcomes.length - Number(repeatsLast);
    let units = this.#queue;
    if (count === units.length) this.#queue = [];
    else units = units.splice(0, count);
    this.#dispatcher.openUnits -= units.length;
    this.#running = 0;
    let at = 0;
    for (const outcome of outcomes) units[at++]?.settle(outcome);
    if (repeatsLast) this.advance(true);
  };
}
