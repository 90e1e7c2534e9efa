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

  /** Whether a quota may evict the session because it was never read. If so, its first read must be replicated. */
  awaitsFirstRead(record: SessionRecord): boolean {
    const { all } = this.#table;
    if (all.length === 0 || !isUnclaimed(record)) return false;
    return all.some((quota) => quota.limits.evictAfterMs !== null && quota.covers(record.id));
  }

  /**
   * Computes the usage that predates a quota: `baseline = total found by a scan - usage that the quota has counted`. A
   * write changes both terms equally, and both are read from the same state. The result is therefore the same at any
   * time and on any node.
   * @param index the quota's `countingSince`
   */
  async findBaseline(quota: Readonly<Quota>, index: number): Promise<RequestOf<'quota-baseline'>> {
    this.#refuseScans();
    const { prefix, db } = quota.limits;
    let sessions = 0 - quota.sessions;
    let sizeBytes = 0 - quota.sizeBytes;
    // All scans start synchronously, so they see the same state. Expired sessions count until they are swept.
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
