import { Threshold } from '@holdfast/base';
import type { ChangeCause, Effects, SessionChange } from '@holdfast/protocol';
import { hashId } from '../hash.ts';
import type { SessionRecord } from '../types.ts';

/**
 * Removals and causes of changes (a rename or flush) are each kept in two maps, a current and a previous one. When the
 * current map reaches this size (twice the event log's length), it becomes the previous map, and the older entries are
 * forgotten.
 */
export const GENERATION_SIZE = 65_536;
const removalsMax = new Threshold('sessions.recentRemovals', GENERATION_SIZE, [1, 16]);

/** Details of recent changes that the state does not hold. They are local to a node: no command may depend on them. */
export class RecentChanges {
  /** An observer sets this to an array, which then collects session changes, except read counts and restores. */
  journal: SessionChange[] | undefined;
  /** The revision of the last restore that this machine has applied. */
  restoredRevision = 0;
  /** Counts Redis writes refused because a session changed after the leader read it. Nonzero indicates a bug. */
  staleEffects = 0;
  /** The last revisions of removed sessions, by the hashes of their ids. */
  #removed = new Map<number, number>();
  #removedBefore = new Map<number, number>();
  /** An upper bound for the revisions of removed sessions that are in neither map. */
  #forgottenRevision: number;
  /** By revision, and then by the hash of the ID. */
  #causes = new Map<number, Map<number, ChangeCause>>();
  #causesBefore = new Map<number, Map<number, ChangeCause>>();
  #causeCount = 0;

  constructor(revision: number) {
    this.#forgottenRevision = revision;
  }

  noteRemoval({ idHash, revision }: SessionRecord): void {
    this.#removed.set(idHash | 0, Math.max(revision, this.#removed.get(idHash | 0) ?? 0));
    if (!removalsMax.isReachedBy(this.#removed.size)) return;
    for (const each of this.#removedBefore.values()) this.#forgottenRevision = Math.max(this.#forgottenRevision, each);
    this.#removedBefore = this.#removed;
    this.#removed = new Map();
  }

  noteRemovalOfAll(revision: number): void {
    this.#forgottenRevision = revision;
  }

  /** An upper bound for the last revision of a session that no longer exists. */
  lastRevisionOf(id: string): number {
    const key = hashId(id) | 0;
    return Math.max(this.#forgottenRevision, this.#removed.get(key) ?? 0, this.#removedBefore.get(key) ?? 0);
  }

  noteCauses(revision: number, causes: Effects['causes']): void {
    if (causes.length === 0) return;
    const byHash = this.#causes.get(revision) ?? new Map<number, ChangeCause>();
    for (const { id, cause } of causes) if (cause !== 'dropped') byHash.set(hashId(id) | 0, cause);
    if (byHash.size > 0) this.#causes.set(revision, byHash);
    this.#causeCount += byHash.size;
    if (this.#causeCount < GENERATION_SIZE) return;
    this.#causesBefore = this.#causes;
    this.#causes = new Map();
    this.#causeCount = 0;
  }

  causeOf(id: string, revision: number): ChangeCause | undefined {
    const key = hashId(id) | 0;
    return this.#causes.get(revision)?.get(key) ?? this.#causesBefore.get(revision)?.get(key);
  }
}
