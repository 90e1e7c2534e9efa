import { type Failure, StallNoticeNeeded, type ViewQuery } from '@holdfast/protocol';
import type { SessionMachine } from '@holdfast/sessions';
import type { ReadCounter } from '../maintenance/read-counter.ts';
import type { Clock, Timer } from '../time/clock.ts';
import type { FoundExpired } from './expiry-waits.ts';
import type { LeaseReads } from './lease-reads.ts';
import { MachineView, ValueTooLargeNow } from './machine-view.ts';
import { asFailure } from './read-failures.ts';
import type { ReadPacer } from './read-pacer.ts';
import type { WaitingRead } from './read-rounds.ts';

/** View queries can run scripts. After this long they yield to the event loop, so that heartbeats are sent. */
const SLICE_MS = 20;
/** For throttling, a query is assumed to read this much, unless its `history` has the previous query's size. */
const ASSUMED_BYTES = 65_536;

interface ViewReadsPorts {
  readonly clock: Clock;
  readonly machine: () => SessionMachine;
  readonly accesses: ReadCounter;
  readonly pacer: ReadPacer;
  readonly leases: Pick<LeaseReads, 'isCurrent' | 'count' | 'askLeader'>;
  readonly notReady: () => Failure | undefined;
  /** Warns clients and followers that this node is about to block. Resolves after the notices have been sent. */
  readonly announceStall: (durationMs: number) => Promise<void>;
}

/** Callbacks that take over a read whose response must wait. */
export interface ViewWaits {
  /** The query found expired sessions that are still stored. Returns false if the response need not wait. */
  readonly forExpiry?: (read: WaitingRead, found: FoundExpired) => boolean;
  /** The query was a session's first read. Until the read count is replicated, a quota may evict the session as unused. */
  readonly forCounts?: (read: WaitingRead, nowMs: number) => void;
}

/**
 * Serves view queries: functions that read any number of keys atomically. Postponing them is safe, because any state at
 * or after the read index is linearizable.
 */
export class ViewReads {
  readonly #ports: ViewReadsPorts;
  #postponed: (() => void)[] = [];
  readonly #postponedFirst: (() => void)[] = [];
  /** The time spent since the last `#resume`, excluding single-key queries. */
  #spentMs = 0;
  #resuming: Timer | undefined;
  #longReads = Promise.resolve();

  constructor(ports: ViewReadsPorts) {
    this.#ports = ports;
  }

  serve(read: WaitingRead, query: ViewQuery, nowMs: number, waits: ViewWaits = {}): void {
    if (query.ids?.length === 1 && !this.#ports.pacer.isBehind) this.#run(read, query, nowMs, waits);
    else this.#pace(read, query, nowMs, waits);
  }

  #pace(read: WaitingRead, query: ViewQuery, nowMs: number, waits: ViewWaits): void {
    const { clock, machine, pacer } = this.#ports;
    const again = (): void => this.serve(read, query, nowMs, waits);
    const id = query.ids?.length === 1 ? query.ids[0] : undefined;
    // A single-key query is throttled by the actual size of its value, and needs no estimate.
    if (id !== undefined) {
      pacer.lookUp(read, id, () => this.#run(read, query, nowMs, waits), again);
      return;
    }
    const expectedBytes = query.history?.readBytes ?? ASSUMED_BYTES;
    if (query.hasPriority !== true && pacer.mustWait(expectedBytes)) {
      pacer.postpone(read, expectedBytes, again);
      return;
    }
    if (this.#spentMs >= SLICE_MS) {
      (query.hasPriority === true ? this.#postponedFirst : this.#postponed).push(again);
      return;
    }
    const startedMs = clock.monotonicMs();
    if (query.ids !== undefined) machine().prefetch(query.ids, false);
    this.#run(read, query, nowMs, waits);
    this.#spentMs += clock.monotonicMs() - startedMs;
    if (this.#spentMs >= SLICE_MS) this.#resuming ??= clock.after(0, this.#resume);
  }

  #run(read: WaitingRead, query: ViewQuery, nowMs: number, waits: ViewWaits, isStallAnnounced = false): void {
    const { machine, accesses, pacer, notReady } = this.#ports;
    const view = new MachineView(machine(), accesses, Math.max(nowMs, machine().logTimeMs));
    view.isCounted = read.isCounted === true;
    view.pacer = pacer;
    view.isStallAnnounced = isStallAnnounced;
    if (read.leaseTerm !== undefined) view.tentative = { ids: [], counts: [], mayHaveExpired: false };
    let failure = notReady();
    let response = {};
    try {
      if (failure === undefined) response = query.read(view);
    } catch (error) {
      if (error instanceof ValueTooLargeNow) {
        pacer.postpone(read, error.sizeBytes, () => this.serve(read, query, nowMs, waits), query.ids?.[0]);
        return;
      }
      if (error instanceof StallNoticeNeeded) {
        this.#afterNotice(error.durationMs, () => this.#run(read, query, nowMs, waits, true));
        return;
      }
      failure = asFailure(error);
    }
    pacer.spend(view.readBytes);
    if (query.history !== undefined) query.history.readBytes = view.readBytes;
    if (!this.#keep(read, view)) this.#ports.leases.askLeader(read);
    else if (failure !== undefined) read.target.fail(read.number, failure);
    else if (view.hasFirstRead && !view.isCounted && waits.forCounts !== undefined) waits.forCounts(read, nowMs);
    else if (view.expired === undefined || !waits.forExpiry?.(read, { ...view.expired, nowMs: view.nowMs }))
      read.target.reply(read.number, 'get', response);
  }

  /**
   * Whether the result of a query stands. Under a lease, it must have read only current keys, which may be others than
   * its commands name, as with `SORT_RO`. A query that reads no key is a barrier, after which its caller reads any.
   */
  #keep({ leaseTerm = 0, isCounted }: WaitingRead, { tentative }: MachineView): boolean {
    if (tentative === undefined) return true;
    const { leases } = this.#ports;
    if (tentative.ids.length === 0) return false;
    if (tentative.mayHaveExpired) return false;
    if (!tentative.ids.every((id) => leases.isCurrent(id, leaseTerm))) return false;
    for (const count of tentative.counts) count();
    if (isCounted !== true) leases.count();
    return true;
  }

  /** Runs long reads one at a time, each after its own warning to clients and followers that this node will block. */
  #afterNotice(durationMs: number, run: () => void): void {
    this.#longReads = this.#longReads.then(() => this.#ports.announceStall(durationMs)).then(run);
  }

  readonly #resume = (): void => {
    this.#resuming = undefined;
    this.#spentMs = 0;
    for (const serve of this.#postponedFirst.splice(0)) serve();
    // Queries without priority get a time slice of their own, so that they cannot starve.
    if (this.#postponed.length > 0) this.#spentMs = 0;
    for (const serve of this.#postponed.splice(0)) serve();
  };
}
