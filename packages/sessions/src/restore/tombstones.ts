import { utf8OfId, viewOf } from '../bytes.ts';
import { isLive } from '../records/session-record.ts';
import type { Table } from '../tables/table.ts';
import type { TableFormat } from '../tables/table-parts.ts';
import type { SessionRecord } from '../types.ts';

/** That a session was deleted. */
export interface Tombstone {
  /** 0: not deleted so far; the tombstone only records an expiry that was shortened since. */
  readonly revision: number;
  /** Until then a backup could bring it back; from then on it would have expired. Log time. */
  readonly untilMs: number;
}

/** How long the deletion of a session that never expires is remembered. */
export const tombstoneKeptMs = 7 * 86_400_000;
/** From this state machine version on, a tombstone lasts until the latest expiry that its session ever had. */
export const latestExpirySince = 3;
/** Expiries are rounded up to this, so that the jitter of a recomputed TTL rarely counts as shortening. */
const resolutionMs = 1_000;
/** f64 revision, f64 until. */
export const tombstoneBytes = 16;
const untilAt = 8;
const encoded = new Uint8Array(tombstoneBytes);
const encodedView = viewOf(encoded);

export const tombstoneFormat: TableFormat = {
  partitions: 1,
  expiryOf: (view, valueAt) => view.getFloat64(valueAt + untilAt),
  discardsExpired: true,
};

/** Remembers deleted sessions, so that a restore does not bring them back. */
export class Tombstones {
  readonly #table: Table;

  constructor(table: Table) {
    this.#table = table;
  }

  /** Frees and evicts entries. */
  tidy(): void {
    this.#table.entries.tidy();
  }

  /** Records an expiry that is being shortened: a backup may hold the longer one. */
  changed(before: SessionRecord, after: SessionRecord, timeMs: number, version: number): void {
    if (version < latestExpirySince) return;
    const untilMs = restorableUntil(before, timeMs);
    if (untilMs <= restorableUntil(after, timeMs)) return;
    // INCR followed by EXPIRE is one creation. Otherwise every key of a rate limiter would be remembered for days.
    if (before.expiresAt === null && timeMs - before.createdAt < resolutionMs) return;
    const earlier = this.get(before, timeMs);
    if (untilMs > (earlier?.untilMs ?? 0)) this.#set(before, { revision: earlier?.revision ?? 0, untilMs });
  }

  /** Records a deletion, or an expiry that came earlier than a backup may say. */
  removed(record: SessionRecord, revision: number, timeMs: number, version: number): void {
    const isDeleted = isLive(record, timeMs);
    if (version < latestExpirySince) {
      if (isDeleted) this.#set(record, { revision, untilMs: record.expiresAt ?? timeMs + tombstoneKeptMs });
      return;
    }
    const earlier = this.get(record, timeMs);
    if (!isDeleted && earlier === undefined) return;
    this.#set(record, { revision, untilMs: Math.max(earlier?.untilMs ?? 0, restorableUntil(record, timeMs)) });
  }

  #set({ id, idHash }: SessionRecord, tombstone: Tombstone): void {
    encodedView.setFloat64(0, tombstone.revision);
    encodedView.setFloat64(untilAt, tombstone.untilMs);
    this.#table.set(utf8OfId(id), encoded, idHash);
  }

  /** Of the last deletion of a session, unless it is too old. */
  get({ id, idHash }: Pick<SessionRecord, 'id' | 'idHash'>, timeMs: number): Tombstone | undefined {
    const value = this.#table.get(utf8OfId(id), idHash);
    const found = value === undefined ? undefined : decodeTombstone(value);
    return found === undefined || found.untilMs <= timeMs ? undefined : found;
  }
}

function restorableUntil({ expiresAt }: SessionRecord, timeMs: number): number {
  return Math.ceil((expiresAt ?? timeMs + tombstoneKeptMs) / resolutionMs) * resolutionMs;
}

function decodeTombstone(bytes: Uint8Array): Tombstone {
  return { revision: viewOf(bytes).getFloat64(0), untilMs: viewOf(bytes).getFloat64(untilAt) };
}
