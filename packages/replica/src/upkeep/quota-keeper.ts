import { evictOldest, type Logger } from '@holdfast/base';
import { describeScope, filtersOfScope, type ListItem, limits, problemOf } from '@holdfast/protocol';
import { logicalBytes, type Quota, quotaBytesOf, type SessionMachine } from '@holdfast/sessions';
import type { Clock, Timer } from '../time/clock.ts';
import type { SystemCommands } from '../writes/system-commands.ts';
import type { Sweeper } from './sweeper.ts';

/** A flood must not use up a tenth of a quota between two checks. */
const INTERVAL_MS = 50;
const INTERVAL_WITHOUT_QUOTAS_MS = 500;
const SWEEP_INTERVAL_MS = 1_000;
const FAILURE_PAUSE_MS = 1_000;
const REPORT_INTERVAL_MS = 60_000;
const COMMAND_TIMEOUT_MS = 5_000;
/** A round that finds too few candidates is followed by a pause of this multiple of its duration. */
const PAUSE_FACTOR = 4;

interface QuotaKeeperPorts {
  readonly clock: Clock;
  readonly machine: () => SessionMachine;
  readonly commands: SystemCommands;
  readonly sweeper: Sweeper;
  readonly isLeader: () => boolean;
  /** Log time now. */
  readonly nowMs: () => number;
  readonly report: Logger;
}

/** When the next step of each kind is due for one quota, by the monotonic clock. */
interface Schedule {
  runMs: number;
  sweepMs: number;
  reportMs: number;
}

/** On the leader, counts the existing sessions of new quotas, and makes room in full ones by sweeping and evicting. */
export class QuotaKeeper {
  readonly #ports: QuotaKeeperPorts;
  readonly #schedules = new WeakMap<Readonly<Quota>, Schedule>();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(ports: QuotaKeeperPorts) {
    this.#ports = ports;
  }

  start(): void {
    if (this.#isStopped) return;
    const { clock, machine } = this.#ports;
    this.#timer = clock.after(machine().quotas.all.length > 0 ? INTERVAL_MS : INTERVAL_WITHOUT_QUOTAS_MS, () => {
      if (this.#leads()) for (const quota of machine().quotas.all) this.#check(machine(), quota);
      this.start();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #leads(): boolean {
    return !this.#isStopped && this.#ports.isLeader();
  }

  /** Quotas run side by side, so that a large one does not hold up the others. */
  #check(machine: SessionMachine, quota: Readonly<Quota>): void {
    if (machine.restores.isMoving || (quota.countingSince === null && !quota.isNearlyFull)) return;
    const { clock, report } = this.#ports;
    const schedule = this.#schedules.get(quota) ?? { runMs: 0, sweepMs: 0, reportMs: 0 };
    this.#schedules.set(quota, schedule);
    if (clock.monotonicMs() < schedule.runMs) return;
    schedule.runMs = Number.POSITIVE_INFINITY;
    void this.#run(machine, quota, schedule)
      .catch((error: unknown) => {
        // All progress is replicated, so the next round or the next leader continues.
        const fields = { scope: describeScope(quota.limits), problem: problemOf(error) };
        if (this.#leads()) report('warn', 'quota maintenance failed', fields);
        return FAILURE_PAUSE_MS;
      })
      .then((pauseMs) => {
        schedule.runMs = clock.monotonicMs() + pauseMs;
      });
  }

  /** @returns how long to pause */
  async #run(machine: SessionMachine, quota: Readonly<Quota>, schedule: Schedule): Promise<number> {
    const { clock, commands, sweeper, nowMs, report } = this.#ports;
    if (quota.countingSince !== null) {
      const baseline = await machine.quotas.findBaseline(quota, quota.countingSince);
      await commands.run(baseline, { timeoutMs: COMMAND_TIMEOUT_MS });
      return 0;
    }
    const startedMs = clock.monotonicMs();
    if (startedMs >= schedule.sweepMs) {
      schedule.sweepMs = startedMs + SWEEP_INTERVAL_MS;
      await sweeper.catchUp(nowMs());
    }
    if (quota.limits.evictAfterMs === null || !quota.isExceeded) return 0;
    const { evicted, isShort } = await this.#evict(machine, quota, nowMs() - quota.limits.evictAfterMs);
    if (evicted > 0 && startedMs >= schedule.reportMs) {
      schedule.reportMs = startedMs + REPORT_INTERVAL_MS;
      const fields = { scope: describeScope(quota.limits), evictedTotal: quota.evictedTotal };
      report('info', 'quota exceeded; evicting anonymous sessions that were never read', fields);
    }
    return isShort ? PAUSE_FACTOR * (clock.monotonicMs() - startedMs) : 0;
  }

  /** One round, for one limit. @param lastUsedMs the latest last use whose grace period is over */
  async #evict(
    machine: SessionMachine,
    quota: Readonly<Quota>,
    lastUsedMs: number,
  ): Promise<{ readonly evicted: number; readonly isShort: boolean }> {
    const measure = quota.excess.sessions > 0 ? 'sessions' : 'sizeBytes';
    const weigh = (id: string, dataBytes: number) => (measure === 'sessions' ? 1 : quotaBytesOf(id, dataBytes));
    const nowMs = this.#ports.nowMs();
    let isShort = false;
    const evicted = await evictOldest<ListItem>(
      {
        visit: async (add) => {
          for (const filter of filtersOfScope(quota.limits)) {
            await machine.count({ ...filter, accessedBefore: Math.floor(lastUsedMs) + 1 }, nowMs, (id, head) => {
              if (quota.mayEvict(head, nowMs)) add(lastUsedMs - head.lastAccessedAt, weigh(id, logicalBytes(head)));
            });
          }
        },
        olderThan: (ageMs) => this.#candidates(machine, quota, Math.floor(lastUsedMs - ageMs) + 1, nowMs),
        ageOf: ({ metadata }) => lastUsedMs - metadata.lastAccessedAt,
        weightOf: ({ id, metadata }) => weigh(id, metadata.sizeBytes),
        remove: (items) => this.#remove(quota, items),
      },
      (total) => {
        isShort = total < quota.excess[measure] / 2;
        return quota.excess[measure];
      },
    );
    return { evicted, isShort };
  }

  async *#candidates(
    machine: SessionMachine,
    quota: Readonly<Quota>,
    accessedBefore: number,
    nowMs: number,
  ): AsyncGenerator<readonly ListItem[]> {
    for (const scopeFilter of filtersOfScope(quota.limits)) {
      const filter = { ...scopeFilter, accessedBefore };
      let cursor: string | null = null;
      do {
        if (!this.#leads() || !quota.hasExcess) return;
        const page = await machine.list({ filter, limit: limits.idsPerCommandMax, cursor }, nowMs);
        yield page.items.filter(({ metadata }) => quota.mayEvict(metadata, nowMs));
        cursor = page.cursor;
      } while (cursor !== null);
    }
  }

  async #remove({ limits: { prefix, db } }: Readonly<Quota>, items: readonly ListItem[]): Promise<number> {
    let removed = 0;
    for (let ids = items.map(({ id }) => id); ids.length > 0; ) {
      const command = { type: 'evict', prefix, db, ids } as const;
      const { evicted, left } = await this.#ports.commands.run(command, { timeoutMs: COMMAND_TIMEOUT_MS });
      removed += evicted;
      ids = ids.slice(ids.length - left);
    }
    return removed;
  }
}
