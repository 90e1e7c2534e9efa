import type { PolicyInfo, RequestOf } from '@holdfast/protocol';
import type { ApplyObserver } from '@holdfast/sessions';
import type { History, Policy, Position } from './history.ts';
import { hasSameKeys, policyOf } from './policies.ts';
import type { Restore } from './restore-oracle.ts';

/** Adds the changes of policies to the history, and the ways in which a deletion can be forgotten early. */
export class PolicyHistory {
  /** Counts writes that were dropped or skipped, and conditional ones that were refused. */
  readonly counts = { droppedWrites: 0, skippedWrites: 0, refusedCreations: 0, forgottenDeletions: 0 };
  readonly #history: History;
  /** The latest deletion of each key under a policy, even if the key has been created again. */
  readonly #latest = new Map<string, { readonly deletedAt?: number; readonly revision: number }>();
  /** The keys whose latest deletion may or may not be remembered. */
  readonly #doubtful = new Set<string>();
  /** The times to which the last restore may have moved these keys' deletions. */
  readonly #laterTimes = new Map<string, number>();

  constructor(history: History) {
    this.#history = history;
  }

  /** Returns whether the policy existed. */
  change(command: RequestOf<'set-policy' | 'remove-policy'>): boolean {
    const state = this.#history.at();
    const existing = state.policies.find((policy) => hasSameKeys(policy, command));
    const policies = state.policies.filter((policy) => policy !== existing);
    if (command.type === 'set-policy') {
      const { type: _, ...settings } = command;
      policies.push({ ...settings, droppedTotal: existing?.droppedTotal ?? 0 });
    }
    this.#history.add({ ...state, policies });
    return existing !== undefined;
  }

  /** The policies once they have counted a dropped write for each of these IDs. */
  afterDrops(ids: readonly string[]): readonly Policy[] {
    const state = this.#history.at();
    if (ids.length === 0) return state.policies;
    this.counts.droppedWrites += ids.length;
    return state.policies.map((policy) => {
      const count = ids.filter((id) => policyOf(state, id) === policy).length;
      return { ...policy, droppedTotal: policy.droppedTotal + count };
    });
  }

  noteDeletions(deletions: ReadonlyMap<string, number | undefined>, revision: number): void {
    for (const [id, deletedAt] of deletions) if (deletedAt !== undefined) this.#latest.set(id, { deletedAt, revision });
  }

  /** Tombstones outlast a recovery that drops all sessions, so a new model must ask for those of these keys. */
  inherit(ids: readonly string[]): void {
    for (const id of ids) this.#latest.set(id, { revision: 0 });
    this.noteRemovals(ids);
  }

  /** An eviction or a restore removes a key without a tombstone, so one from an earlier deletion may apply again. */
  noteRemovals(ids: Iterable<string>): void {
    for (const id of ids) if (this.#latest.has(id)) this.#doubtful.add(id);
  }

  /**
   * Call once the history has the state after the restore. If that skips a session for a missed deletion, an older
   * final deletion of its ID moves to just after the session's creation.
   */
  noteRestore({ mode, backup }: Pick<Restore, 'mode' | 'backup'>): void {
    const [state, backedUp] = [this.#history.at(), this.#history.at(backup)];
    if (mode === 'replace') this.noteRemovals([...state.ids()].filter((id) => state.deletedAt(id) === undefined));
    for (const [id, { deletedAt }] of this.#latest) {
      const createdAt = backedUp.get(id)?.createdAt;
      if (createdAt !== undefined && deletedAt !== undefined && createdAt > deletedAt)
        this.#laterTimes.set(id, createdAt + 1);
    }
  }

  /** A cutoff may end the protection of the deletions up to its revision, and of no others. */
  noteCutoff(revision: number): void {
    for (const [id, deletion] of this.#latest) if (deletion.revision <= revision) this.#doubtful.add(id);
  }

  /** Copies from a node whether it remembers each doubtful deletion. */
  settle(tombstoneOf: Parameters<ApplyObserver>[3]): void {
    for (const [id, deletedAt] of this.#laterTimes) {
      const [latest, tombstone] = [this.#latest.get(id), tombstoneOf(id)];
      if (latest === undefined || !tombstone?.isFinal || tombstone.deletedAt !== deletedAt) continue;
      this.#latest.set(id, { ...latest, deletedAt });
      this.#doubtful.add(id);
    }
    this.#laterTimes.clear();
    if (this.#doubtful.size === 0) return;
    const state = this.#history.at();
    const deletions = new Map<string, number | undefined>();
    for (const id of this.#doubtful) {
      const [latest, tombstone] = [this.#latest.get(id), tombstoneOf(id)];
      const deletedAt = tombstone?.isFinal ? (latest?.deletedAt ?? tombstone.deletedAt) : undefined;
      if (deletedAt === undefined) this.#latest.delete(id);
      else if (latest !== undefined) this.#latest.set(id, { ...latest, deletedAt });
      if (deletedAt === undefined && state.deletedAt(id) !== undefined) this.counts.forgottenDeletions += 1;
      deletions.set(id, deletedAt);
    }
    this.#doubtful.clear();
    this.#history.add(state, [], deletions);
  }

  /** Whether a `list-policies` response shows one of the states from `from` to `to`. */
  explains(items: readonly PolicyInfo[], from: Position, to: Position): boolean {
    const textOf = (policies: readonly Policy[]): string =>
      policies
        .map(({ pattern, db, stayDeletedMs, touchAfterMs, touchAfterPercent, droppedTotal }) =>
          [pattern, db, stayDeletedMs, touchAfterMs, touchAfterPercent, droppedTotal].join(),
        )
        .sort()
        .join('\n');
    for (let at = from; at <= to; at += 1) if (textOf(this.#history.at(at).policies) === textOf(items)) return true;
    return false;
  }
}
