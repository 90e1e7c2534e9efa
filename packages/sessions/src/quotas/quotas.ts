import { filtersOfScope, type QuotaInfo, type RequestOf } from '@holdfast/protocol';
import { logicalBytes } from '../records/session-record.ts';
import type { Lister } from '../scans/lister.ts';
import type { SessionRecord } from '../types.ts';
import { isUnclaimed, type Quota, quotaBytesOf } from './quota.ts';
import type { QuotaTable } from './quota-table.ts';

/** The read-only interface to quotas for callers outside the state machine. */
export class Quotas {
  readonly #table: QuotaTable;
  readonly #lister: Lister;
  readonly #refuseScans: () => void;

  constructor(table: QuotaTable, lister: Lister, refuseScans: () => void) {
    this.#table = table;
    this.#lister = lister;
    this.#refuseScans = refuseScans;
  }

  get all(): readonly Readonly<Quota>[] {
    return this.#table.all;
  }

  list(): QuotaInfo[] {
    return this.#table.all.map(({ info }) => info);
  }

  /** Whether the session can be evicted unless a read of it is replicated. */
  awaitsFirstRead(record: SessionRecord): boolean {
    const { all } = this.#table;
    if (all.length === 0 || !isUnclaimed(record)) return false;
    return all.some((quota) => quota.limits.evictAfterMs !== null && quota.covers(record.id));
  }

  /**
   * Scans a scope for what its quota has not counted. The scan and the usage are of the same moment, so their difference
   * is the same whenever and wherever it is taken.
   * @param index the quota's `countingSince`
   */
  async findBaseline(quota: Readonly<Quota>, index: number): Promise<RequestOf<'quota-baseline'>> {
    this.#refuseScans();
    const { prefix, db } = quota.limits;
    let sessions = 0 - quota.sessions;
    let sizeBytes = 0 - quota.sizeBytes;
    // All scans open their views in this turn. Expired sessions count until they are swept.
    const scans = filtersOfScope(quota.limits).map((filter) =>
      this.#lister.count(filter, Number.NEGATIVE_INFINITY, (id, head) => {
        sessions += 1;
        sizeBytes += quotaBytesOf(id, logicalBytes(head));
      }),
    );
    await Promise.all(scans);
    return { type: 'quota-baseline', prefix, db, index, sessions, sizeBytes };
  }
}
