import {
  type Fields,
  invalid,
  type Packed,
  parts,
  QUOTAS_MAX,
  type QuotaLimits,
  quotaLimitsPart,
  type Scope,
} from '@holdfast/protocol';
import { logicalBytes } from '../records/session-record.ts';
import type { SessionRecord } from '../types.ts';
import { Quota, quotaBytesOf } from './quota.ts';

/**
 * The quotas of the cluster, oldest first. A key counts towards every quota whose scope contains it. Quotas must not
 * depend on access tokens, because a backup omits tokens, yet replaying its log must refuse the same writes.
 */
export class QuotaTable {
  #quotas: readonly Quota[] = [];

  /** @throws {RequestError} VALIDATION */
  static import(fields: Fields): QuotaTable {
    const table = new QuotaTable();
    const quotas: Quota[] = [];
    while (fields.left > 0) {
      const row = fields.list('quota');
      const quota = new Quota(quotaLimitsPart.read(row, 'limits'), row.integerOrNull('countingSince'));
      quota.sessions = row.integer('sessions');
      quota.sizeBytes = row.integer('sizeBytes');
      quota.evictedTotal = row.integer('evictedTotal');
      row.end();
      quotas.push(quota);
    }
    table.#quotas = quotas;
    return table;
  }

  export(): Packed {
    return this.#quotas.map(({ limits, countingSince, sessions, sizeBytes, evictedTotal }) => {
      return [...parts.valuesOf(quotaLimitsPart, limits), countingSince, sessions, sizeBytes, evictedTotal];
    });
  }

  get all(): readonly Quota[] {
    return this.#quotas;
  }

  get({ prefix, db }: Scope): Quota | undefined {
    return this.#quotas.find(({ limits }) => limits.prefix === prefix && limits.db === db);
  }

  covers(id: string): boolean {
    for (const quota of this.#quotas) if (quota.covers(id)) return true;
    return false;
  }

  /**
   * @param index of the log entry
   * @returns whether the scope had a quota
   * @throws {RequestError} VALIDATION, before anything is changed
   */
  set({ prefix, db, sessionsMax, sizeBytesMax, evictAfterMs }: QuotaLimits, index: number): boolean {
    const limits = { prefix, db, sessionsMax, sizeBytesMax, evictAfterMs };
    const existing = this.get(limits);
    if (sessionsMax === null && sizeBytesMax === null) this.#quotas = this.#quotas.filter((each) => each !== existing);
    else if (existing !== undefined) existing.limits = limits;
    else if (this.#quotas.length < QUOTAS_MAX) this.#quotas = [...this.#quotas, new Quota(limits, index)];
    else throw invalid(`the limit of ${QUOTAS_MAX} quotas is reached`, 'remove unused ones: holdfast quota remove');
    return existing !== undefined;
  }

  /** Accounts for a session that is added (1) or removed (-1). */
  count(record: SessionRecord, sign: 1 | -1): void {
    for (const quota of this.#quotas) {
      if (!quota.covers(record.id)) continue;
      quota.sessions += sign;
      quota.sizeBytes += sign * quotaBytesOf(record.id, logicalBytes(record));
    }
  }

  /** Restarts all counts after a restore or recovery, which replaces sessions without accounting for each. */
  recount(index: number): void {
    for (const quota of this.#quotas) {
      quota.sessions = 0;
      quota.sizeBytes = 0;
      quota.countingSince = index;
    }
  }
}
