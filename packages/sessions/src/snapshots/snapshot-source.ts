import { encodeArray, RequestError, sinceVersion } from '@holdfast/protocol';
import type { SnapshotMeta } from '@holdfast/raft';
import type { Engine } from '@holdfast/storage';
import { KEY_PREFIX_BYTES, Pacer, type Row } from '@holdfast/tables';
import { clientRange, stagedRange } from '../engine/keys.ts';
import type { CheckpointView } from '../engine/table-store.ts';
import type { HashBytes } from '../hash.ts';
import { decodeState, encodeState, infoOf, type MachineState, type StateInfo } from '../machine-state.ts';
import { MemberTable } from '../member-table.ts';
import { isAccessOf } from '../records/access-table.ts';
import { hasStoredChunks, isMoving } from '../restore/restore-state.ts';
import { isDropped, TOMBSTONE_BYTES, tombstoneIn } from '../restore/tombstones.ts';
import { TokenTable } from '../token-table.ts';
import type { MachineVersions } from '../versions.ts';
import { type BlockTable, writeBlockItems } from './block-items.ts';
import { writeFixedItem, writeRowItem, writeSessionItem, writeUserIndexItem } from './row-items.ts';
import { SnapshotItemWriter } from './snapshot-item-writer.ts';
import { itemKinds } from './snapshot-items.ts';
import { encodePreamble, preambles } from './snapshot-preamble.ts';
import { generationsOf } from './state-audit.ts';

const nobody = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

export interface SnapshotOptions {
  /** Omits the cluster's members, the tokens, and backups' requests to retain the log. */
  readonly withoutMembers?: boolean;
  /** Sends the tables as raw blocks instead of row by row, if the cluster's version allows it. For transfers to peers. */
  readonly prefersBlocks?: boolean;
}

export interface StateSnapshot {
  readonly meta: SnapshotMeta;
  readonly about: StateInfo;
  /** At most 256 KiB each. */
  readonly chunks: AsyncIterable<Uint8Array>;
  readonly release: () => Promise<void>;
}

export interface ReadingPorts {
  readonly engine: Engine;
  readonly hashBytes: HashBytes;
  readonly yieldTurn: () => Promise<void>;
  /** The work, in bytes, between two calls of `yieldTurn`. */
  readonly sliceBytes?: number | undefined;
  readonly versions: MachineVersions;
}

/** Streams a checkpoint. The last chunk is produced only if the rows match the counters and hashes. */
export function takeSnapshot(view: CheckpointView, ports: ReadingPorts, options: SnapshotOptions): StateSnapshot {
  const state = decodeState(view.state, ports.versions);
  // A restore may have committed since the snapshot was requested, leaving this checkpoint only partly restored.
  if (isMoving(state.restore)) {
    view.close();
    throw new RequestError({ code: 'NOT_READY', problem: 'a restore is being applied' });
  }
  const meta = { index: state.appliedIndex, term: state.appliedTerm, conf: state.members.conf };
  if (options.withoutMembers) {
    state.members = new MemberTable(nobody);
    state.holds = [];
    state.tokens = state.version >= sinceVersion.revokedTokens ? state.tokens.withoutVerifiers() : new TokenTable();
  }
  async function* chunks(): AsyncGenerator<Uint8Array> {
    const writer = new SnapshotItemWriter(ports.hashBytes);
    writer.add(itemKinds.preamble, encodePreamble(preambles.state, state.version));
    writer.add(itemKinds.state, encodeState(state));
    const read = options.prefersBlocks && state.version >= sinceVersion.blockSnapshots ? readBlocks : readRows;
    for await (const _slice of read(view, state, ports, writer)) yield* writer.takeChunks();
    writer.add(itemKinds.trailer, encodeArray([writer.hash, ...state.counters.export()]));
    yield* writer.takeChunks(true);
  }
  return { meta, about: infoOf(state), chunks: chunks(), release: async () => view.close() };
}

/** Reads and checks everything that a snapshot would, then closes the view. @throws {StorageError} `ENGINE_DAMAGED` */
export async function verifyState(view: CheckpointView, ports: ReadingPorts): Promise<void> {
  try {
    for await (const _slice of readRows(view, decodeState(view.state, ports.versions), ports)) {
      // Reading performs the checks.
    }
  } finally {
    view.close();
  }
}

/** Checks the rows against the counters and hashes, and passes them to the writer, if any. Yields at intervals. */
async function* readRows(
  { tables }: CheckpointView,
  state: MachineState,
  ports: ReadingPorts,
  writer?: SnapshotItemWriter,
): AsyncGenerator<unknown> {
  const pacer = new Pacer(ports.yieldTurn, ports.sliceBytes);
  const generations = generationsOf(state);
  const emit = (kind: number, write: typeof writeSessionItem, row: Row, overflow?: Uint8Array): void => {
    if (writer === undefined) return;
    write(writer.begin(kind), row, overflow);
    writer.end();
  };
  yield* readClients(tables, pacer, writer);
  yield* tables.spilledClients.scan({}, pacer, (row) =>
    writer?.add(itemKinds.spilledClient, row.bytes.subarray(row.keyAt, row.end)),
  );
  for (const { userIndexes, userIndexKind, audit } of generations) {
    yield* tables[userIndexes].scan({}, pacer, (row) => {
      audit.userIndex(row);
      emit(userIndexKind, writeUserIndexItem, row);
    });
  }
  if (hasStoredChunks(state.restore))
    yield* tables.system.scan(stagedRange, pacer, systemItem(itemKinds.staged, writer));
  yield* tables.tombstones.scan({}, pacer, (row) => {
    // Skip expired and dropped tombstones: nodes remove them at different times, but their snapshots must be equal.
    const tombstone = tombstoneIn(row);
    if (tombstone.untilMs <= state.logTimeMs || isDropped(tombstone, state.cutoff.revision)) return;
    const isTimed = row.end - row.valueAt > TOMBSTONE_BYTES;
    emit(isTimed ? itemKinds.timedTombstone : itemKinds.tombstone, writeFixedItem, row);
  });
  yield* tables.misses.scan({}, pacer, (row) => emit(itemKinds.missedDeletions, writeRowItem, row));
  for (const { sessions, sessionKind, audit } of generations) {
    const view = tables[sessions];
    const join = sessions === 'sessions' ? tables.accesses : undefined;
    yield* view.scan({ join }, pacer, (row, access) => {
      const overflow = view.overflowOf(row);
      if (overflow !== undefined) pacer.spend(8, overflow.length);
      audit.session(row, overflow);
      if (access !== undefined && isAccessOf(access, row)) emit(itemKinds.access, writeFixedItem, access);
      emit(sessionKind, writeSessionItem, row, overflow);
    });
    checkAudit(audit, ports);
  }
}

/** Like `readRows`, with the same audit, but passes the tables to the writer as raw blocks instead of row by row. */
async function* readBlocks(
  view: CheckpointView,
  state: MachineState,
  ports: ReadingPorts,
  writer: SnapshotItemWriter,
): AsyncGenerator<unknown> {
  const { tables } = view;
  const pacer = new Pacer(ports.yieldTurn, ports.sliceBytes);
  const generations = generationsOf(state);
  const audits = new Map<BlockTable, (row: Row) => void>();
  for (const { sessions, userIndexes, audit } of generations) {
    audits.set(userIndexes, (row) => audit.userIndex(row));
    audits.set(sessions, (row) => {
      const overflow = tables[sessions].overflowOf(row);
      if (overflow !== undefined) pacer.spend(8, overflow.length);
      audit.session(row, overflow);
    });
  }
  yield* writeBlockItems(view, writer, pacer, (table) => audits.get(table));
  for (const { audit } of generations) checkAudit(audit, ports);
  yield* readClients(tables, pacer, writer);
  if (hasStoredChunks(state.restore))
    yield* tables.system.scan(stagedRange, pacer, systemItem(itemKinds.staged, writer));
}

function readClients(
  tables: CheckpointView['tables'],
  pacer: Pacer,
  writer?: SnapshotItemWriter,
): AsyncGenerator<unknown> {
  return tables.system.scan(clientRange, pacer, systemItem(itemKinds.client, writer));
}

function systemItem(kind: number, writer: SnapshotItemWriter | undefined): (row: Row) => void {
  return (row) => writer?.add(kind, row.bytes.subarray(row.keyAt + KEY_PREFIX_BYTES, row.end));
}

function checkAudit(audit: { problem(): string | undefined }, { engine }: ReadingPorts): void {
  const problem = audit.problem();
  if (problem !== undefined) throw engine.reportDamage(`the storage engine has lost records: ${problem}`);
}
