import { sinceVersion } from '@holdfast/protocol';
import type { Engine, EngineWrite } from '@holdfast/storage';
import {
  BlockIo,
  type BlockOptions,
  type EncodedState,
  entryBytes,
  keyOf,
  Manifest,
  Pacer,
  type Root,
  type RunSet,
  SparseRunSet,
  type StoredTable,
  Table,
  TableCaches,
  type TableFormat,
  TableView,
  writeChanges,
} from '@holdfast/tables';
import { spilledClientFormat } from '../clients/spilled-format.ts';
import type { HashBytes } from '../hash.ts';
import { encodeState, type MachineState } from '../machine-state.ts';
import { sessionFormat } from '../records/session-format.ts';
import { timedTombstoneBytesAt, tombstoneFormat } from '../restore/tombstones.ts';
import { TombstoneSweep } from './tombstone-sweep.ts';

const DEFAULT_MEMORY_BYTES = 256 * 1_048_576;
/** Bytes that compaction may move for each byte that a checkpoint wrote. */
const COMPACTION_FACTOR = 2;
/** Multiplies the compaction budget of the tombstone table, which needs more merges to keep its lookups fast. */
const TOMBSTONE_WEIGHT = 3;
/** Compaction after a cutoff counts as finished at this share of live tombstone bytes. It never reaches all. */
const RECLAIMED_SHARE = 0.75;

/** In the order in which checkpoints list them. `system` holds clients, events, the history and restore chunks. */
const tableNames = [
  'sessions',
  'userIndexes',
  'stagedSessions',
  'stagedUserIndexes',
  'tombstones',
  'system',
  'spilledClients',
  'accesses',
  'misses',
] as const;
type TableName = (typeof tableNames)[number];
/** The state machine version that added each table to checkpoints. Unlisted tables exist in all versions. */
const tableSince: Partial<Record<TableName, number>> = {
  spilledClients: sinceVersion.spilledClients,
  accesses: sinceVersion.accessTable,
  misses: sinceVersion.mergeRule,
};
type Tables = Record<TableName, Table>;
type StoredTables = Record<TableName, StoredTable>;

export interface TableStoreOptions {
  readonly hashBytes: HashBytes;
  readonly memoryBytes?: number;
  readonly blocks?: Partial<BlockOptions>;
  readonly yieldTurn?: () => Promise<void>;
}

/** Estimates for one node. A tombstone that has expired or was replaced counts until a checkpoint removes it. */
export interface TombstoneUsage {
  readonly count: number;
  /** In the engine, before compression. */
  readonly storedBytes: number;
  readonly memoryBytes: number;
}

/** The last checkpoint, frozen until it is closed. */
export interface CheckpointView {
  readonly state: Uint8Array;
  readonly tables: Readonly<Record<TableName, TableView>>;
  readonly close: () => void;
}

/** All tables of a machine. `checkpoint`, `compact` and `openCheckpoint` must not overlap. */
export class TableStore {
  readonly io: BlockIo;
  readonly tables: Tables;
  readonly pacer: Pacer;
  readonly caches: TableCaches<TableName>;
  readonly tombstoneSweep: TombstoneSweep;
  readonly #manifest: Manifest;
  readonly #tombstoneRuns: SparseRunSet;
  readonly #specs: Readonly<Record<TableName, readonly [format: TableFormat, cacheShare: number]>>;
  #committed: { readonly state: EncodedState; readonly tables: StoredTables } | undefined;
  /** By table: bytes written by checkpoints since the last compaction step. */
  readonly #writtenBytes = byName(() => 0);

  constructor(engine: Engine, shards: number, options: TableStoreOptions) {
    const { memoryBytes = DEFAULT_MEMORY_BYTES, yieldTurn = () => Promise.resolve() } = options;
    this.io = new BlockIo(engine, options.blocks);
    this.pacer = new Pacer(yieldTurn, this.io.options.batchBytes);
    this.#manifest = new Manifest(this.io);
    const sparse = { valueBytesAt: timedTombstoneBytesAt, cacheBytes: memoryBytes };
    this.#tombstoneRuns = new SparseRunSet(this.io, tombstoneFormat, sparse);
    this.tombstoneSweep = new TombstoneSweep(this.#tombstoneRuns);
    const sessions = sessionFormat(shards, options.hashBytes);
    const plain = { partitions: 1 };
    this.#specs = {
      sessions: [sessions, 1],
      userIndexes: [plain, 1 / 16],
      stagedSessions: [sessions, 0],
      // This cache is large, because a restore visits users in random order and each miss reads a block.
      stagedUserIndexes: [plain, 1 / 3],
      tombstones: [tombstoneFormat, 0],
      system: [plain, 0],
      spilledClients: [spilledClientFormat, 0],
      // The cache of sessions' read counts may take half of the session cache's memory. Its misses cost more, because
      // one node serves a read, but every node counts it.
      accesses: [{ partitions: shards }, 1 / 2],
      misses: [plain, 0],
    };
    const shares = byName((name) => this.#specs[name][1]);
    this.caches = new TableCaches(() => this.tables, shares, memoryBytes);
    this.tables = byName((name) => this.#newTable(name));
    this.#shareCache();
  }

  /** Memory held by changes since the last checkpoint. */
  get dirtyBytes(): number {
    let sizeBytes = 0;
    for (const name of tableNames) sizeBytes += this.tables[name].changes.sizeBytes;
    return sizeBytes;
  }

  get tombstoneUsage(): TombstoneUsage {
    const { changes } = this.tables.tombstones;
    const { segments, memoryBytes } = this.#tombstoneRuns;
    const pending = changes.lists.reduce((sum, list) => sum + list.length, 0);
    const storedBytes = segments.reduce((sum, { sizeBytes, rows }) => sum + sizeBytes + rows * entryBytes.expiring, 0);
    return {
      count: segments.reduce((sum, { liveRows }) => sum + liveRows, pending),
      storedBytes,
      memoryBytes: memoryBytes + changes.sizeBytes + (this.io.engine.kind === 'memory' ? storedBytes : 0),
    };
  }

  /** The size of all tables in the engine, before compression. */
  get storedBytes(): number {
    const segments = Object.values(this.tables).flatMap(({ stored, overflow }) => [
      ...stored.segments,
      ...overflow.segments,
    ]);
    return segments.reduce((sum, { sizeBytes, rows }) => sum + sizeBytes + rows * entryBytes.expiring, 0);
  }

  /** Whether background work is still to free much of the space of the tombstones up to this cutoff. */
  isReclaiming(cutoffRevision: number, canCompact: boolean): boolean {
    const sweep = this.tombstoneSweep;
    if (sweep.cutoffRevision < cutoffRevision || sweep.hasWork || this.#manifest.hasObsolete) return true;
    const { runs } = this.#tombstoneRuns;
    return canCompact && runs.reduce((sum, run) => sum + run.liveBytes - RECLAIMED_SHARE * run.sizeBytes, 0) < 0;
  }

  /** Whether the tables differ from the last checkpoint, or there is none. */
  get hasChanges(): boolean {
    const isReplaced = (name: TableName): boolean => this.tables[name].stored !== this.#committed?.tables[name].stored;
    return this.dirtyBytes > 0 || tableNames.some(isReplaced);
  }

  /** The approximate limit on what the next `compact` writes. 0 if there is nothing to compact. */
  compactionBytes(isIdle: boolean): number {
    return this.#compactions(isIdle).reduce((sum, { budgetBytes }) => sum + budgetBytes, 0);
  }

  /** Whether there are dropped tombstones to remove, or obsolete blocks that no open view needs any more. */
  get hasGarbage(): boolean {
    return this.#manifest.hasGarbage || this.tombstoneSweep.hasWork;
  }

  /** Frees and evicts cache entries. This invalidates all addresses and values that the tables have returned. */
  freeMemory(): void {
    for (const name of tableNames) this.tables[name].entries.freeMemory();
  }

  /** Replaces a table in constant time. Open views and a running checkpoint keep the old one. */
  replace(name: Exclude<TableName, 'tombstones'>, by = this.#newTable(name)): void {
    this.tables[name].freezeViews();
    this.tables[name] = by;
    by.entries.memoryBytes = this.caches.bytesOf(name);
    this.#shareCache();
  }

  #shareCache(): void {
    this.tables.sessions.entries.sharesWith = this.tables.accesses.entries;
  }

  #newTable(name: TableName): Table {
    const stored = name === 'tombstones' ? this.#tombstoneRuns : undefined;
    return new Table(this.io, this.#specs[name][0], this.caches.bytesOf(name), stored);
  }

  async load(root: Root): Promise<void> {
    await this.#manifest.load(root, runSetsOf(this.tables, root.state), this.pacer);
    this.#committed = { state: root.state, tables: byName((name) => this.tables[name].withoutEntries()) };
  }

  /**
   * Writes the state and the tables as they are at the call. They may change while it runs.
   * @param systemWrites changes to the system table, which must not be changed in any other way meanwhile
   */
  async checkpoint(machine: MachineState, systemWrites: readonly Iterable<EngineWrite>[] = []): Promise<void> {
    const { pacer } = this;
    const { logTimeMs } = machine;
    const cutoffRevision = machine.cutoff.revision;
    const state = { version: machine.version, bytes: encodeState(machine) };
    const tables = { ...this.tables };
    const freeze = ({ changes }: Table) => (changes.sizeBytes > 0 ? changes.begin() : undefined);
    const frozen = byName((name) => (name === 'system' ? undefined : freeze(tables[name])));
    for (const writes of systemWrites) {
      for (const write of writes) {
        const value = write.type === 'put' ? write.value : undefined;
        tables.system.set(keyOf(write.key), value);
        if (pacer.spend(4, value?.length)) await pacer.pause();
      }
    }
    frozen.system = freeze(tables.system);
    for (const name of tableNames) {
      const [table, changes] = [tables[name], frozen[name]];
      if (changes !== undefined) this.#writtenBytes[name] += await writeChanges(table, changes, pacer);
      table.stored.releaseBlocks();
      if (table.format.discardsExpired) await table.stored.removeExpired(logTimeMs, pacer);
    }
    await this.#manifest.commit(state, runSetsOf(tables, state));
    this.#committed = { state, tables: byName((name) => tables[name].withoutEntries()) };
    this.tombstoneSweep.onCheckpoint(cutoffRevision);
  }

  /** Writes the changes without committing them, for a bulk load that does not fit into memory. */
  async spill(): Promise<void> {
    for (const table of Object.values(this.tables)) await writeChanges(table, table.changes.begin(), this.pacer);
    await this.io.drain();
  }

  /** One step of compaction, in proportion to what checkpoints wrote since the previous step. */
  async compact(isIdle: boolean, isInterrupted: () => boolean): Promise<void> {
    const compactions = isInterrupted() ? [] : this.#compactions(isIdle);
    for (const name of tableNames) this.#writtenBytes[name] = 0;
    if (this.#committed === undefined || (compactions.length === 0 && !this.hasGarbage)) return;
    if (this.tombstoneSweep.hasWork) await this.tombstoneSweep.step(this.pacer);
    for (const { compactor, budgetBytes, isEager } of compactions) {
      await compactor.step(budgetBytes, { isIdle: isEager, isInterrupted, pacer: this.pacer });
    }
    await this.#manifest.commit(this.#committed.state, runSetsOf(this.#committed.tables, this.#committed.state));
  }

  openCheckpoint(): CheckpointView | undefined {
    const committed = this.#committed;
    if (committed === undefined) return undefined;
    const tables = byName((name) => new TableView(committed.tables[name]));
    const close = () => {
      for (const name of tableNames) tables[name].close();
    };
    return { state: committed.state.bytes, tables, close };
  }

  #compactions(isIdle: boolean) {
    return tableNames.flatMap((name) => {
      // Do not compact a restore's uncommitted sessions: no request scans them, and the restore may be abandoned.
      if (name === 'stagedSessions') return [];
      // A merge would move dropped tombstones into segments that the sweep does not visit.
      if (name === 'tombstones' && this.tombstoneSweep.hasWork) return [];
      // After a cutoff, space matters more than the cost of compaction.
      const isEager = isIdle || (name === 'tombstones' && this.tombstoneSweep.cutoffRevision > 0);
      const writtenBytes = this.#writtenBytes[name] * (name === 'tombstones' ? TOMBSTONE_WEIGHT : 1);
      const budgetBytes = COMPACTION_FACTOR * Math.max(writtenBytes, this.io.options.segmentBytes);
      const compactors = this.#committed?.tables[name].compactors ?? [];
      return compactors
        .filter((compactor) => compactor.hasWork(isEager))
        .map((compactor) => ({ compactor, isEager, budgetBytes: Math.min(budgetBytes, compactor.liveBytes + 1) }));
    });
  }
}

function byName<Value>(make: (name: TableName) => Value): Record<TableName, Value> {
  return Object.fromEntries(tableNames.map((name) => [name, make(name)])) as Record<TableName, Value>;
}

function runSetsOf(tables: StoredTables, { version }: EncodedState): RunSet[] {
  const names = tableNames.filter((name) => version >= (tableSince[name] ?? 0));
  return names.flatMap((name) => [tables[name].stored, tables[name].overflow]);
}
