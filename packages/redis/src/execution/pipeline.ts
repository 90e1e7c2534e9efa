import type { Requester, RequestService, Share } from '@holdfast/frontend';
import type { Call } from '../commands/call.ts';
import { ReplyError } from '../protocol/reply.ts';
import { Abort } from './interruptions.ts';
import { HandedBack, Overloaded } from './problems.ts';
import { type RunDispatcher, runBytes, runUnits } from './run-dispatcher.ts';
import { RunLength } from './run-length.ts';
import type { Outcome, Run, RunHistory, Unit } from './unit.ts';

export const discarded: Outcome = {
  reply: new ReplyError(
    'ERR not executed: an earlier command was late or has an unknown outcome, and nothing was written',
  ),
};

const RETRY_AFTER_MS = 50;
/**
 * If the node refuses a proxy's batch as queued too long, the retry is delayed by an extra 1 ms per this many bytes.
 * Otherwise the node would spend its time receiving the same large values again.
 */
const RESENT_BYTES_PER_MS = 128;
const RESEND_AFTER_MS_MAX = 4_000;

const skipped: Outcome = { reply: null };

/** Whether the commands have no side effects. False for scripts and PUBLISH, which can publish even if `isRead` is set. */
function onlyReadsKeys({ calls }: Unit): boolean {
  return calls.every(({ isRead, keys, command }) => isRead && keys.length > 0 && command.movableKeys === undefined);
}

interface QueuedUnit extends Unit {
  readonly requester: Requester;
  readonly sizeBytes: number;
  /** The load that admission control counts for a write (`writeCost`). 0 for a read. */
  readonly cost: number;
  /** The number of the last hold before it. */
  readonly lastHold: number;
  settle: (outcome: Outcome) => void;
}

function settled(unit: QueuedUnit): Promise<void> {
  const { settle } = unit;
  return new Promise((resolve) => {
    unit.settle = (outcome) => {
      settle(outcome);
      resolve();
    };
  });
}

function isOverloaded({ reply }: Outcome): boolean {
  return reply instanceof Overloaded;
}

/**
 * Queues one connection's units (commands or transactions), and submits them in batches called runs. Only one run is in
 * flight, so units take effect in order. Under load, a run is limited to the connection's share of the writes that the
 * node admits at once.
 */
export class Pipeline implements Share, RunHistory {
  inFlight = 0;
  isWaiting = false;
  lastRunMs: number | undefined;
  /** The number of the last hold. */
  lastHold = 0;
  readonly #dispatcher: RunDispatcher;
  readonly #service: RequestService;
  readonly #length = new RunLength();
  #queue: QueuedUnit[] = [];
  #run: Run | undefined;
  /** The number of entries at the head of `#queue` that are in flight. */
  #running = 0;
  /** The size of the queued commands that are not in flight. */
  #waitingBytes = 0;
  #waitingCost = 0;
  #lastReleased = 0;
  #isAbandoned = false;
  #isDiscarded = false;

  constructor(dispatcher: RunDispatcher, service: RequestService) {
    this.#dispatcher = dispatcher;
    this.#service = service;
  }

  get isIdle(): boolean {
    return this.#queue.length === 0 && this.#lastReleased === this.lastHold;
  }

  /** Whether the next batch is full. Further commands then stay unparsed, which takes less memory. */
  get isFull(): boolean {
    if (runUnits.isReachedBy(this.#queue.length - this.#running) || runBytes.isExceededBy(this.#waitingBytes))
      return true;
    return this.#waitingCost > 0 && this.#waitingCost >= this.#service.admission.capacityOf(this);
  }

  add(unit: QueuedUnit): void {
    this.#queue.push(unit);
    this.#countWaiting(unit, 1);
    this.#dispatcher.openUnits += 1;
  }

  /** Makes the units that are added from now on wait for a command outside the pipeline. Returns the hold's number. */
  hold(): number {
    this.lastHold += 1;
    return this.lastHold;
  }

  /** Holds are released in the order of their numbers. */
  release(hold: number): void {
    this.#lastReleased = hold;
  }

  /** Resolves when no unit from before the hold is left that has a matching call or watches keys. */
  async finished(hold: number, matches: (call: Call) => boolean): Promise<void> {
    const isAwaited = ({ lastHold, calls, watched }: QueuedUnit): boolean =>
      lastHold < hold && (Boolean(watched?.length) || calls.some(matches));
    // A read of a disconnected client is dropped ahead of earlier writes, so look again after each wait.
    for (let unit = this.#queue.findLast(isAwaited); unit !== undefined; unit = this.#queue.findLast(isAwaited))
      await settled(unit);
  }

  /** Submits the next batch of commands, unless one is in flight. */
  advance(isAlone = false): void {
    const first = this.#queue[0];
    if (first === undefined) this.#setWaiting(false);
    else if (this.#running === 0 && first.lastHold <= this.#lastReleased) this.#start(first, isAlone);
  }

  #start(first: QueuedUnit, isAlone: boolean): void {
    const { admission } = this.#service;
    const { requester } = first;
    const units = [first];
    let { sizeBytes, cost } = first;
    const capacity = this.#waitingCost === 0 ? Number.POSITIVE_INFINITY : admission.capacityOf(this);
    for (const unit of this.#queue) {
      if (unit === first) continue;
      const isFull = isAlone || runUnits.isReachedBy(units.length) || runBytes.isExceededBy(sizeBytes + unit.sizeBytes);
      if (isFull || cost >= capacity || unit.requester !== requester) break;
      if (unit.lastHold > this.#lastReleased || !this.#length.admits(units.length, unit)) break;
      units.push(unit);
      sizeBytes += unit.sizeBytes;
      cost += unit.cost;
    }
    this.#running = units.length;
    this.#waitingBytes -= sizeBytes;
    this.#waitingCost -= cost;
    this.#setWaiting(cost >= capacity);
    if (cost > 0) admission.start(this, cost);
    this.#run = { requester, units, sizeBytes, done: this.#onOutcomes, history: this };
    this.#dispatcher.submit(this.#run);
  }

  /** Retries on overload, because applications expect an overloaded Redis to be slow but refuse nothing. */
  readonly #onOutcomes = (outcomes: readonly Outcome[]): void => {
    const { clock, closing } = this.#service;
    const mustWait = outcomes.every(isOverloaded) && this.#isWanted && !closing.aborted;
    if (mustWait) clock.after(this.#backoffMs(outcomes), () => this.#dispatcher.submit(this.#run as Run));
    else this.#done(outcomes);
  };

  #backoffMs([first]: readonly Outcome[]): number {
    if (!(first?.reply instanceof HandedBack) || this.#isAbandoned) return RETRY_AFTER_MS;
    return Math.min(RETRY_AFTER_MS + (this.#run as Run).sizeBytes / RESENT_BYTES_PER_MS, RESEND_AFTER_MS_MAX);
  }

  /** A disconnected client's writes are still retried, unless they have waited too long. */
  get #isWanted(): boolean {
    const { sender } = (this.#run as Run).requester;
    const mayWrite = sender?.hasClosed === true && !sender.isLate(this.#service.clock.monotonicMs());
    return !this.#isAbandoned || (this.inFlight > 0 && mayWrite);
  }

  #setWaiting(isWaiting: boolean): void {
    if (isWaiting !== this.isWaiting) this.#service.admission.setWaiting(this, isWaiting);
  }

  #countWaiting(unit: QueuedUnit, sign: 1 | -1): void {
    this.#waitingBytes += sign * unit.sizeBytes;
    this.#waitingCost += sign * unit.cost;
  }

  #drop(units: readonly QueuedUnit[], outcome: Outcome): void {
    this.#dispatcher.openUnits -= units.length;
    for (const unit of units) this.#countWaiting(unit, -1);
    for (const { settle } of units) settle(outcome);
  }

  /** Drops a disconnected client's queued reads. Its writes stay queued. */
  skipReads(): void {
    this.#isAbandoned = true;
    const waiting = this.#queue.splice(this.#running);
    for (const unit of waiting) if (!onlyReadsKeys(unit)) this.#queue.push(unit);
    this.#drop(waiting.filter(onlyReadsKeys), skipped);
  }

  /** Fails the queued commands that are not in flight, and later those that the run in flight leaves unexecuted. */
  discard(): void {
    this.#isDiscarded = true;
    this.#isAbandoned = true;
    this.#setWaiting(false);
    this.#drop(this.#queue.splice(this.#running), discarded);
  }

  #done(outcomes: readonly Outcome[]): void {
    const last = this.#queue[outcomes.length - 1];
    // If a read was aborted in a batch with writes, its reply may have been too large for the log. Retry it alone, so
    // that it runs locally and is not logged.
    const repeatsLast = this.#running > 1 && outcomes.at(-1)?.reply instanceof Abort && last?.cost === 0;
    const count = outcomes.length - Number(repeatsLast);
    this.#account(count, outcomes[0]?.reply instanceof ReplyError);
    this.#length.record((this.#run as Run).units, count);
    let units = this.#queue;
    if (count === units.length) this.#queue = [];
    else units = units.splice(0, count);
    this.#dispatcher.openUnits -= units.length;
    this.#run = undefined;
    this.#running = 0;
    let at = 0;
    for (const outcome of outcomes) units[at++]?.settle(outcome);
    if (this.#isDiscarded) this.discard();
    else if (repeatsLast) this.advance(true);
  }

  /** Reports the batch's end to admission control. Its entries after the first `count` are counted as waiting again. */
  #account(count: number, hasFailed: boolean): void {
    let servedCost = 0;
    for (let at = 0; at < this.#running; at += 1) {
      const unit = this.#queue[at] as QueuedUnit;
      if (at >= count) this.#countWaiting(unit, 1);
      else if (!hasFailed) servedCost += unit.cost;
    }
    if (this.inFlight > 0) this.#service.admission.finish(this, this.inFlight, servedCost);
  }
}
