/**
 * Before state machine version 6, records deletions of sessions that are absent here but may be in a backup, so that a
 * restore does not bring them back. It also records which backups are unsafe to restore. Both are stored as tombstones,
 * and restores still honor the unexpired deletions after an upgrade.
 * Two flaws remain, because old logs must replay unchanged: the records have no size limit, and a revocation by a token
 * limited to Redis database 0 is recorded for all databases.
 */
import {
  type BackupPosition,
  filtersOfScope,
  RECOVERY_REVISION_GAP,
  type Scope,
  sinceVersion,
} from '@holdfast/protocol';
import { hashId } from '../hash.ts';
import type { MachineState } from '../machine-state.ts';
import { isOpen } from './restore-state.ts';
import { RESERVED_PREFIX, type Tombstone, type Tombstones, tombstoneRetention } from './tombstones.ts';

/** The deletion of a user's sessions whose IDs start with `prefix`. */
export interface Revocation {
  readonly user: string;
  readonly prefix: string;
}

const markIds = {
  /**
   * The `revision` fields of these two tombstones hold a revision and a log index, respectively. Restoring a backup
   * from before either could undo changes or deletions.
   */
  doubtedRevision: `${RESERVED_PREFIX}doubt:revision`,
  doubtedIndex: `${RESERVED_PREFIX}doubt:index`,
  /**
   * Written when a recovery drops damaged sessions. Backups below this tombstone's `revision` may hold those sessions.
   * Its `deletedAt` is the log time of the first write after the recovery, and is infinite until then.
   */
  salvage: `${RESERVED_PREFIX}salvage`,
  /** Exists if the user has any `ofRevocation` tombstone, so that one lookup can rule them all out. */
  ofUser: (user: string) => `${RESERVED_PREFIX}user:${user}`,
  ofRevocation: (user: string, prefix: string) => `${RESERVED_PREFIX}revoked:${user.length}:${user}${prefix}`,
};
/** A longer `Revocation.prefix` is truncated, and may then match more sessions. */
const PREFIX_CHARACTERS_MAX = 256;

export class Version5Marks {
  readonly #tombstones: Tombstones;
  readonly #state: MachineState;
  /** The `markIds.salvage` tombstone, or null if absent. Cached, because version 5 checks it after each command. */
  #cachedSalvage: Tombstone | null | undefined;

  constructor(tombstones: Tombstones, state: MachineState) {
    this.#tombstones = tombstones;
    this.#state = state;
  }

  get isRecording(): boolean {
    const { version, restore } = this.#state;
    if (version < sinceVersion.missedWrites || version >= sinceVersion.mergeRule) return false;
    return isOpen(restore) || this.isSalvageRecent;
  }

  add(ids: readonly string[], revocations: readonly Revocation[]): void {
    const { revision, logTimeMs, version } = this.#state;
    const salvage = this.#salvage;
    if (salvage?.deletedAt === Number.POSITIVE_INFINITY) this.#setSalvage({ ...salvage, deletedAt: logTimeMs });
    const marks = revocations.flatMap(({ user, prefix }) => [
      markIds.ofUser(user),
      markIds.ofRevocation(user, charactersOf(prefix).join('')),
    ]);
    for (const id of [...ids.filter((id) => !id.startsWith(RESERVED_PREFIX)), ...marks]) {
      const earlier = this.#get(id);
      const untilMs = Math.max(earlier?.untilMs ?? 0, logTimeMs + tombstoneRetention.value);
      const deletedAt = Math.max(earlier?.deletedAt ?? 0, logTimeMs);
      this.#tombstones.set({ id, idHash: hashId(id) }, { revision: revision + 1, untilMs, deletedAt }, version);
    }
  }

  revocationsOf(id: string, user: string, timeMs: number): Tombstone[] {
    if (this.#state.version < sinceVersion.missedWrites || this.#tombstones.isEmpty) return [];
    if (this.#get(markIds.ofUser(user), timeMs) === undefined) return [];
    const prefixes = [''];
    for (const character of charactersOf(id)) prefixes.push(prefixes.at(-1) + character);
    return prefixes.flatMap((prefix) => this.#get(markIds.ofRevocation(user, prefix), timeMs) ?? []);
  }

  beginSalvage(): void {
    const { revision, logTimeMs } = this.#state;
    const mark = this.#tombstones.longLived(revision + RECOVERY_REVISION_GAP, logTimeMs);
    this.#setSalvage({ ...mark, deletedAt: Number.POSITIVE_INFINITY });
  }

  doubt(doubtful: 'all' | number): void {
    const { revision, logTimeMs, version } = this.#state;
    const keep = (id: string, at: number) =>
      this.#tombstones.set({ id, idHash: hashId(id) }, this.#tombstones.longLived(at, logTimeMs), version);
    if (doubtful === 'all') keep(markIds.doubtedRevision, revision + RECOVERY_REVISION_GAP);
    else if (doubtful > this.#revisionOf(markIds.doubtedIndex)) keep(markIds.doubtedIndex, doubtful);
  }

  isInDoubt({ revision, index }: BackupPosition): boolean {
    return (
      (!this.isSalvageRecent && revision < (this.#salvage?.revision ?? 0)) ||
      revision < this.#revisionOf(markIds.doubtedRevision) ||
      index < this.#revisionOf(markIds.doubtedIndex)
    );
  }

  /**
   * At the upgrade to state machine version 6, initializes `state.misses`, which replaces this class. Unsafe backups
   * stay unsafe, and deletions are still recorded after a recent recovery.
   */
  handOver(): void {
    const { misses, restore, appliedIndex } = this.#state;
    const { revision = 0, deletedAt = Number.POSITIVE_INFINITY } = this.#salvage ?? {};
    misses.doubtedRevision = this.#revisionOf(markIds.doubtedRevision);
    misses.doubtedIndex = this.#revisionOf(markIds.doubtedIndex);
    misses[this.isSalvageRecent ? 'salvageRevision' : 'unrecordedRevision'] = revision;
    misses.idleSinceMs = Number.isFinite(deletedAt) && !isOpen(restore) ? deletedAt : null;
    misses.registeredIndex = appliedIndex + 1;
    // Recheck the sessions uploaded for the current restore against the revocations. Version 5 revoked only those
    // listed in the per-user session index, which has a size limit.
    if (restore?.generation && restore.chunks > 0) misses.recheckFrom = new Uint8Array(0);
  }

  get isSalvageRecent(): boolean {
    const salvage = this.#salvage;
    return salvage !== null && !tombstoneRetention.isReachedBy(Math.max(0, this.#state.logTimeMs - salvage.deletedAt));
  }

  get #salvage(): Tombstone | null {
    if (this.#cachedSalvage === undefined) this.#cachedSalvage = this.#get(markIds.salvage, 0) ?? null;
    return this.#cachedSalvage;
  }

  #setSalvage(mark: Tombstone): void {
    this.#cachedSalvage = undefined;
    this.#tombstones.set({ id: markIds.salvage, idHash: hashId(markIds.salvage) }, mark, this.#state.version);
  }

  #revisionOf(id: string): number {
    return this.#get(id)?.revision ?? 0;
  }

  #get(id: string, timeMs = this.#state.logTimeMs): Tombstone | undefined {
    return this.#tombstones.get({ id, idHash: hashId(id) }, timeMs);
  }
}

/** Intersects a revocation's ID prefix with a token's scope, as state machine version 5 does. */
export function narrowedAtVersion5({ user, prefix }: Revocation, scope: Scope | null): Revocation[] {
  return (scope === null ? [{ prefix: '' }] : filtersOfScope(scope)).flatMap(({ prefix: other = '' }) => {
    if (other.startsWith(prefix)) return { user, prefix: other };
    return prefix.startsWith(other) ? { user, prefix } : [];
  });
}

function charactersOf(text: string): string[] {
  return [...text.slice(0, 2 * PREFIX_CHARACTERS_MAX)].slice(0, PREFIX_CHARACTERS_MAX);
}
