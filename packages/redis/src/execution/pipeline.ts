import { type Requester, type RequestService, type Share, writeCost } from '@holdfast/frontend';
import { ReplyError } from '../protocol/reply.ts';
import { Backlog } from './backlog.ts';
import { type Dispatcher, runBytes, runUnits } from './dispatcher.ts';
import { Abort } from './interruptions.ts';
import type { RunHistory } from './slow-runs.ts';
import { isRead, type Outcome, type Unit } from './unit.ts';

const discarded: Outcome = {
  reply: new ReplyError('LOADING not executed: the outcome of an earlier command is unknown'),
};

/** Before one run, so that a connection makes progress even if commands arrive faster than they can be refused. */
const REFUSALS_MAX = 1_024;

const skipped: Outcome = { reply: null };

/** Excludes scripts and PUBLISH, which can count as reads and still send messages. */
function onlyReadsKeys({ calls }: Unit): boolean {
  return calls.every(({ isRead, keys, command }) => isRead && keys.length > 0 && command.movableKeys === undefined);
}

interface QueuedUnit extends Unit {
  readonly requester: Requester;
  readonly sizeBytes: number;
  readonly receivedAtMs: number;
  readonly settle: (outcome: Outcome) => void;
}

function costOf(unit: QueuedUnit): number {
  return isRead(unit) ? 0 : writeCost(unit.sizeBytes);
}

/**
 * The units of one connection. Only one run of them is in flight, so they take effect in the order sent. Under load, the
 * connection's share of the node's window limits the length of a run.
 */
export class Pipeline implements Share, RunHistory {
  inFlight = 0;
  isWaiting = false;
  lastRunMs: number | undefined;
  readonly #dispatcher: Dispatcher;
  readonly #service: RequestService;
  readonly #input: { readonly waitingBytes: number };
  readonly #backlog: Backlog;
  #queue: QueuedUnit[] = [];
  /** The length of the run in flight. */
  #running = 0;
  /** Of the units behind that run. */
  #waitingBytes = 0;
  #waitingCost = 0;
  /** Between two runs of an overloaded connection, only this many of the newest unparsed bytes are executed. */
  #keptBytes = Number.POSITIVE_INFINITY;
  #refusals = 0;

  /** @param input has the connection's commands that are not parsed yet */
  constructor(dispatcher: Dispatcher, service: RequestService, input: { readonly waitingBytes: number }) {
    this.#dispatcher = dispatcher;
    this.#service = service;
    this.#input = input;
    this.#backlog = new Backlog(dispatcher.overloaded);
  }

  get isIdle(): boolean {
    return this.#queue.length === 0;
  }

  /** It needs no more units until its run ends. Further commands stay unparsed, which makes them cheap to keep and to refuse. */
  get isFull(): boolean {
    if (this.#running > 0 && this.#backlog.isRefusing) return true;
    if (runUnits.isReachedBy(this.#queue.length - this.#running) || runBytes.isExceededBy(this.#waitingBytes))
      return true;
    return this.#waitingCost > 0 && this.#waitingCost >= this.#service.admission.roomOf(this);
  }

  /** Decides whether the command that was parsed last is refused, because so many newer ones wait. */
  sheds(): boolean {
    return this.#input.waitingBytes > this.#keptBytes && this.#refusals++ < REFUSALS_MAX;
  }

  add(unit: QueuedUnit): void {
    this.#queue.push(unit);
    this.#countWaiting(unit, 1);
    this.#dispatcher.openUnits += 1;
  }

  /** Starts the next run, unless one is in flight. */
  advance(isAlone = false): void {
    const first = this.#queue[0];
    if (first === undefined) {
      // With input left, it only pauses for a command that runs alone.
      if (this.#input.waitingBytes > 0) this.#service.admission.setWaiting(this, false);
      else {
        this.#observe();
        this.#rest();
      }
      return;
    }
    if (this.#running === 0) this.#start(first, isAlone);
    // A run that takes all that shedding has left does not end the overload.
    if (!this.#backlog.isShedding && !this.isIdle) this.#observe();
  }

  #start(first: QueuedUnit, isAlone: boolean): void {
    const { admission } = this.#service;
    const { requester } = first;
    const units = [first];
    let { sizeBytes } = first;
    let cost = costOf(first);
    const room = admission.roomOf(this);
    for (const unit of this.#queue) {
      if (unit === first) continue;
      const isFull = isAlone || runUnits.isReachedBy(units.length) || runBytes.isExceededBy(sizeBytes + unit.sizeBytes);
      if (isFull || cost >= room || unit.requester !== requester) break;
      units.push(unit);
      sizeBytes += unit.sizeBytes;
      cost += costOf(unit);
    }
    if (requester.sender !== undefined) requester.sender.receivedAtMs = first.receivedAtMs;
    this.#running = units.length;
    this.#keptBytes = Number.POSITIVE_INFINITY;
    this.#refusals = 0;
    this.#waitingBytes -= sizeBytes;
    this.#waitingCost -= cost;
    admission.setWaiting(this, cost >= room);
    admission.start(this, cost);
    this.#dispatcher.submit({ requester, units, sizeBytes, done: this.#done, history: this });
  }

  /** It no longer competes with other connections. */
  #rest(): void {
    this.#service.admission.setWaiting(this, false);
    this.#backlog.leave();
    this.#keptBytes = Number.POSITIVE_INFINITY;
  }

  /** Returns how many bytes may wait. */
  #observe(): number {
    const unparsedBytes = this.#input.waitingBytes;
    const waitingBytes = this.#waitingBytes + unparsedBytes;
    if (waitingBytes === 0 && this.#backlog.isIdle) return Number.POSITIVE_INFINITY;
    return this.#backlog.observe(this.#service.clock.monotonicMs(), waitingBytes, unparsedBytes);
  }

  #countWaiting(unit: QueuedUnit, sign: 1 | -1): void {
    this.#waitingBytes += sign * unit.sizeBytes;
    this.#waitingCost += sign * costOf(unit);
  }

  /** Settles units that were taken from behind the run in flight. */
  #drop(units: readonly QueuedUnit[], outcome: Outcome): void {
    this.#dispatcher.openUnits -= units.length;
    for (const unit of units) this.#countWaiting(unit, -1);
    for (const { settle } of units) settle(outcome);
  }

  /** For a client that has gone: its writes still take effect, but nobody would see the results of its reads. */
  skipReads(): void {
    const waiting = this.#queue.splice(this.#running);
    for (const unit of waiting) if (!onlyReadsKeys(unit)) this.#queue.push(unit);
    this.#drop(waiting.filter(onlyReadsKeys), skipped);
  }

  /** Refuses the units that are not in flight. */
  discard(): void {
    this.#rest();
    this.#drop(this.#queue.splice(this.#running), discarded);
  }

  readonly #done = (outcomes: readonly Outcome[]): void => {
    const last = this.#queue[outcomes.length - 1];
    // A read that went to the leader with writes may have exceeded the limits of the log. Alone, it runs locally.
    const repeatsLast =
      this.#running > 1 && outcomes.at(-1)?.reply instanceof Abort && last !== undefined && isRead(last);
    const count = outcomes.length - Number(repeatsLast);
    this.#account(count, outcomes[0]?.reply instanceof ReplyError);
    let units = this.#queue;
    if (count === units.length) this.#queue = [];
    else units = units.splice(0, count);
    this.#dispatcher.openUnits -= units.length;
    this.#running = 0;
    if (this.#backlog.isShedding) this.#keptBytes = this.#observe();
    let at = 0;
    for (const outcome of outcomes) units[at++]?.settle(outcome);
    if (repeatsLast) this.advance(true);
  };

  /** The run in flight has ended after its first `count` units. The others wait again. */
  #account(count: number, hasFailed: boolean): void {
    let servedCost = 0;
    for (let at = 0; at < this.#running; at += 1) {
      const unit = this.#queue[at] as QueuedUnit;
      if (at >= count) this.#countWaiting(unit, 1);
      else if (!hasFailed) {
        this.#backlog.served(unit.sizeBytes);
        servedCost += costOf(unit);
      }
    }
    this.#service.admission.finish(this, this.inFlight, servedCost);
  }
}
