import type { Row } from '@holdfast/tables';
import { HIDDEN_ID_BYTE, textOf } from '../bytes.ts';
import { CollectionAudit } from '../collections/collection-audit.ts';
import type { MachineState } from '../machine-state.ts';
import { headFlags } from '../records/record-codec.ts';
import { hasFlag } from '../records/session-format.ts';
import { ShardCounters } from '../records/shard-counters.ts';
import { recordOf } from '../records/stored-record.ts';
import { indexedCount } from '../records/user-indexes.ts';
import { isMoving } from '../restore/restore-state.ts';
import { itemKinds } from './snapshot-items.ts';

/** The tables and snapshot item kinds of either the live sessions, or those that a restore is staging. */
interface AuditedGeneration {
  readonly sessions: 'sessions' | 'stagedSessions';
  readonly userIndexes: 'userIndexes' | 'stagedUserIndexes';
  readonly sessionKind: number;
  readonly userIndexKind: number;
  readonly audit: StateAudit;
}

/** The live sessions and, if a restore is staging sessions in separate tables, those too, each with a new audit. */
export function generationsOf({ counters, restore }: MachineState): AuditedGeneration[] {
  const live: AuditedGeneration = {
    sessions: 'sessions',
    userIndexes: 'userIndexes',
    sessionKind: itemKinds.session,
    userIndexKind: itemKinds.userIndex,
    audit: new StateAudit(counters, !isMoving(restore)),
  };
  if (!restore?.generation) return [live];
  const staged: AuditedGeneration = {
    sessions: 'stagedSessions',
    userIndexes: 'stagedUserIndexes',
    sessionKind: itemKinds.stagedSession,
    userIndexKind: itemKinds.stagedUserIndex,
    audit: new StateAudit(restore.generation.counters, false),
  };
  return [live, staged];
}

/** Recomputes the session counters and hashes from the rows, and compares them with the stored values. */
class StateAudit {
  readonly #expected: ShardCounters;
  readonly #found: ShardCounters;
  readonly #collections: CollectionAudit | undefined;
  #sessionsOfUsers = 0;
  #indexed = 0;

  /** @param hasWholeCollections false while a restore may have written only part of a Redis collection */
  constructor(expected: ShardCounters, hasWholeCollections: boolean) {
    this.#expected = expected;
    this.#found = new ShardCounters(expected.shards);
    this.#collections = hasWholeCollections ? new CollectionAudit() : undefined;
  }

  session(row: Row, overflow?: Uint8Array): void {
    const isHidden = row.bytes[row.keyAt] === HIDDEN_ID_BYTE;
    const record = recordOf(row, isHidden ? textOf(row.key) : '');
    this.#found.add(record);
    if (hasFlag(row.view, row.valueAt, headFlags.user)) this.#sessionsOfUsers += 1;
    const { id, collectionBytes } = record;
    if (isHidden || collectionBytes > 0) this.#collections?.add({ id, collectionBytes, data: overflow ?? record.data });
  }

  userIndex({ view, valueAt }: Row): void {
    this.#indexed += indexedCount(view, valueAt);
  }

  /** Describes the first inconsistency, if any. Call after the last row. */
  problem(): string | undefined {
    const [found, expected] = [this.#found, this.#expected];
    if (!found.equals(expected)) {
      return `state hash mismatch: found ${found.totalSessions()} sessions (${found.totalBytes()} bytes), expected ${expected.totalSessions()} (${expected.totalBytes()} bytes)`;
    }
    if (this.#indexed !== this.#sessionsOfUsers) {
      return `${this.#sessionsOfUsers} sessions have a user, but the per-user indexes list ${this.#indexed}`;
    }
    return this.#collections?.problem();
  }
}
