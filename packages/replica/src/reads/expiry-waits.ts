import { Threshold } from '@holdfast/base';
import { isRequestError } from '@holdfast/protocol';
import type { Sweeper } from '../maintenance/sweeper.ts';
import type { SystemCommands } from '../writes/system-commands.ts';
import { asReadFailure, COMMAND_TIMEOUT_MS } from './read-failures.ts';
import type { WaitingRead } from './read-rounds.ts';

/** Limits the reads of expired sessions that wait for a log entry. */
const waitsMax = new Threshold('replica.readsAwaitingTimeMax', 16_384, [1, 2]);
/** The timeout of a removal that no read needs for a correct response. */
const EVENT_TIMEOUT_MS = 500;
/** More of a read's keys can expire while it waits. It waits at most this many times, so that it cannot starve. */
const REMOVALS_MAX = 3;

/** The expired sessions that a read has found still stored. */
export interface FoundExpired {
  readonly ids: readonly string[];
  /** No applied entry's timestamp has reached the expiry of one of them. */
  readonly isAheadOfLog: boolean;
  /** The log time at which the read ran. */
  readonly nowMs: number;
}

interface Queue {
  /** Its reads fail unless a commit advances log time. */
  readonly needsTime: boolean;
  readonly waits: { readonly read: WaitingRead; readonly found: FoundExpired }[];
  isRunning: boolean;
}

interface ExpiryWaitsPorts {
  readonly sweeper: Sweeper;
  readonly commands: SystemCommands;
  /** Runs a read again, at the time of the last applied entry, or at `notBeforeMs` if that is later. */
  readonly resume: (read: WaitingRead, mayWaitAgain: boolean, notBeforeMs: number) => void;
}

/**
 * Delays "not found" for an expired session until a log entry has removed it, for two reasons:
 *
 * - Until an entry's timestamp has passed the expiry, a later leader whose clock is behind could serve the session again.
 * - A client that misses a key often writes it again. If the expire event came only with that write, listeners would
 *   clean up the new value. A read that waits only for this reason never fails.
 */
export class ExpiryWaits {
  readonly #ports: ExpiryWaitsPorts;
  readonly #forTime: Queue = { needsTime: true, waits: [], isRunning: false };
  /** Separate, so that these reads keep their short timeout while commits hang. */
  readonly #forEvents: Queue = { needsTime: false, waits: [], isRunning: false };

  constructor(ports: ExpiryWaitsPorts) {
    this.#ports = ports;
  }

  /** Takes over the read. Returns false if the caller should respond now instead. */
  hold(read: WaitingRead, found: FoundExpired): boolean {
    if (!found.isAheadOfLog && !this.#ports.sweeper.isAutomatic) return false;
    const queue = found.isAheadOfLog ? this.#forTime : this.#forEvents;
    if (waitsMax.isReachedBy(queue.waits.length)) {
      if (!found.isAheadOfLog) return false;
      read.target.fail(read.number, { code: 'OVERLOADED', problem: 'too many pending reads of expiring sessions' });
      return true;
    }
    queue.waits.push({ read, found });
    // Propose in a microtask, so that all reads served together share one log entry.
    if (!queue.isRunning) queueMicrotask(() => void this.#run(queue));
    queue.isRunning = true;
    return true;
  }

  /** Reads that arrive during a commit need another, because their sessions may have expired after its timestamp. */
  async #run(queue: Queue): Promise<void> {
    const { needsTime } = queue;
    while (queue.waits.length > 0) {
      const waits = queue.waits.splice(0);
      const ids = [...new Set(waits.flatMap(({ found }) => found.ids))];
      const failure = await this.#commit(ids, needsTime).then(() => undefined, asReadFailure);
      for (const { read, found } of waits) {
        const removals = (read.removals ?? 0) + 1;
        if (failure === undefined) this.#ports.resume({ ...read, removals }, removals < REMOVALS_MAX, 0);
        else if (needsTime) read.target.fail(read.number, failure);
        // Without a commit, the last entry can be old, and TTLs that count from its time would be too high.
        else this.#ports.resume({ ...read, removals }, false, found.nowMs);
      }
    }
    queue.isRunning = false;
  }

  async #commit(ids: readonly string[], needsTime: boolean): Promise<void> {
    const { sweeper, commands } = this.#ports;
    if (!sweeper.isAutomatic) return commands.passTime(COMMAND_TIMEOUT_MS);
    try {
      await sweeper.remove(ids, needsTime ? COMMAND_TIMEOUT_MS : EVENT_TIMEOUT_MS);
    } catch (error) {
      const isTimeout = isRequestError(error) && ['OUTCOME_UNKNOWN', 'NO_QUORUM'].includes(error.code);
      if (isTimeout || !needsTime) throw error;
      // A full queue of writes refuses the command, but still takes an empty entry.
      await commands.passTime(COMMAND_TIMEOUT_MS);
    }
  }
}
