/** Rewrites a survivor's snapshot into the first state of a recovered cluster. */
import { encodeArray } from '@holdfast/protocol';
import type { SnapshotMeta } from '@holdfast/raft';
import type { HashBytes } from '../hash.ts';
import { decodeState, encodeState, type MachineState } from '../machine-state.ts';
import { MemberTable } from '../member-table.ts';
import { ShardCounters } from '../records/shard-counters.ts';
import type { LoginChoice } from '../restore/logins.ts';
import type { MissState } from '../restore/miss-state.ts';
import type { MemberRecord } from '../types.ts';
import { damagedSnapshot, type Item, itemKinds, toChunks } from './snapshot-items.ts';
import { encodePreamble, preambles } from './snapshot-preamble.ts';
import { verifiedItems } from './verified-items.ts';

interface RecoveredState {
  readonly meta: SnapshotMeta;
  readonly survivor: MemberRecord;
  readonly revision: number;
  readonly dropSessions: boolean;
  readonly loginChoice?: LoginChoice | undefined;
}

const sessionKinds: readonly number[] = [itemKinds.session, itemKinds.userIndex, itemKinds.access];

/**
 * Applies `recovered` to a snapshot, drops backups' requests to retain the log, and recounts quota usage. Everything
 * else is kept, so a retried write is still applied once and tokens stay valid.
 * @throws {RequestError} CORRUPT, UPGRADE_REQUIRED, VALIDATION
 */
export function recoveredSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  recovered: RecoveredState,
  hashBytes: HashBytes,
): AsyncIterable<Uint8Array> {
  let hash = 0;
  const item = (kind: number, payload: Uint8Array): Item => {
    hash = hashBytes(payload, hash) >>> 0;
    return { kind, parts: [payload] };
  };
  async function* items(): AsyncGenerator<Item[]> {
    let state: MachineState | undefined;
    for await (const { kind, payload } of verifiedItems(preambles.state, chunks, hashBytes)) {
      if (kind === itemKinds.state) {
        state = rewrite(decodeState(payload), recovered);
        yield [
          item(itemKinds.preamble, encodePreamble(preambles.state, state.version)),
          item(kind, encodeState(state)),
        ];
      } else if (!recovered.dropSessions || !sessionKinds.includes(kind)) {
        yield [item(kind, payload)];
      }
    }
    if (state === undefined) throw damagedSnapshot('the state record is missing');
    yield [item(itemKinds.trailer, encodeArray([hash, ...state.counters.export()]))];
  }
  return toChunks(items());
}

function rewrite(state: MachineState, recovered: RecoveredState): MachineState {
  const { meta, survivor, revision, dropSessions, loginChoice } = recovered;
  const { members, counters } = state;
  const formerIds = [...members.removedIds(), ...members.all().map(({ nodeId }) => nodeId)];
  // Recount quota usage, because sessions may have been dropped or lost to damage.
  state.quotas.recount(meta.index);
  return {
    ...state,
    appliedIndex: meta.index,
    appliedTerm: meta.term,
    revision,
    // An earlier backup may hold logins that this node lacks, and whose logouts are lost.
    lastRestoreRevision: loginChoice === 'keep' ? state.lastRestoreRevision : revision,
    members: MemberTable.import({
      nextNodeId: members.nextNodeId,
      conf: meta.conf,
      removedIds: formerIds.filter((nodeId) => nodeId !== survivor.nodeId),
      members: [survivor],
    }),
    counters: dropSessions ? new ShardCounters(counters.shards) : counters,
    misses: dropSessions ? withoutPendingSalvage(state.misses) : state.misses,
    holds: [],
  };
}

/**
 * After losing sessions to disk damage, the cluster expects a backup to be merged. This cancels that, because the
 * operator has dropped all sessions on purpose. Deletions are still recorded, so that a merge cannot undo them.
 */
function withoutPendingSalvage(misses: MissState): MissState {
  if (misses.salvageRevision === 0) return misses;
  return { ...misses, sinceRevision: misses.salvageRevision };
}
