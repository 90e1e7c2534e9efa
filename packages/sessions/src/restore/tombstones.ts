import { Threshold, viewOf } from '@holdfast/base';
import { sinceVersion } from '@holdfast/protocol';
import type { Row, Table, TableFormat } from '@holdfast/tables';
import { utf8OfId } from '../bytes.ts';
import type { MachineState } from '../machine-state.ts';
import { isLive } from '../records/session-record.ts';
import type { SessionRecord } from '../types.ts';

export interface Tombstone {
  /** The revision of the deletion. 0 if the tombstone only records that the session's expiry was shortened. */
  readonly revision: number;
  /** The log time at which the tombstone expires. By then, the session should have expired in every backup too. */
  readonly untilMs: number;
  /** Log time of the deletion, or 0 if none. Infinite if unknown, as before state machine version 4. */
  readonly deletedAt: number;
  /**
   * The revision at which a session with this ID last had its expiry shortened, if that is later than `revision`. It
   * is recorded from version 8, so that a cutoff spares the tombstone.
   */
  readonly shortenedRevision?: number;
  /** The session was deleted under a policy, which keeps its ID from being created again. From version 9. */
  readonly isFinal?: boolean;
}

/** How long a tombstone is kept if the deleted session had no expiry, or if a backup may hold it without one. */
export const tombstoneRetention = new Threshold('sessions.tombstoneKeptMs', 7 * 86_400_000, [1_000, 8_000]);
export const TOMBSTONE_KEPT_MS = tombstoneRetention.defaultValue;
const SALVAGE_RETENTION_MS = 3_650 * 86_400_000;
/**
 * A restore command carries this value instead of the backup's revision if the backup is from another cluster.
 * Revisions of two clusters cannot be compared, so times are used: a session stays deleted if `tombstone.deletedAt >
 * session.createdAt`. Before state machine version 4, this value restores deleted sessions too.
 */
export const REVISION_OF_OTHER_CLUSTER = Number.MAX_SAFE_INTEGER;
/**
 * From state machine version 5, tombstone keys with this prefix hold restore metadata, so sessions with it get no
 * tombstones.
 */
export const RESERVED_PREFIX = '\0holdfast:';
/**
 * Expiries are rounded up to a multiple of this before they are compared. Otherwise jitter in a recomputed TTL would
 * often look like a shortened expiry, which needs a tombstone.
 */
const RESOLUTION_MS = 1_000;
/**
 * A tombstone is f64 `revision` and f64 `untilMs`. From state machine version 4, f64 `deletedAt` follows. Any
 * `shortenedRevision` precedes that, negated, so that the sign of the third number tells the tombstone's size.
 * `revision` is negated if the deletion is final.
 */
export const TOMBSTONE_BYTES = 16;
const TIMED_BYTES = 24;
const SHORTENED_BYTES = 32;
const UNTIL_AT = 8;
const SHORTENED_AT = 16;
const TIME_BYTES = 8;
const encoded = new Uint8Array(SHORTENED_BYTES);
const encodedWithTime = encoded.subarray(0, TIMED_BYTES);
const encodedWithoutTime = encoded.subarray(0, TOMBSTONE_BYTES);
const encodedView = viewOf(encoded);

function tombstoneExpiryOf(view: DataView, valueAt: number): number {
  return view.getFloat64(valueAt + UNTIL_AT);
}

/** The revision of the latest change that a tombstone records. Only backups from before it need the tombstone. */
export function lastRevisionOf({ revision, shortenedRevision }: Tombstone): number {
  return shortenedRevision ?? revision;
}

export function tombstoneIn({ view, valueAt, end }: Pick<Row, 'view' | 'valueAt' | 'end'>): Tombstone {
  const signedRevision = view.getFloat64(valueAt);
  const revision = Math.abs(signedRevision);
  const untilMs = tombstoneExpiryOf(view, valueAt);
  const sizeBytes = end - valueAt;
  const deletedAt = sizeBytes > TOMBSTONE_BYTES ? view.getFloat64(end - TIME_BYTES) : Number.POSITIVE_INFINITY;
  const tombstone =
    sizeBytes < SHORTENED_BYTES
      ? { revision, untilMs, deletedAt }
      : { revision, untilMs, deletedAt, shortenedRevision: -view.getFloat64(valueAt + SHORTENED_AT) };
  return signedRevision < 0 ? { ...tombstone, isFinal: true } : tombstone;
}

/** The size of the tombstone at an offset, provided that it is from state machine version 4 or later. */
export function timedTombstoneBytesAt(bytes: Uint8Array, valueAt: number): number {
  const isNegative = (bytes[valueAt + SHORTENED_AT] ?? 0) >= 0x80;
  return isNegative ? SHORTENED_BYTES : TIMED_BYTES;
}

export function isDropped(tombstone: Tombstone, cutoffRevision: number): boolean {
  return cutoffRevision > 0 && lastRevisionOf(tombstone) <= cutoffRevision;
}

export const tombstoneFormat: TableFormat = {
  partitions: 1,
  expiryOf: tombstoneExpiryOf,
  discardsExpired: true,
};

/** Remembers deleted sessions, so that no restore brings them back, and under a policy, no write either. */
export class Tombstones {
  readonly #table: Table;
  readonly #state: MachineState;

  constructor(table: Table, state: MachineState) {
    this.#state = state;
    this.#table = table;
  }

  get isEmpty(): boolean {
    return this.#table.isEmpty;
  }

  /**
   * Records that an expiry was shortened, since a backup may hold the longer one. An expiry in the past is a deletion. So
   * is the loss of a session's user, which ends that user's login.
   */
  changed(before: SessionRecord, after: SessionRecord, timeMs: number, version: number): void {
    if (version < sinceVersion.latestExpiry || isReserved(before.id, version)) return;
    const hasEnded = !isLive(before, timeMs) || (version >= sinceVersion.mergeRule && !isLive(after, timeMs));
    if (version >= sinceVersion.deletionTime && hasEnded) {
      this.removed(before, after.revision, timeMs, version);
      return;
    }
    if (version >= sinceVersion.userTombstones && before.user !== null && before.user !== after.user)
      this.removed(before, this.#state.revision + 1, timeMs, version);
    const untilMs = restorableUntil(before, timeMs);
    if (untilMs <= restorableUntil(after, timeMs) || isPartOfCreation(before, after, timeMs, version)) return;
    const earlier = this.get(before, timeMs);
    const tombstone = { revision: 0, deletedAt: 0, ...earlier, untilMs: Math.max(untilMs, earlier?.untilMs ?? 0) };
    if (version >= sinceVersion.tombstoneCutoff)
      this.set(before, { ...tombstone, shortenedRevision: this.#state.revision + 1 }, version);
    else if (untilMs > (earlier?.untilMs ?? 0)) this.set(before, tombstone, version);
  }

  /** Writes a tombstone for a deleted session, or for an expired one that a backup may hold with a later expiry. */
  removed(record: SessionRecord, revision: number, timeMs: number, version: number): void {
    if (isReserved(record.id, version)) return;
    const isDeleted = isLive(record, timeMs);
    if (version < sinceVersion.latestExpiry) {
      const untilMs = record.expiresAt ?? timeMs + tombstoneRetention.value;
      if (isDeleted) this.set(record, { revision, untilMs, deletedAt: timeMs }, version);
      return;
    }
    const earlier = this.get(record, timeMs);
    if (!isDeleted && earlier === undefined) return;
    // From version 4, keep a deletion's tombstone for at least `tombstoneRetention`: a backup may hold the session with
    // a later expiry or none. Keys that have no user and were written only once, such as locks, are exempt: they would
    // leave too many tombstones.
    const isLikeLock = record.user === null && record.revision === record.createdRevision;
    const minimumMs =
      isDeleted && version >= sinceVersion.deletionTime && !isLikeLock ? timeMs + tombstoneRetention.value : 0;
    const untilMs = Math.max(earlier?.untilMs ?? 0, restorableUntil(record, timeMs), minimumMs);
    // `deletedAt` must not precede `createdAt`, which may come from the backup of a cluster whose clock was ahead.
    const deletedAt = record.createdAt > timeMs ? record.createdAt + 1 : timeMs;
    // A restore records a missed deletion late, possibly after a new session with this ID had its expiry shortened.
    if (earlier !== undefined && (earlier.shortenedRevision ?? 0) > revision)
      this.set(record, { ...earlier, revision, untilMs, deletedAt, isFinal: false }, version);
    else this.set(record, { revision, untilMs, deletedAt }, version);
  }

  /** Like `removed`, for a backup's session that was deleted while it was missing. A final deletion stays final. */
  missed(session: SessionRecord, revision: number, timeMs: number, version: number): void {
    const earlier = this.get(session, timeMs);
    this.removed(session, revision, timeMs, version);
    const written = earlier?.isFinal && this.get(session, timeMs);
    if (!written) return;
    const deletedAt = session.createdAt > earlier.deletedAt ? session.createdAt + 1 : earlier.deletedAt;
    this.set(session, { ...written, deletedAt, isFinal: true }, version);
  }

  /**
   * Marks the tombstone that `removed` has just written. A policy declares the key to be a session, so even if it was
   * written only once, its tombstone is kept as long as any other.
   */
  makeFinal(session: Pick<SessionRecord, 'id' | 'idHash'>, timeMs: number, stayDeletedMs: number): void {
    const tombstone = this.get(session, timeMs);
    if (tombstone === undefined) return;
    const untilMs = Math.max(tombstone.untilMs, timeMs + Math.max(tombstoneRetention.value, stayDeletedMs));
    this.set(session, { ...tombstone, untilMs, isFinal: true }, this.#state.version);
  }

  /** A tombstone for a session lost to disk damage. Its expiry is unknown, so the tombstone outlasts any backup. */
  longLived(revision: number, timeMs: number): Tombstone {
    return { revision, untilMs: timeMs + SALVAGE_RETENTION_MS, deletedAt: timeMs + 1 };
  }

  set({ id, idHash }: Pick<SessionRecord, 'id' | 'idHash'>, tombstone: Tombstone, version: number): void {
    encodedView.setFloat64(0, tombstone.isFinal ? -tombstone.revision : tombstone.revision);
    encodedView.setFloat64(UNTIL_AT, tombstone.untilMs);
    const { deletedAt, shortenedRevision } = tombstone;
    const timed = shortenedRevision === undefined ? encodedWithTime : encoded;
    if (shortenedRevision !== undefined) encodedView.setFloat64(SHORTENED_AT, -shortenedRevision);
    encodedView.setFloat64(timed.length - TIME_BYTES, deletedAt);
    this.#table.set(utf8OfId(id), version >= sinceVersion.deletionTime ? timed : encodedWithoutTime, idHash);
  }

  /** The session's latest tombstone, unless that has expired or was dropped. */
  get({ id, idHash }: Pick<SessionRecord, 'id' | 'idHash'>, timeMs: number): Tombstone | undefined {
    const value = this.#table.isEmpty ? undefined : this.#table.get(utf8OfId(id), idHash);
    if (value === undefined) return undefined;
    const found = tombstoneIn({ view: viewOf(value), valueAt: 0, end: value.length });
    if (isDropped(found, this.#state.cutoff.revision)) return undefined;
    const ageMs = timeMs - found.untilMs + tombstoneRetention.value;
    return tombstoneRetention.isReachedBy(ageMs) ? undefined : found;
  }
}

function isReserved(id: string, version: number): boolean {
  return version >= sinceVersion.missedWrites && id.startsWith(RESERVED_PREFIX);
}

/**
 * Whether a key that was just created gets its first TTL, as with INCR then EXPIRE. Treating that as a shortened expiry
 * would keep a tombstone for every rate limiter key for days.
 *
 * This exemption is not for users' sessions. From state machine version 4, `before` must have no user. From version 6,
 * `after` must have none either.
 */
function isPartOfCreation(before: SessionRecord, after: SessionRecord, timeMs: number, version: number): boolean {
  if (version >= sinceVersion.mergeRule && after.user !== null) return false;
  const isNew = before.expiresAt === null && timeMs - before.createdAt < RESOLUTION_MS;
  return isNew && (version < sinceVersion.deletionTime || before.user === null);
}

function restorableUntil({ expiresAt }: SessionRecord, timeMs: number): number {
  return Math.ceil((expiresAt ?? timeMs + tombstoneRetention.value) / RESOLUTION_MS) * RESOLUTION_MS;
}
