import { Threshold } from '@holdfast/base';
import { sinceVersion } from '@holdfast/protocol';
import { utf8OfId, viewOf } from '../bytes.ts';
import { hashId } from '../hash.ts';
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
  /** Log time of the deletion. Infinite if it was recorded before version 4. */
  readonly deletedAt: number;
}

/** The deletion of a user's sessions whose IDs have a prefix. */
export interface Revocation {
  readonly user: string;
  readonly prefix: string;
}

/** How long the deletion of a session that never expires, or may not in some backup, is remembered. */
export const tombstoneRetention = new Threshold('sessions.tombstoneKeptMs', 7 * 86_400_000, [1_000, 8_000]);
export const tombstoneKeptMs = tombstoneRetention.defaultValue;
const salvageRetentionMs = 3_650 * 86_400_000;
/**
 * The `deletedAfter` of a backup from another cluster, whose revisions mean nothing here. A deletion then counts if it
 * followed the creation of the session. Before version 4, this value has the effect of null.
 */
export const revisionOfOtherCluster = Number.MAX_SAFE_INTEGER;
/** Snapshots take no hidden IDs for tombstones. */
const markPrefix = '\0holdfast:';
/** Tombstones that are about a salvage, or a user, instead of a session. */
export const markIds = {
  /** A backup is in doubt if its revision or index is below the `revision` of these. */
  doubtedRevision: `${markPrefix}doubt:revision`,
  doubtedIndex: `${markPrefix}doubt:index`,
  /** Backups below its `revision` may hold dropped sessions. Its `deletedAt` is infinite until the first write. */
  salvage: `${markPrefix}salvage`,
  /** Exists if any of the next does. */
  ofUser: (user: string) => `${markPrefix}user:${user}`,
  ofRevocation: (user: string, prefix: string) => `${markPrefix}revoked:${user.length}:${user}${prefix}`,
};
/** A longer prefix of a revocation is cut, which revokes more. */
const prefixCharactersMax = 256;
/** Expiries are rounded up to this, so that the jitter of a recomputed TTL rarely counts as shortening. */
const resolutionMs = 1_000;
/** f64 revision, f64 until. From version 4, an f64 deletion time follows. */
export const tombstoneBytes = 16;
export const timedTombstoneBytes = 24;
const untilAt = 8;
const encoded = new Uint8Array(timedTombstoneBytes);
const encodedWithoutTime = encoded.subarray(0, tombstoneBytes);
const encodedView = viewOf(encoded);

export const tombstoneFormat: TableFormat = {
  partitions: 1,
  expiryOf: (view, valueAt) => view.getFloat64(valueAt + untilAt),
  discardsExpired: true,
};

/** Remembers deleted sessions, so that a restore does not bring them back. */
export class Tombstones {
  readonly #table: Table;
  /** Every command asks for it. Null if there is none, and undefined if that is not known. */
  #salvage: Tombstone | null | undefined;

  constructor(table: Table) {
    this.#table = table;
  }

  /** Frees and evicts entries. */
  tidy(): void {
    this.#table.entries.tidy();
  }

  /** Records an expiry that is being shortened: a backup may hold the longer one. */
  changed(before: SessionRecord, after: SessionRecord, timeMs: number, version: number): void {
    if (version < sinceVersion.latestExpiry || isReserved(before.id, version)) return;
    if (version >= sinceVersion.deletionTime && !isLive(before, timeMs)) {
      this.removed(before, after.revision, timeMs, version);
      return;
    }
    const untilMs = restorableUntil(before, timeMs);
    if (untilMs <= restorableUntil(after, timeMs) || isPartOfCreation(before, timeMs, version)) return;
    const earlier = this.get(before, timeMs);
    if (untilMs <= (earlier?.untilMs ?? 0)) return;
    this.#set(before, { revision: earlier?.revision ?? 0, untilMs, deletedAt: earlier?.deletedAt ?? 0 }, version);
  }

  /** Records a deletion, or an expiry that came earlier than a backup may say. */
  removed(record: SessionRecord, revision: number, timeMs: number, version: number): void {
    if (isReserved(record.id, version)) return;
    const isDeleted = isLive(record, timeMs);
    if (version < sinceVersion.latestExpiry) {
      const untilMs = record.expiresAt ?? timeMs + tombstoneRetention.value;
      if (isDeleted) this.#set(record, { revision, untilMs, deletedAt: timeMs }, version);
      return;
    }
    const earlier = this.get(record, timeMs);
    if (!isDeleted && earlier === undefined) return;
    // A backup may hold a later expiry, or none. Locks and the like are too many to remember for that case.
    const isLikeLock = record.user === null && record.revision === record.createdRevision;
    const minimumMs =
      isDeleted && version >= sinceVersion.deletionTime && !isLikeLock ? timeMs + tombstoneRetention.value : 0;
    const untilMs = Math.max(earlier?.untilMs ?? 0, restorableUntil(record, timeMs), minimumMs);
    // The clock of the cluster that created a restored session may have been ahead.
    const deletedAt = record.createdAt > timeMs ? record.createdAt + 1 : timeMs;
    this.#set(record, { revision, untilMs, deletedAt }, version);
  }

  /** For a salvage. The expiry of a lost session is unknown, so this tombstone outlasts any backup. */
  keep(id: string, revision: number, timeMs: number, version: number): void {
    const tombstone = { revision, untilMs: timeMs + salvageRetentionMs, deletedAt: timeMs + 1 };
    // An infinite deletion time means that the period of `isSalvageRecent` has not begun.
    if (id === markIds.salvage) tombstone.deletedAt = Number.POSITIVE_INFINITY;
    this.#set(keyOf(id), tombstone, version);
  }

  /** Whether writes that find no session are still recorded because of a salvage. */
  isSalvageRecent(timeMs: number): boolean {
    const salvage = this.#lastSalvage();
    return salvage !== null && !tombstoneRetention.isReachedBy(Math.max(0, timeMs - salvage.deletedAt));
  }

  /** Backups below this revision may hold sessions whose logouts are no longer recorded. */
  unrecordedBelow(timeMs: number): number {
    return this.isSalvageRecent(timeMs) ? 0 : (this.#lastSalvage()?.revision ?? 0);
  }

  missed(ids: readonly string[], revocations: readonly Revocation[], revision: number, timeMs: number): void {
    const salvage = this.#lastSalvage();
    if (salvage?.deletedAt === Number.POSITIVE_INFINITY)
      this.#set(keyOf(markIds.salvage), { ...salvage, deletedAt: timeMs }, sinceVersion.missedWrites);
    const marks = revocations.flatMap(({ user, prefix }) => [
      markIds.ofUser(user),
      markIds.ofRevocation(user, charactersOf(prefix).join('')),
    ]);
    for (const key of [...ids.filter((id) => !isReserved(id, sinceVersion.missedWrites)), ...marks].map(keyOf)) {
      const earlier = this.get(key, timeMs);
      const untilMs = Math.max(earlier?.untilMs ?? 0, timeMs + tombstoneRetention.value);
      this.#set(
        key,
        { revision, untilMs, deletedAt: Math.max(earlier?.deletedAt ?? 0, timeMs) },
        sinceVersion.missedWrites,
      );
    }
  }

  /** The tombstones of the revocations that `missed` was given for such a session. */
  revocationsOf(id: string, user: string, timeMs: number): Tombstone[] {
    if (this.#table.isEmpty || this.mark(markIds.ofUser(user), timeMs) === undefined) return [];
    const prefixes = [''];
    for (const character of charactersOf(id)) prefixes.push(prefixes.at(-1) + character);
    return prefixes.flatMap((prefix) => this.mark(markIds.ofRevocation(user, prefix), timeMs) ?? []);
  }

  /** The tombstone of one of `markIds`. */
  mark(id: string, timeMs: number): Tombstone | undefined {
    return this.get(keyOf(id), timeMs);
  }

  #lastSalvage(): Tombstone | null {
    if (this.#salvage === undefined) this.#salvage = this.mark(markIds.salvage, 0) ?? null;
    return this.#salvage;
  }

  #set({ id, idHash }: Pick<SessionRecord, 'id' | 'idHash'>, tombstone: Tombstone, version: number): void {
    if (id === markIds.salvage) this.#salvage = undefined;
    encodedView.setFloat64(0, tombstone.revision);
    encodedView.setFloat64(untilAt, tombstone.untilMs);
    encodedView.setFloat64(tombstoneBytes, tombstone.deletedAt);
    this.#table.set(utf8OfId(id), version >= sinceVersion.deletionTime ? encoded : encodedWithoutTime, idHash);
  }

  /** Of the last deletion of a session, unless it is too old. */
  get({ id, idHash }: Pick<SessionRecord, 'id' | 'idHash'>, timeMs: number): Tombstone | undefined {
    const value = this.#table.isEmpty ? undefined : this.#table.get(utf8OfId(id), idHash);
    if (value === undefined) return undefined;
    const found = decodeTombstone(value);
    const ageMs = timeMs - found.untilMs + tombstoneRetention.value;
    return tombstoneRetention.isReachedBy(ageMs) ? undefined : found;
  }
}

function keyOf(id: string): Pick<SessionRecord, 'id' | 'idHash'> {
  return { id, idHash: hashId(id) };
}

function charactersOf(text: string): string[] {
  return [...text.slice(0, 2 * prefixCharactersMax)].slice(0, prefixCharactersMax);
}

function isReserved(id: string, version: number): boolean {
  return version >= sinceVersion.missedWrites && id.startsWith(markPrefix);
}

/**
 * Whether setting the first TTL now completes the creation of a key, as INCR and EXPIRE do. Remembering that would keep
 * every key of a rate limiter for days. From version 4 this does not hold for the session of a user.
 */
function isPartOfCreation(before: SessionRecord, timeMs: number, version: number): boolean {
  const isNew = before.expiresAt === null && timeMs - before.createdAt < resolutionMs;
  return isNew && (version < sinceVersion.deletionTime || before.user === null);
}

function restorableUntil({ expiresAt }: SessionRecord, timeMs: number): number {
  return Math.ceil((expiresAt ?? timeMs + tombstoneRetention.value) / resolutionMs) * resolutionMs;
}

function decodeTombstone(bytes: Uint8Array): Tombstone {
  const view = viewOf(bytes);
  const deletedAt = bytes.length > tombstoneBytes ? view.getFloat64(tombstoneBytes) : Number.POSITIVE_INFINITY;
  return { revision: view.getFloat64(0), untilMs: view.getFloat64(untilAt), deletedAt };
}
