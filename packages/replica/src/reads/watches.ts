import { type MemoryPressure, Threshold } from '@holdfast/base';
import type { ReplyTarget } from '@holdfast/protocol';
import { type EventCursor, type Failure, limits, RequestError, type RequestOf } from '@holdfast/protocol';
import type { SessionMachine } from '@holdfast/sessions';
import type { Clock, Timer } from '../time/clock.ts';

/** Limits the watchers that wait for an event. Further ones are refused. */
const watchesMax = new Threshold('replica.waitingWatchesMax', 16_384, [1, 2]);
/** How often waiting watchers are checked for timeouts. */
const CHECK_MS = 250;
/** Notifying watchers may block the event loop for this long. The rest are notified in a later turn. */
const SLICE_MS = 4;
/** Each watcher gets its own copy of an event. After this many bytes, yield so that memory limits can be enforced. */
const sliceBytes = new Threshold('replica.watchSliceBytes', 2 * 1_048_576, [1, 2_048]);
/** The approximate memory overhead of a decoded event. */
const EVENT_BYTES = 512;
const pageBounds = { events: limits.eventsPerPageMax, bytes: limits.eventPageBytesMax };

export interface WatchesPorts {
  readonly machine: () => SessionMachine;
  readonly clock: Clock;
  /** The estimated log time, which advances also while nothing is written. */
  readonly logTimeMs: () => number;
  readonly memory?: MemoryPressure;
  /** Runs at the end of this turn of the event loop, so that one response covers all entries applied in the turn. */
  readonly soon: (run: () => void) => void;
}

const stopping: Failure = { code: 'NOT_READY', problem: 'this node is stopping' };

interface Watch {
  readonly query: RequestOf<'watch'>;
  readonly target: ReplyTarget;
  readonly number: number;
  readonly untilMs: number;
  from: EventCursor;
}

/**
 * Long polls for events. Nothing is queued per watcher: each request is served from the event log, so a watcher that
 * never returns costs nothing.
 */
export class Watches {
  readonly #ports: WatchesPorts;
  readonly #waiting = new Set<Watch>();
  /** The revision up to which the waiting watchers have been notified, or are being notified. */
  #revision = 0;
  #isNotifying = false;
  #sentBytes = 0;
  /** Set once `sliceBytes` is used up: the watches to serve in the next event loop iteration. */
  #postponed: Watch[] | undefined;
  #timer: Timer | undefined;
  #stopped = false;

  constructor(ports: WatchesPorts) {
    this.#ports = ports;
  }

  /** Starts a watch. The caller must first apply everything that was committed before the request arrived. */
  submit(query: RequestOf<'watch'>, target: ReplyTarget, number: number): void {
    const { machine, clock } = this.#ports;
    const { revision } = machine();
    if (query.from === null) {
      target.reply(number, 'watch', { events: [], next: { revision: revision + 1, order: 0 } });
      return;
    }
    this.#admit({ query, target, number, untilMs: clock.monotonicMs() + query.waitMs, from: query.from });
  }

  #admit(watch: Watch): void {
    const { machine, clock } = this.#ports;
    const { target, number } = watch;
    if (this.#notify(watch)) return;
    if (this.#stopped) {
      target.fail(number, stopping);
      return;
    }
    if (watchesMax.isReachedBy(this.#waiting.size)) {
      target.fail(number, {
        code: 'OVERLOADED',
        problem: `this node has too many waiting watchers (${this.#waiting.size})`,
      });
      return;
    }
    if (this.#waiting.size === 0) this.#revision = machine().revision;
    this.#waiting.add(watch);
    this.#timer ??= clock.after(CHECK_MS, () => this.#check());
  }

  /** Call after applying entries or installing a snapshot. */
  onApplied(): void {
    const { machine, soon } = this.#ports;
    if (this.#waiting.size === 0 || this.#isNotifying || machine().revision === this.#revision) return;
    this.#isNotifying = true;
    soon(() => {
      this.#revision = machine().revision;
      this.#notifySome([...this.#waiting]);
    });
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    for (const { target, number } of this.#waiting) target.fail(number, stopping);
    this.#waiting.clear();
    for (const { target, number } of this.#postponed?.splice(0) ?? []) target.fail(number, stopping);
  }

  /** Notifies watchers for one time slice, popping them from `watches`, and schedules the rest. */
  #notifySome(watches: Watch[]): void {
    const { clock, soon } = this.#ports;
    const untilMs = clock.monotonicMs() + SLICE_MS;
    for (let watch = watches.pop(); watch !== undefined; watch = watches.pop()) {
      if (this.#waiting.has(watch) && this.#notify(watch)) this.#waiting.delete(watch);
      if (watches.length === 0 || clock.monotonicMs() < untilMs) continue;
      soon(() => this.#notifySome(watches));
      return;
    }
    this.#isNotifying = false;
    this.onApplied();
  }

  /** Sends a watcher its new events. Returns true if it got a response or was postponed. */
  #notify(watch: Watch): boolean {
    const { query, target, number } = watch;
    if (this.#postponed !== undefined && !this.#stopped && this.#postponed.length < watchesMax.value) {
      this.#postponed.push(watch);
      return true;
    }
    try {
      const page = this.#ports.machine().events(watch.from, query.filter, pageBounds, this.#ports.logTimeMs());
      watch.from = page.next;
      if (page.events.length === 0 && query.waitMs > 0) return false;
      target.reply(number, 'watch', page);
      // Charge the copied events to the memory budget here, because a connection charges only what it sends. A closed
      // connection sends nothing, but may still have hundreds of watchers that each get a copy.
      this.#spend(page.events.reduce((sum, { data }) => sum + EVENT_BYTES + (data?.length ?? 0), 0));
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      target.fail(number, error.failure);
    }
    return true;
  }

  #spend(sizeBytes: number): void {
    this.#ports.memory?.allocated(sizeBytes);
    this.#sentBytes += sizeBytes;
    if (this.#postponed !== undefined || !sliceBytes.isReachedBy(this.#sentBytes)) return;
    const postponed: Watch[] = [];
    this.#postponed = postponed;
    this.#ports.clock.after(0, () => {
      this.#postponed = undefined;
      this.#sentBytes = 0;
      for (const watch of postponed) this.#admit(watch);
    });
  }

  /** Sends an empty response to the watchers whose wait is over. They all share one timer. */
  #check(): void {
    const { clock } = this.#ports;
    this.#timer = undefined;
    const nowMs = clock.monotonicMs();
    for (const watch of this.#waiting) {
      if (watch.untilMs > nowMs) continue;
      this.#waiting.delete(watch);
      watch.target.reply(watch.number, 'watch', { events: [], next: watch.from });
    }
    if (this.#waiting.size > 0) this.#timer = clock.after(CHECK_MS, () => this.#check());
  }
}
