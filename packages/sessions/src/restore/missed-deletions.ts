/**
 * The record of deletions that leave no tombstone, because their sessions are missing until a backup brings them back. It
 * is written while a restore is open and while a salvage awaits its merge. It is discarded when a restore completes, or
 * after a week without an open restore. At its bound it is discarded too: the open restore then fails, and earlier backups
 * are in doubt.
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

/** About three million deletions of IDs of 40 bytes. */
const recordBytesMax = new Threshold('sessions.missedDeletionBytes', 256 * 1_048_576, [64, 4_096]);
const ROW_OVERHEAD_BYTES = 24;
/** A row is rewritten whole. This admits several hundred scopes and prefixes for one user, or for flushes. */
const ROW_BYTES_MAX = 16_384;
/** No ID begins with these bytes, which do not occur in UTF-8. */
const USER_KEY_BYTE = 0xfe;
const flushKey = keyOf(Uint8Array.of(0xfd));

/** Narrows a deletion by ID, by user or by flush to the sessions that it applies to. */
export interface Reach {
  /** Null for a caller without a scope. */
  readonly scope: Scope | null;
  readonly prefix: string;
  /** A login with a limit of one session spares the session that its user already has. */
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

  /** Frees and evicts entries. */
  freeMemory(): void {
    this.#store.tables.misses.entries.freeMemory();
  }

  addId(id: string): void {
    this.#add(keyOf(utf8Copy(id)), everywhere);
  }

  /**
   * @param user null for a flush
   * @returns false if nothing was recorded, or if the same deletion was already recorded during the open restore
   */
  addMany(user: string | null, reach: Reach): boolean {
    return this.#add(user === null ? flushKey : userKey(user), reach);
  }

  /**
   * Records the removal of a session written since recording began. Expiry may leave no tombstone, yet overrides the
   * backup.
   */
  noteEnded({ id, revision }: SessionRecord): void {
    if (this.isRecording && revision > this.#state.misses.sinceRevision) this.addId(id);
  }

  ofId(id: string): readonly MissedDeletion[] {
    return this.#state.misses.sizeBytes === 0 ? [] : decodeRow(this.#row(keyOf(utf8Copy(id))));
  }

  /** @param user null for the flushes */
  ofMany(user: string | null): readonly MissedDeletion[] {
    return this.#state.misses.sizeBytes === 0 ? [] : decodeRow(this.#row(user === null ? flushKey : userKey(user)));
  }

  /** Call before the restore opens. What was recorded for a salvage or for an interrupted restore stays. */
  beginRestore(includesDeleted: boolean): void {
    const { misses, appliedIndex } = this.#state;
    this.#beginRecording();
    misses.registeredIndex = appliedIndex + 1;
    misses.includesDeleted = includesDeleted;
    misses.hasOverflowed = false;
    misses.recheckFrom = null;
  }

  /** Starts recording after a salvage has dropped sessions. Call it before the recovery raises the revision. */
  beginSalvage(): void {
    this.#beginRecording();
    this.#state.misses.salvageRevision = this.#state.revision + RECOVERY_REVISION_GAP;
  }

  /** Call before each log entry. */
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

  /** Marks backups as possibly holding deleted sessions: all backups so far, or those before a log index. */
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
    // An earlier deletion of the same command may have reached the bound.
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
