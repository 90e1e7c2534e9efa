/**
 * What a restore may bring back. A session of the backup is restored unless
 *
 * 1. it has expired,
 * 2. the cluster has recorded its deletion since the restore point, or
 * 3. the restore is a merge, and the cluster has a live session with that ID.
 *
 * Deleting an existing session leaves a tombstone. If the session was absent, a "missed deletion" is recorded instead.
 * It covers an ID, a user's sessions or a whole database, within the scope of the client that deleted them.
 */
import { isInScope, sinceVersion, survivesFlushdb } from '@holdfast/protocol';
import type { Context } from '../commands/context.ts';
import { LazyRecords } from '../records/lazy-records.ts';
import { isLive } from '../records/session-record.ts';
import type { SessionRecord } from '../types.ts';
import type { MissedDeletion } from './missed-deletions.ts';
import type { RestoreState } from './restore-state.ts';
import type { Tombstone } from './tombstones.ts';

export type RestorePorts = Pick<Context, 'state' | 'contents' | 'tombstones' | 'misses' | 'marks' | 'hashBytes'>;
/** `skipped` means that the session has expired or already exists. */
export type Verdict = 'restored' | 'skipped' | 'deleted';
type Deletion = Pick<Tombstone, 'revision' | 'deletedAt'>;

/** Decides which sessions of a backup are restored. An instance is valid for one command. */
export class MergeRule {
  readonly #ports: RestorePorts;
  readonly #restore: RestoreState;
  readonly #timeMs: number;
  #flushes: readonly MissedDeletion[] | undefined;

  constructor(ports: RestorePorts, restore: RestoreState, timeMs: number) {
    this.#ports = ports;
    this.#restore = restore;
    this.#timeMs = timeMs;
  }

  /**
   * Decides whether to restore a session, and writes the tombstones that the verdict requires.
   * @param existing the session with the same ID in the contents that receive the backup
   */
  judge(session: SessionRecord, existing: SessionRecord | undefined): Verdict {
    const isTaken = existing !== undefined && isLive(existing, this.#timeMs);
    if (!isLive(session, this.#timeMs)) return 'skipped';
    if (this.hasTombstone(session, () => session.createdAt)) return 'deleted';
    // Check for a missed deletion even if a new session has reused the ID. The check writes a tombstone, which keeps
    // the backup's session out of later restores.
    const mayBeMissed = !isTaken || existing.createdRevision > this.#ports.state.misses.sinceRevision;
    if (mayBeMissed && this.tombstoneIfMissed(session) && !isTaken) return 'deleted';
    if (existing === undefined) return 'restored';
    if (isTaken && this.#restore.mode === 'merge') return 'skipped';
    if (this.#hasEndedEarly(session, existing)) return 'deleted';
    // In a non-blocking restore, `existing` is a staged copy of a session that is still in the live state. Replacing
    // the copy would free the session's collection pages twice.
    if (this.#restore.generation !== null) return 'skipped';
    const { state, tombstones } = this.#ports;
    // The expired session is overwritten before it is swept, so write the tombstone that the sweep would have written.
    if (!isTaken && state.version >= sinceVersion.mergeRule)
      tombstones.removed(existing, this.#restore.revision, this.#timeMs, state.version);
    return 'restored';
  }

  hasTombstone(session: Pick<SessionRecord, 'id' | 'idHash'>, createdAt: () => number): boolean {
    const tombstone = this.#ports.tombstones.get(session, this.#timeMs);
    return tombstone !== undefined && this.#followsBackup(tombstone, createdAt);
  }

  /**
   * Whether a client deleted the session while the cluster did not have it. If so, this writes a tombstone, which still
   * protects against later restores once `MissedDeletions` is cleared.
   */
  tombstoneIfMissed(session: SessionRecord): boolean {
    const { state, misses, marks, tombstones } = this.#ports;
    const { id, user, createdAt } = session;
    const counts = (deletion: MissedDeletion): boolean => this.#counts(deletion, session);
    const spares = (deletion: Deletion): boolean => this.#hasSurvived(session, deletion);
    this.#flushes ??= misses.ofMany(null);
    // A marker is short text, whose MessagePack header has one byte.
    const isFlushed = (flush: MissedDeletion): boolean =>
      counts(flush) && !(flush.isLogin && survivesFlushdb(id, user, () => session.data.subarray(1)));
    let found: Deletion | undefined = misses.ofId(id).find(counts) ?? this.#flushes.find(isFlushed);
    if (user !== null) {
      found ??= misses.ofMany(user).find((deletion) => counts(deletion) && !(deletion.isLogin && spares(deletion)));
      const marked = marks.revocationsOf(id, user, this.#timeMs);
      found ??= marked.find((deletion) => this.#followsBackup(deletion, () => createdAt) && !spares(deletion));
    }
    if (found !== undefined && state.version >= sinceVersion.mergeRule) {
      tombstones.missed(session, found.revision, this.#timeMs, state.version);
    }
    return found !== undefined;
  }

  #counts(deletion: MissedDeletion, { id, createdAt }: SessionRecord): boolean {
    const { registeredIndex, includesDeleted } = this.#ports.state.misses;
    if (!id.startsWith(deletion.prefix) || (deletion.scope !== null && !isInScope(deletion.scope, id))) return false;
    return deletion.index >= registeredIndex || (!includesDeleted && this.#followsBackup(deletion, () => createdAt));
  }

  /** Whether the session outlived a deletion of its user's sessions: it was created earlier, and still exists. */
  #hasSurvived({ id, idHash, user }: SessionRecord, { revision }: Deletion): boolean {
    const current = new LazyRecords(this.#ports.contents.live.records).get(id, idHash);
    return current?.user === user && current.createdRevision < revision;
  }

  #followsBackup({ revision, deletedAt }: Deletion, createdAt: () => number): boolean {
    const { deletedAfter } = this.#restore;
    if (deletedAfter === null || revision <= deletedAfter) return false;
    return !this.#isOfOtherCluster || deletedAt > createdAt();
  }

  /**
   * Whether `existing`, which has expired, was changed after the backup was taken. If so, its expiry is the current
   * one, and the backup's copy must not bring the session back with a later expiry.
   */
  #hasEndedEarly(session: SessionRecord, existing: SessionRecord): boolean {
    const { state, tombstones } = this.#ports;
    const { deletedAfter } = this.#restore;
    if (state.version < sinceVersion.latestExpiry || deletedAfter === null || existing.revision <= deletedAfter)
      return false;
    return !this.#isOfOtherCluster || tombstones.get(session, this.#timeMs) !== undefined;
  }

  /**
   * Another cluster's revisions are not comparable with ours. For its backups, a deletion therefore counts only if it
   * happened after the session's creation time. An earlier one deleted another session with the same ID.
   */
  get #isOfOtherCluster(): boolean {
    return this.#ports.state.version >= sinceVersion.deletionTime && this.#restore.deletedAfter === 0;
  }
}
