/**
 * The rule that keeps deleted sessions deleted. Commands meet it in `admit-creation.ts`.
 *
 * A deletion is final if a command removes a live session that a policy covers, and leaves it missing. A command that
 * stores the ID again has only replaced the session. Expiry and eviction are not deletions. The session's tombstone
 * records that its deletion is final, and until the policy's time has passed, no write creates a session with that ID:
 * - An unconditional write succeeds without effect, as if the session had been evicted at once. An error would fail a
 *   web request after its work is done.
 * - A write that depends on the session being missing is refused, because it may be taking a lock.
 * - The leader also refuses a Redis command that creates a list, sorted set or stream, because it may be adding a job.
 */
import { HOUSEKEEPING_TAG, IdMap } from '@holdfast/protocol';
import type { MachineState } from '../machine-state.ts';
import { isLive } from '../records/session-record.ts';
import type { Tombstones } from '../restore/tombstones.ts';
import type { SessionRecord } from '../types.ts';
import type { Policy } from './policy-table.ts';
import { RepeatedDrops } from './repeated-drops.ts';

interface FinalDeletion {
  readonly policy: Policy;
  readonly deletedAt: number;
}

export class FinalDeletions {
  readonly #state: MachineState;
  readonly #tombstones: Tombstones;
  readonly #repeatedDrops = new RepeatedDrops();
  /** The sessions that the running command has deleted under a policy. Undefined marks those that it stored again. */
  #deleted: IdMap<{ readonly idHash: number; readonly policy: Policy } | undefined> | undefined;

  constructor(state: MachineState, tombstones: Tombstones) {
    this.#state = state;
    this.#tombstones = tombstones;
  }

  /** The policy under which removing this session counts as a deletion, if any. */
  policyOfRemoval(record: SessionRecord, timeMs: number): Policy | undefined {
    if (!isLive(record, timeMs)) return undefined;
    const policy = this.#state.policies.policyOf(record.id);
    return policy === undefined || record.tags.includes(HOUSEKEEPING_TAG) ? undefined : policy;
  }

  noteRemoved(record: SessionRecord, timeMs: number): void {
    const policy = this.policyOfRemoval(record, timeMs);
    if (policy === undefined) return;
    this.#deleted ??= new IdMap();
    this.#deleted.set(record.id, { idHash: record.idHash, policy });
  }

  noteStored(id: string): void {
    this.#deleted?.set(id, undefined);
  }

  endCommand(timeMs: number): void {
    if (this.#deleted === undefined) return;
    for (const [id, deleted] of this.#deleted) {
      if (deleted === undefined) continue;
      this.#tombstones.makeFinal({ id, idHash: deleted.idHash }, timeMs, deleted.policy.settings.stayDeletedMs);
    }
    this.#deleted = undefined;
  }

  /** The deletion that keeps this ID from being created, provided that no session is stored under it. */
  find(id: string, idHash: number, timeMs: number): FinalDeletion | undefined {
    const policy = this.#state.policies.policyOf(id);
    const tombstone = policy && this.#tombstones.get({ id, idHash }, timeMs);
    if (policy === undefined || tombstone?.isFinal !== true) return undefined;
    const { deletedAt } = tombstone;
    return timeMs < deletedAt + policy.settings.stayDeletedMs ? { policy, deletedAt } : undefined;
  }

  countDrop(id: string, idHash: number, timeMs: number): void {
    const policy = this.#state.policies.policyOf(id);
    if (policy === undefined) return;
    // Redis commands that were executed together may have deleted the key too, in which case it has no final tombstone yet.
    const deletedAt = this.find(id, idHash, timeMs)?.deletedAt ?? timeMs;
    policy.countDrop(deletedAt, timeMs);
    if (this.#repeatedDrops.add(idHash, deletedAt, timeMs)) policy.repeatedDropAt = timeMs;
  }
}
