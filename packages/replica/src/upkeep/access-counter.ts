import { type AccessRow, type AccessRows, limits, RequestError, type RequestIdentity } from '@holdfast/protocol';
import type { Clock, Timer } from '../time/clock.ts';
import type { SystemCommands } from '../writes/system-commands.ts';
import { type CountedSession, ReadCounts } from './read-counts.ts';

const FLUSH_INTERVAL_MS = 1_000;
/** Sessions with uncounted reads at most; reaching it flushes early, and reads of others are not counted until then. */
const SESSIONS_MAX = 131_072;
/** The same for the bytes of their ids. */
const BYTES_MAX = 32 * 1_048_576;
const COMMAND_TIMEOUT_MS = 10_000;
/** Counts are not worth a longer stop, as where all nodes stop at once and nobody is left to commit them. */
const STOP_MAX_MS = 2_000;

/** Reads of one session that are not in its record yet. */
export interface UncountedReads {
  readonly count: number;
  readonly lastAccessedAt: number;
}

export interface AccessCounterPorts {
  readonly clock: Clock;
  readonly commands: SystemCommands;
  /** A fresh identity of the node itself, for exactly-once counting. */
  readonly newIdentity: () => { readonly clientId: Uint8Array; readonly bornMs: number };
  readonly onError: (error: unknown) => void;
  /** Between two batches. Default: a second. */
  readonly intervalMs?: number;
}

/**
 * Counts reads without a log entry per read: a `get` after a quiet second is replicated at once, later ones together
 * once a second. Each count names the session's creation revision, so that it never counts on a later session of the
 * same id.
 */
export class AccessCounter {
  readonly #ports: AccessCounterPorts;
  #counts = new ReadCounts();
  /** Being replicated; still shown by {@link pending} until applied. */
  #flushing = new ReadCounts();
  /** The records have the rows before this one. */
  #unapplied: AccessRow = 0;
  #flush: Promise<void> | undefined;
  #timer: Timer | undefined;
  #flushedAtMs = Number.NEGATIVE_INFINITY;
  #identity: { readonly clientId: Uint8Array; readonly bornMs: number } | undefined;
  #sequence = 0;
  #failures = 0;
  #stopped = false;
  #endPause: () => void = () => {};

  constructor(ports: AccessCounterPorts) {
    this.#ports = ports;
  }

  /** No read waits to be replicated. */
  get isEmpty(): boolean {
    return this.#counts.size === 0 && this.#flushing.size === 0;
  }

  count(session: CountedSession, nowMs: number): void {
    this.#note(session, nowMs, 1);
  }

  /** The session was in use, but not read: moves the last access alone. */
  see(session: CountedSession, nowMs: number): void {
    this.#note(session, nowMs, 0);
  }

  /** Reads of this session that were served here and are not in its record yet. */
  pending(session: CountedSession): UncountedReads {
    const row = this.#counts.find(session);
    const found = this.#flushing.find(session);
    const flushingRow = found < this.#unapplied ? -1 : found;
    return {
      count: this.#counts.countAt(row) + this.#flushing.countAt(flushingRow),
      lastAccessedAt: Math.max(this.#counts.lastAccessedAt(row), this.#flushing.lastAccessedAt(flushingRow)),
    };
  }

  /** Replicates what is counted so far, if that goes quickly; for an orderly stop. */
  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#stopped = true;
    this.#endPause();
    await new Promise<void>((resolve) => {
      const givingUp = this.#ports.clock.after(STOP_MAX_MS, resolve);
      void this.flush().finally(() => {
        givingUp.cancel();
        resolve();
      });
    });
  }

  /** Replicates what is counted so far. @returns false if some of it may be lost */
  async flush(): Promise<boolean> {
    const failures = this.#failures;
    await this.#flush;
    await this.#flushNow();
    return this.#failures === failures;
  }

  #note(session: CountedSession, nowMs: number, reads: number): void {
    const counts = this.#counts;
    let row = counts.find(session);
    if (row < 0 && !isFull(counts)) row = counts.add(session);
    if (row >= 0) counts.note(row, reads, nowMs);
    if (this.#timer === undefined || isFull(counts)) this.#schedule();
  }

  #schedule(): void {
    if (this.#stopped || this.#flush !== undefined) return;
    const { clock, intervalMs = FLUSH_INTERVAL_MS } = this.#ports;
    this.#timer?.cancel();
    const dueMs = isFull(this.#counts) ? 0 : Math.max(0, this.#flushedAtMs + intervalMs - clock.monotonicMs());
    this.#timer = clock.after(dueMs, () => void this.#flushNow());
  }

  #flushNow(): Promise<void> {
    this.#flush ??= this.#flushAll().finally(() => {
      this.#flush = undefined;
      this.#timer = undefined;
      if (this.#counts.size > 0) this.#schedule();
    });
    return this.#flush;
  }

  async #flushAll(): Promise<void> {
    const { clock, onError, intervalMs = FLUSH_INTERVAL_MS } = this.#ports;
    if (this.#counts.size === 0) return;
    [this.#flushing, this.#counts] = [this.#counts, this.#flushing];
    this.#unapplied = 0;
    this.#flushedAtMs = clock.monotonicMs();
    // Evenly over the interval: applied one after the other, many of them would hold up every node at once.
    // Larger commands would cost less, but a node that must read their sessions from disk would miss heartbeats.
    const ends = this.#flushing.commandEnds;
    const pauseMs = Math.floor(intervalMs / ends.length);
    try {
      let row = 0;
      for (const end of ends) {
        await this.#replicate(this.#flushing.rows.part(row, limits.idsPerCommandMax, end - row), end);
        row = end;
        if (ends.length > 1) await this.#pause(pauseMs);
      }
    } catch (error) {
      this.#failures += 1;
      onError(error);
    }
    this.#flushing.clear();
  }

  /** Cut short by `stop`. */
  #pause(delayMs: number): Promise<void> {
    if (this.#stopped) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = this.#ports.clock.after(delayMs, resolve);
      this.#endPause = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  async #replicate(accesses: AccessRows, next: AccessRow): Promise<void> {
    const run = () =>
      this.#ports.commands.run(
        { type: 'access', accesses },
        {
          timeoutMs: COMMAND_TIMEOUT_MS,
          identity: this.#nextIdentity(),
          // The records show them from now on.
          onApplied: () => {
            this.#unapplied = next;
          },
        },
      );
    try {
      await run();
    } catch (error) {
      if (!(error instanceof RequestError) || error.code !== 'CLIENT_EXPIRED') throw error;
      // Nothing was counted: the identity lay idle too long. A new one may try again.
      this.#identity = undefined;
      await run();
    }
  }

  #nextIdentity(): RequestIdentity {
    if (this.#identity === undefined) {
      this.#identity = this.#ports.newIdentity();
      this.#sequence = 0;
    }
    this.#sequence += 1;
    return { ...this.#identity, sequence: this.#sequence, lowestUnanswered: this.#sequence };
  }
}

function isFull(counts: ReadCounts): boolean {
  return counts.size >= SESSIONS_MAX || counts.rows.end >= BYTES_MAX;
}
