import type { Meters } from '@holdfast/monitoring';
import { isRequestError, RequestError } from '@holdfast/protocol';
import { type MaintenancePorts, PeriodicTask } from './periodic-task.ts';

const COMMAND_TIMEOUT_MS = 5_000;
/**
 * How often the leader looks for due sessions. The tables know their earliest expiry, so a check that finds none reads
 * and writes nothing. Sessions that expire between two checks share a log entry, which bounds the cost of a steady flow.
 */
const CHECK_EVERY_MS = 100;
const REPORT_EVERY_MS = 10_000;
/** Other requests wait while a command is applied, so commands are small. */
const BATCH_SIZE = 100;
const BATCHES_PER_SEARCH = 10;
/**
 * In a mass expiry (over `batchSize` squared sessions in one sweep), batches grow by this factor. That trades a few
 * milliseconds of latency for fewer commits.
 */
const MASS_BATCH_FACTOR = 2.5;
const MASS_IN_FLIGHT = 2;

export interface SweeperPorts extends MaintenancePorts {
  /** The current log time: the cluster's shared clock, which state machines learn only from applied entries. */
  readonly nowMs: () => number;
  /** The longest pause between the leader's sweeps. With 0, sessions are removed only on request. */
  readonly intervalMs: number;
  readonly batchSize?: number | undefined;
  readonly onError: (error: unknown) => void;
  readonly meters: Pick<Meters, 'expiredSessions'>;
}

/** A queued sweep, which starts when the running one has finished. */
interface NextSweep {
  nowMs: number;
  readonly swept: Promise<number>;
}

/** Removes expired sessions through the Raft log, so that no node removes one on its own. */
export class Sweeper extends PeriodicTask {
  readonly #ports: SweeperPorts;
  #running: Promise<number> | undefined;
  #next: NextSweep | undefined;
  #isMassExpiry = false;
  #reportedAtMs = Number.NEGATIVE_INFINITY;
  readonly #onMassExpiry = new Set<() => void>();

  constructor(ports: SweeperPorts) {
    super(ports.clock, Math.min(ports.intervalMs, CHECK_EVERY_MS));
    this.#ports = ports;
  }

  get isAutomatic(): boolean {
    return this.#ports.intervalMs > 0;
  }

  protected async run(): Promise<void> {
    const { isLeader, nowMs } = this.#ports;
    if (isLeader()) await this.sweep(nowMs()).catch((error) => this.#report(error));
  }

  #report(error: unknown): void {
    const { clock, onError } = this.#ports;
    // The state cannot be searched while a restore or a snapshot replaces it, which is no fault.
    if (isRequestError(error) && error.code === 'NOT_READY') return;
    if (clock.monotonicMs() - this.#reportedAtMs < REPORT_EVERY_MS) return;
    this.#reportedAtMs = clock.monotonicMs();
    onError(error);
  }

  /**
   * Removes those of these sessions that have expired, without waiting for a running sweep. It takes one round of
   * commits, and leaves to the sweep what does not fit.
   */
  async remove(ids: readonly string[], timeoutMs: number): Promise<void> {
    const { commands, meters } = this.#ports;
    const length = Math.min(Math.ceil(ids.length / BATCH_SIZE), BATCHES_PER_SEARCH);
    const removals = Array.from({ length }, async (_, at) => {
      const command = { type: 'expire', ids: ids.slice(at * BATCH_SIZE, (at + 1) * BATCH_SIZE) } as const;
      const { removed } = await commands.run(command, { timeoutMs });
      meters.expiredSessions += removed;
    });
    await Promise.all(removals);
  }

  /** Removes a user's sessions that have expired by `nowMs`, without waiting for a running sweep. */
  async removeOfUser(user: string, nowMs: number, timeoutMs: number): Promise<void> {
    const { machine, clock } = this.#ports;
    const page = { filter: { user, expiresBefore: nowMs + 1 }, limit: BATCHES_PER_SEARCH * BATCH_SIZE, cursor: null };
    const untilMs = clock.monotonicMs() + timeoutMs;
    for (let previous: string | undefined; ;) {
      // At the time 0, the list includes expired sessions.
      const ids = (await machine().list(page, 0)).items.map(({ id }) => id);
      // A session that stays has not expired by the leader's clock.
      if (ids.length === 0 || ids.join() === previous) return;
      if (clock.monotonicMs() >= untilMs) throw new RequestError({ code: 'TIMEOUT', timeoutMs });
      previous = ids.join();
      await this.remove(ids, timeoutMs);
    }
  }

  /**
   * Removes every session whose expiry is at or before `nowMs`. Calls made during a sweep share one follow-up sweep.
   * @returns the number removed; of the calls that share a sweep, all but the first return 0
   */
  async sweep(nowMs: number): Promise<number> {
    if (this.#next !== undefined) {
      this.#next.nowMs = Math.max(this.#next.nowMs, nowMs);
      await this.#next.swept;
      return 0;
    }
    if (this.#running === undefined) return this.#begin(nowMs);
    const begin = (): Promise<number> => {
      this.#next = undefined;
      return this.#begin(next.nowMs);
    };
    const next: NextSweep = { nowMs, swept: this.#running.then(begin, begin) };
    this.#next = next;
    return next.swept;
  }

  /**
   * Like `sweep`, but does not wait for a mass expiry to finish.
   * @returns false if expired sessions remain; log time has then passed `nowMs`, so scans skip them
   */
  async catchUp(nowMs: number): Promise<boolean> {
    if (!this.#isMassExpiry) {
      const isSwept = await new Promise<boolean>((resolve, reject) => {
        const giveUp = (): void => resolve(false);
        this.#onMassExpiry.add(giveUp);
        void this.sweep(nowMs)
          .then(() => resolve(true), reject)
          .finally(() => this.#onMassExpiry.delete(giveUp));
      });
      if (isSwept) return true;
    }
    await this.#ports.commands.passTime(COMMAND_TIMEOUT_MS);
    return false;
  }

  #begin(nowMs: number): Promise<number> {
    this.#running = this.#sweepAll(nowMs).finally(() => {
      this.#running = undefined;
      this.#isMassExpiry = false;
    });
    return this.#running;
  }

  async #sweepAll(nowMs: number): Promise<number> {
    const { machine, commands, batchSize = BATCH_SIZE } = this.#ports;
    let removedInAll = 0;
    let isTimePassed = false;
    for (;;) {
      const ids = await machine().dueIds(nowMs, BATCHES_PER_SEARCH * batchSize);
      const [first] = ids;
      if (first === undefined) return removedInAll;
      if (removedInAll >= batchSize ** 2 && !this.#isMassExpiry) {
        this.#isMassExpiry = true;
        for (const notify of this.#onMassExpiry) notify();
      }
      const removed = await this.#expire(ids);
      removedInAll += removed;
      if (removed > 0) continue;
      // Nothing was removed: either another node's sweep was faster, or log time has not reached `nowMs`.
      if ((machine().get(first)?.expiresAt ?? Number.POSITIVE_INFINITY) > nowMs) continue;
      if (isTimePassed) return removedInAll;
      await commands.passTime(COMMAND_TIMEOUT_MS);
      isTimePassed = true;
    }
  }

  /** Stops early when a command removes nothing. @returns the number removed */
  async #expire(ids: readonly string[]): Promise<number> {
    const { commands, meters, batchSize = BATCH_SIZE } = this.#ports;
    const idsPerCommand = this.#isMassExpiry ? Math.ceil(MASS_BATCH_FACTOR * batchSize) : batchSize;
    const inFlight = this.#isMassExpiry ? MASS_IN_FLIGHT : 1;
    const queue = [...ids];
    let removedInAll = 0;
    const work = async (): Promise<void> => {
      while (queue.length > 0) {
        const command = { type: 'expire', ids: queue.splice(0, idsPerCommand) } as const;
        const { removed, left } = await commands.run(command, { timeoutMs: COMMAND_TIMEOUT_MS });
        if (removed === 0) return;
        removedInAll += removed;
        meters.expiredSessions += removed;
        if (left > 0) queue.unshift(...command.ids.slice(-left));
      }
    };
    for (const result of await Promise.allSettled(Array.from({ length: inFlight }, work))) {
      if (result.status === 'rejected') throw result.reason;
    }
    return removedInAll;
  }
}
