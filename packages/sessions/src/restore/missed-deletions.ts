/**
 * Records deletions of sessions that the cluster lacks but a backup may hold, since those leave no tombstone. Recording
 * runs during a restore, and after a salvage (a recovery that drops damaged sessions). The records are discarded when a
 * restore completes, after a week without a restore, or at their size limit. Reaching that limit also fails the current
 * restore, and marks earlier backups as possibly holding deleted sessions.
 */
import { Threshold } from '@holdfast/base';
import {
  type BackupPosition,
  decodeArray,
  encodeArray,
  Fields,
  parts,
  RECOVERY_REVISION_GAP,
  type Scope,
  sinceVersion,
} from '@holdfast/protocol';
import { type Key, keyOf } from '@holdfast/tables';
import { utf8Copy } from '../bytes.ts';
import type { TableStore } from '../engine/table-store.ts';
import type { MachineState } from '../machine-state.ts';
import type { SessionRecord } from '../types.ts';
import { isOpen } from './restore-state.ts';
import { tombstoneRetention } from './tombstones.ts';

/** The limit on all recorded deletions: about three million IDs of 40 bytes. */
const recordBytesMax = new Threshold('sessions.missedDeletionBytes', 256 * 1_048_576, [64, 4_096]);
const ROW_OVERHEAD_BYTES = 24;
/**
 * One row holds all recorded deletions of a user's sessions, or all database flushes. Each addition rewrites the row,
 * so it is limited to several hundred distinct scopes and prefixes.
 */
const ROW_BYTES_MAX = 16_384;
/** 0xfe and 0xfd do not occur in UTF-8, so these keys cannot collide with session IDs. */
const USER_KEY_BYTE = 0xfe;
const flushKey = keyOf(Uint8Array.of(0xfd));

/** Which sessions a recorded deletion covers: only those within `scope` whose IDs begin with `prefix`. */
export interface Reach {
  /** The keys that the deleting client may access. Null if unrestricted. */
  readonly scope: Scope | null;
  readonly prefix: string;
  /**
   * Whether a login with a limit of one session caused the deletion. The session that logged in is then spared. For a flush,
   * whether it spares login records.
   */
  readonly isLogin: boolean;
}

export interface MissedDeletion extends Reach {
  readonly revision: number;
  readonly index: number;
  /** Log time. */
  readonly deletedAt: number;
}

const everywhere: Reach = { scope: null, prefix: '', isLogin: false };
const rowPart = parts.each(
  parts.members<MissedDeletion>({
    revision: parts.integer,
    index: parts.integer,
    deletedAt: parts.integer,
    prefix: parts.text,
    scope: parts.nestedOrNull(parts.members<Scope>({ prefix: parts.text, db: parts.integer })),
    isLogin: parts.boolean,
  }),
);

export class MissedDeletions {
  readonly #store: TableStore;
  readonly #state: MachineState;

  constructor(store: TableStore, state: MachineState) {
    this.#store = store;
    this.#state = state;
  }

  get isRecording(): boolean {
    const { version, restore, misses } = this.#state;
    if (version < sinceVersion.mergeRule) return false;
    return misses.salvageRevision > 0 || (isOpen(restore) && !misses.hasOverflowed);
  }

  addId(id: string): void {
    this.#add(keyOf(utf8Copy(id)), everywhere);
  }

  /**
   * @param user whose sessions were deleted, or null for a database flush
   * @returns false if nothing was recorded, or if the same deletion was already recorded during the open restore
   */
  addMany(user: string | null, reach: Reach): boolean {
    return this.#add(user === null ? flushKey : userKey(user), reach);
  }

  /**
   * Records the removal of a session that was written after recording began. It may leave no lasting tombstone, as
   * after expiry. Without this record, a restore would bring back its older version from the backup.
   */
  noteEnded({ id, revision }: SessionRecord): void {
    if (this.isRecording && revision > this.#state.misses.sinceRevision) this.addId(id);
  }

  ofId(id: string): readonly MissedDeletion[] {
    return this.#state.misses.sizeBytes === 0 ? [] : decodeRow(this.#row(keyOf(utf8Copy(id))));
  }

  /** The recorded deletions of a user's sessions or, if `user` is null, the recorded database flushes. */
  ofMany(user: string | null): readonly MissedDeletion[] {
    return this.#state.misses.sizeBytes === 0 ? [] : decodeRow(this.#row(user === null ? flushKey : userKey(user)));
  }

  /** Starts recording deletions, and keeps any already recorded. Call it before `state.restore` is set. */
  beginRestore(includesDeleted: boolean): void {
    const { misses, appliedIndex } = this.#state;
    this.#beginRecording();
    misses.registeredIndex = appliedIndex + 1;
    misses.includesDeleted = includesDeleted;
    misses.hasOverflowed = false;
    misses.recheckFrom = null;
  }

  /** Starts recording deletions after a recovery has dropped damaged sessions. Call it before the revision is raised. */
  beginSalvage(): void {
    this.#beginRecording();
    this.#state.misses.salvageRevision = this.#state.revision + RECOVERY_REVISION_GAP;
  }

  /** Discards the recorded deletions after `tombstoneRetention` without a restore. Call it before each log entry. */
  discardIfIdle(): void {
    const { misses, restore, logTimeMs } = this.#state;
    if (isOpen(restore) || (misses.sizeBytes === 0 && misses.salvageRevision === 0)) return;
    misses.idleSinceMs ??= logTimeMs;
    if (tombstoneRetention.isReachedBy(logTimeMs - misses.idleSinceMs)) this.discard(null);
  }

  /** @param mergedRevision the revision of the backup that was just restored, whose deleted sessions now have tombstones */
  discard(mergedRevision: number | null): void {
    const { misses } = this.#state;
    if (misses.salvageRevision > 0) {
      misses.unrecordedRevision = misses.salvageRevision;
      misses.mergedRevision = mergedRevision;
    }
    if (misses.sizeBytes > 0) this.#store.replace('misses');
    misses.sizeBytes = 0;
    misses.salvageRevision = 0;
    misses.recheckFrom = null;
  }

  /** Marks backups as possibly holding deleted or outdated sessions: all backups so far, or those before a log index. */
  doubt(doubtful: 'all' | number): void {
    const { misses, revision } = this.#state;
    if (doubtful === 'all') misses.doubtedRevision = revision + RECOVERY_REVISION_GAP;
    else misses.doubtedIndex = Math.max(misses.doubtedIndex, doubtful);
  }

  isInDoubt({ revision, index }: BackupPosition): boolean {
    const { doubtedRevision, doubtedIndex, unrecordedRevision, mergedRevision } = this.#state.misses;
    return (
      revision < doubtedRevision ||
      index < doubtedIndex ||
      (revision < unrecordedRevision && revision !== mergedRevision)
    );
  }

  #beginRecording(): void {
    const { misses, revision } = this.#state;
    if (!this.isRecording) misses.sinceRevision = revision;
    misses.idleSinceMs = null;
  }

  #add(key: Key, { scope, prefix, isLogin }: Reach): boolean {
    // Recording may have stopped within this command, if an earlier deletion reached the size limit.
    if (!this.isRecording) return false;
    const { misses, revision, appliedIndex, logTimeMs } = this.#state;
    const before = this.#row(key);
    const deletions = decodeRow(before);
    const same = deletions.find(
      (other) =>
        other.prefix === prefix &&
        other.isLogin === isLogin &&
        other.scope?.db === scope?.db &&
        other.scope?.prefix === scope?.prefix,
    );
    const added = { scope, prefix, isLogin, revision: revision + 1, index: appliedIndex + 1, deletedAt: logTimeMs };
    const after = encodeArray(parts.valuesOf(rowPart, [...deletions.filter((other) => other !== same), added]));
    const addedBytes = after.length + (before === undefined ? key.length + ROW_OVERHEAD_BYTES : -before.length);
    const isRowFull = same === undefined && (before?.length ?? 0) > ROW_BYTES_MAX;
    if (isRowFull || recordBytesMax.isExceededBy(misses.sizeBytes + addedBytes)) {
      misses.hasOverflowed = true;
      misses.doubtedRevision = Math.max(misses.doubtedRevision, revision + 1);
      this.discard(null);
      return false;
    }
    misses.sizeBytes += addedBytes;
    this.#store.tables.misses.set(key, after);
    return same === undefined || same.index <= misses.registeredIndex;
  }

  #row(key: Key): Uint8Array | undefined {
    return this.#store.tables.misses.get(key);
  }
}

function userKey(user: string): Key {
  return keyOf(Uint8Array.from([USER_KEY_BYTE, ...utf8Copy(user)]));
}

function decodeRow(row: Uint8Array | undefined): readonly MissedDeletion[] {
  const what = 'a missed deletion';
  return row === undefined
    ? []
    : rowPart.read(new Fields(decodeArray(row, what, { depthMax: 2, itemsMax: ROW_BYTES_MAX }), what), what);
}
