import { invariant } from '@holdfast/base';
import type { Answers, EventCursor, EventFilter, EventPage, ListFilter, RequestIdentity } from '@holdfast/protocol';
import type { ConfState, LogIndex, NodeId, Term } from '@holdfast/raft';
import type { Engine, EnginePair } from '@holdfast/storage';
import { closed, type Rest } from '@holdfast/tables';
import { isHiddenId } from './bytes.ts';
import type { ClientTable } from './clients/client-table.ts';
import { HiddenRecords } from './collections/hidden-records.ts';
import type { ReadPage } from './collections/pager.ts';
import { Reclaimer } from './collections/reclaimer.ts';
import { TreeCheck } from './collections/tree-check.ts';
import { CommandRunner } from './commands/command-runner.ts';
import type { Context } from './commands/context.ts';
import { Overlay } from './commands/overlay.ts';
import { AppliedChanges } from './commands/session-changes.ts';
import { WorkMeter } from './commands/work-meter.ts';
import { Flusher } from './engine/flusher.ts';
import type { TableStore } from './engine/table-store.ts';
import { TombstoneSpace } from './engine/tombstone-space.ts';
import { type CommandFilter, EntryApplier } from './entry-applier.ts';
import { EventLog, type EventPageBounds } from './events/event-log.ts';
import { RecentChanges } from './events/recent-changes.ts';
import { hashId } from './hash.ts';
import { SessionHistory } from './history/session-history.ts';
import { historyAfterSnapshot } from './history/stored-history.ts';
import { type Loaded, loadMachine, loadSystem } from './machine-loader.ts';
import { encodeState, infoOf, type MachineState, type StateInfo } from './machine-state.ts';
import { FinalDeletions } from './policies/final-deletions.ts';
import { Quotas } from './quotas/quotas.ts';
import { Contents } from './records/contents.ts';
import { LazyRecords } from './records/lazy-records.ts';
import type { RecordStore } from './records/record-store.ts';
import { logicalBytes } from './records/session-record.ts';
import { heldIndices } from './restore/backup-holds.ts';
import { RestoreStaging } from './restore/restore-staging.ts';
import { deletionRecords, Restores } from './restore/restores.ts';
import { Census } from './scans/census.ts';
import { DueFinder } from './scans/due-finder.ts';
import { type HeadVisitor, Lister, type ListPage } from './scans/lister.ts';
import { stageSnapshot } from './snapshots/snapshot-install.ts';
import {
  type ReadingPorts,
  type SnapshotOptions,
  type StateSnapshot,
  takeSnapshot,
  verifyState,
} from './snapshots/snapshot-source.ts';
import type { Applied, LogEntry, MemberRecord, Reply, SessionMachineOptions, SessionRecord } from './types.ts';
import { builtInVersions, type MachineVersions } from './versions.ts';

/** The machine that owns each engine. Opening another machine on an engine closes the previous owner. */
const owners = new WeakMap<Engine, SessionMachine>();

/**
 * The replicated state machine. `apply` is synchronous and changes memory only, and `flush` writes a checkpoint to the
 * engine. After a crash, later entries are replayed from the log.
 */
export class SessionMachine {
  readonly #store: TableStore;
  readonly #reading: ReadingPorts;
  readonly #state: MachineState;
  readonly #records: RecordStore;
  readonly #lazyRecords: LazyRecords;
  readonly #events: EventLog;
  readonly #context: Context;
  readonly #applier: EntryApplier;
  readonly #runner: CommandRunner;
  readonly #lister: Lister;
  readonly #due: DueFinder;
  readonly #clients: ClientTable;
  readonly versions: MachineVersions;
  readonly #flusher: Flusher;
  readonly restores: Restores;
  readonly tombstoneSpace: TombstoneSpace;
  readonly treeCheck: TreeCheck;
  readonly census: Census;
  readonly quotas: Quotas;
  readonly recent: RecentChanges;
  readonly history: SessionHistory;
  #isClosed = false;

  private constructor(engine: Engine, options: SessionMachineOptions, loaded: Loaded) {
    const { state, store, clients, events } = loaded;
    const { versions = builtInVersions, hashBytes, cursorSecret = '', yieldTurn = () => Promise.resolve() } = options;
    owners.set(engine, this);
    this.#store = store;
    this.#state = state;
    this.#clients = clients;
    const contents = new Contents(store, state);
    const { records, userIndexes } = contents.live;
    this.#records = records;
    this.#lazyRecords = new LazyRecords(records);
    const history = new SessionHistory(state, loaded.history, options.history, yieldTurn);
    this.history = history;
    this.#events = new EventLog(state.revision, events, options.history?.retentionMs);
    if (options.history !== undefined) this.#events.erasedRevision = history.floorRevision;
    const staging = new RestoreStaging(store.tables.system);
    const kept = {
      state,
      records,
      userIndexes,
      events: this.#events,
      history,
      contents,
      ...deletionRecords(store, state),
    };
    this.#flusher = new Flusher({ ...kept, store, clients, staging, isApplying: () => this.#applier.isApplying });
    this.tombstoneSpace = new TombstoneSpace(store, state, this.#flusher);
    this.versions = versions;
    const times = { timeMs: state.logTimeMs };
    this.recent = new RecentChanges(state.revision);
    const work = new WorkMeter(state);
    const pages = new HiddenRecords(state, records, hashBytes, work);
    const deletions = new FinalDeletions(state, kept.tombstones);
    const shared = { ...kept, work, times, recent: this.recent, pages, reclaimer: new Reclaimer(pages), deletions };
    const changes = new AppliedChanges(shared);
    this.#reading = { engine, hashBytes, yieldTurn, versions, sliceBytes: options.blocks?.batchBytes };
    this.#context = { ...shared, versions, changes, applied: changes, staging, hashBytes };
    this.restores = new Restores({ ...kept, ...this.#reading, staging, memory: store, flush: () => this.flush() });
    this.#runner = new CommandRunner(this.#context, changes);
    const applied = { context: this.#context, clients, events: this.#events, restores: this.restores };
    const { observer, erasedIndex = 0 } = options;
    this.#applier = new EntryApplier({ ...applied, runner: this.#runner, memory: store, observer, erasedIndex });
    this.#lister = new Lister({ records, userIndexes, shards: this.shards, cursorSecret, yieldTurn });
    this.treeCheck = new TreeCheck(state, records, yieldTurn, hashBytes);
    this.census = new Census(state, this.#lister, () => this.#refuseScans());
    this.quotas = new Quotas(state.quotas, this.#lister, () => this.#refuseScans());
    this.#due = new DueFinder(records, yieldTurn);
  }

  /**
   * Loads the state from `engine`, or starts a new one if the engine is empty. Closes the engine's previous machine.
   * @throws {RequestError} UPGRADE_REQUIRED, VALIDATION; {StorageError} `ENGINE_DAMAGED` if the engine must be rebuilt
   */
  static async open(engine: Engine, options: SessionMachineOptions): Promise<SessionMachine> {
    await owners.get(engine)?.close();
    return new SessionMachine(engine, options, await loadMachine(engine, options));
  }

  /**
   * Replaces the engine's contents by a snapshot, and closes its previous machine, whose history of ended sessions it
   * keeps. A failure leaves the engine empty.
   * @param chunks the output of another machine's `snapshotChunks`
   * @param eventRows the event log to keep when converting an engine from the storage format of release 0.1.0
   * @throws {RequestError} CORRUPT when totals or hashes do not match, UPGRADE_REQUIRED
   */
  static async install(
    engine: Engine,
    chunks: AsyncIterable<Uint8Array>,
    options: SessionMachineOptions,
    eventRows: readonly EnginePair[] = [],
  ): Promise<SessionMachine> {
    return (await SessionMachine.stage(engine, chunks, options))(eventRows);
  }

  /** The slow part of `install`. The returned function commits it; a crash before that leaves the engine empty. */
  static async stage(engine: Engine, chunks: AsyncIterable<Uint8Array>, options: SessionMachineOptions) {
    const previous = owners.get(engine);
    await previous?.close();
    const staged = await stageSnapshot(engine, chunks, options);
    const { state } = staged;
    return async (eventRows: readonly EnginePair[] = []): Promise<SessionMachine> => {
      const { history, rows } = historyAfterSnapshot(previous?.history.handOver(), options.history, state.revision);
      const store = await staged.commit([...eventRows, ...rows]);
      return new SessionMachine(engine, options, await loadSystem(state, store, options.history, history));
    };
  }

  get appliedIndex(): LogIndex {
    return this.#state.appliedIndex;
  }

  get appliedTerm(): Term {
    return this.#state.appliedTerm;
  }

  /** The applied index of the last checkpoint. */
  get flushedIndex(): LogIndex {
    return this.#flusher.flushedIndex;
  }

  /** The highest timestamp of any applied entry, ms since 1970; 0 before the first. */
  get logTimeMs(): number {
    return this.#state.logTimeMs;
  }

  /** Wall clock time minus `logTimeMs`. */
  get wallOffsetMs(): number {
    return this.#state.wallOffsetMs;
  }

  get stepBack(): MachineState['stepBack'] {
    return this.#state.stepBack;
  }

  /** Incremented by every command that changes a session. Restores and recoveries can raise it by more. */
  get revision(): number {
    return this.#state.revision;
  }

  get shards(): number {
    return this.#state.counters.shards;
  }

  get conf(): ConfState {
    return this.#state.members.conf;
  }

  /** Every node that has an id and was not removed, whether it is in the configuration yet or not. */
  get members(): readonly MemberRecord[] {
    return this.#state.members.all();
  }

  get tokens(): Pick<MachineState['tokens'], 'get' | 'list'> {
    return this.#state.tokens;
  }

  get revokedTokens(): Pick<MachineState['revokedTokens'], 'export'> {
    return this.#state.revokedTokens;
  }

  get policies(): Pick<MachineState['policies'], 'all' | 'list' | 'observe' | 'policyOf'> {
    return this.#state.policies;
  }

  get removedMemberIds(): readonly NodeId[] {
    return this.#state.members.removedIds();
  }

  /** The reply to an applied write, as long as it is cached. */
  replyTo(identity: RequestIdentity): Reply | undefined {
    return this.#clients.replyTo(identity);
  }

  member(nodeId: NodeId): MemberRecord | undefined {
    return this.#state.members.get(nodeId);
  }

  get info(): StateInfo {
    return infoOf(this.#state);
  }

  /** Log indices, ascending. For each, a backup has asked to retain all later entries. */
  get heldIndices(): readonly LogIndex[] {
    return heldIndices(this.#state.holds, this.#state.logTimeMs);
  }

  /** The active state machine version. All nodes change it at the same entry. */
  get version(): number {
    return this.#state.version;
  }

  /** The newest state machine version that every member of the configuration has reported it can run. */
  get commonVersion(): number {
    return this.#state.members.commonVersion;
  }

  membersBelow(version: number): readonly MemberRecord[] {
    return this.#state.members.below(version);
  }

  /** Bytes of unflushed changes to tables, restore uploads and the history. */
  get dirtyBytes(): number {
    return this.#store.dirtyBytes + this.#context.staging.dirtyBytes + this.history.dirtyBytes;
  }

  /** The usage and budget of the session cache, including flushed sessions. */
  get memory(): RecordStore['memory'] {
    return this.#records.memory;
  }

  get tombstoneUsage(): TableStore['tombstoneUsage'] {
    return this.#store.tombstoneUsage;
  }

  get cache(): TableStore['caches'] {
    return this.#store.caches;
  }

  /**
   * Applies one committed entry. Entries come in order, each once; an empty payload only advances the applied index.
   * @throws {RequestError} UPGRADE_REQUIRED for a version or command this code does not know, CORRUPT for a damaged
   *   batch. None of the entry is persisted then, and the node must stop.
   * @param revisionMax once the state reaches this revision, the entry's remaining commands are skipped. No further
   *   entry may then be applied.
   */
  apply(entry: LogEntry, revisionMax = Number.POSITIVE_INFINITY, filter?: CommandFilter): Applied {
    return this.#applier.apply(entry, revisionMax, filter);
  }

  applyConfChange(index: LogIndex, term: Term, conf: ConfState): void {
    this.#applier.applyConfChange(index, term, conf);
  }

  /**
   * The session as applied, even if it has expired: the caller must check `expiresAt`. The record is valid until the
   * next lookup or `apply`, so copy its data to keep it.
   */
  get(id: string): SessionRecord | undefined {
    return isHiddenId(id) ? undefined : this.#records.evictAndGet(id, hashId(id));
  }

  /** Returns the size of a session's data without loading large data. Like `get`, it invalidates earlier records. */
  storedBytes(id: string, withPages = false): number {
    if (this.#records.table.entries.hasNew) this.#records.freeMemory();
    const record = this.#lazyRecords.get(id, hashId(id));
    if (record === undefined) return 0;
    return withPages ? logicalBytes(record) : record.sizeBytes;
  }

  hasUntrackedSessions(user: string): boolean {
    const { userIndexes } = this.#context.contents.live;
    userIndexes.freeMemory();
    return userIndexes.hasUntracked(user);
  }

  /** Reads a page of a collection. Like `get`, it invalidates the records returned before. */
  readonly readPage: ReadPage = (id) => this.#records.evictAndGet(id, hashId(id))?.data;

  /** Whether discarded collection pages are waiting for a `reclaim` command to free them. */
  get hasGarbage(): boolean {
    return this.#context.reclaimer.hasJobs;
  }

  overlay(timeMs: number): Overlay {
    return new Overlay(this.#context, timeMs);
  }

  /** Speeds up the next lookups of these sessions. @param withReads their read counts will be needed too */
  prefetch(ids: readonly string[], withReads: boolean): void {
    this.#records.prefetch(ids.map(hashId), withReads);
  }

  /**
   * Returns session events in order, starting at `from`. Continuing from `next` neither repeats nor skips any. The
   * event log is bounded, and installing a snapshot resets it.
   * @param nowMs the current log time. Events beyond their age limit are dropped first, also if no entry has done so.
   * @throws {RequestError} COMPACTED if events were dropped; it names the first available revision
   */
  events(from: EventCursor, filter: EventFilter, bounds: EventPageBounds, nowMs = 0): EventPage {
    this.#events.dropOld(nowMs);
    return this.#events.read(from, filter, bounds, this.#state.revision);
  }

  /**
   * One page of unexpired sessions, as of one moment at or after the call. Ordered by shard and the ID's first 960
   * bytes.
   * @param nowMs the time at which expiry is judged
   * @throws {RequestError} NOT_READY; VALIDATION for a cursor that is malformed, or from another cluster or filter
   */
  async list(page: ListPage, nowMs = this.#state.logTimeMs, visit?: HeadVisitor): Promise<Answers['list']> {
    this.#refuseScans();
    return this.#lister.list(page, nowMs, visit);
  }

  count(filter: ListFilter = {}, nowMs = this.#state.logTimeMs, visit?: HeadVisitor): Promise<number> {
    return this.census.count(filter, nowMs, visit);
  }

  /** Totals from the counters, including expired sessions that are not swept yet. */
  stats(): Omit<Answers['stats'], 'backendStats'> {
    const { counters, conflictsTotal } = this.#state;
    return { ...counters.stats(), conflictsTotal };
  }

  /** The hash of each shard at the applied index, as 16 hexadecimal digits. Nodes with equal sessions have equal hashes. */
  shardHashes(): string[] {
    return this.#state.counters.hashes();
  }

  /** All shards' hashes in one word: cheap enough to be compared after every entry. */
  shardsDigest(): number {
    return this.#state.counters.digest();
  }

  /** A hash of the encoded `MachineState`, which includes the shard hashes but not the clients' cached replies. */
  stateHash(): string {
    return (this.#context.hashBytes(encodeState(this.#state), 0) >>> 0).toString(16).padStart(8, '0');
  }

  /** The shard hashes recorded by the `mark` command at `index`, if it is among the last eight that this node applied. */
  markAt(index: LogIndex): readonly string[] | undefined {
    return this.#runner.markAt(index);
  }

  /** IDs of sessions that expire at or before `nowMs`, continuing the previous call's scan. Empty only if there are none. */
  async dueIds(nowMs: number, limit: number): Promise<string[]> {
    this.#refuseScans();
    return this.#due.find(nowMs, limit);
  }

  /** Sets the check for free disk space. Nothing is written to the engine while it returns false. */
  flushOnlyIf(hasSpace: Flusher['hasSpace']): void {
    this.#flusher.hasSpace = hasSpace;
  }

  /**
   * Writes everything applied before the call as a checkpoint, then compacts in proportion to the bytes written.
   * Entries may be applied meanwhile.
   * @throws what the engine threw; {RequestError} NOT_READY once closed, NO_SPACE if the disk is too full
   */
  flush({ compacts = true, rest }: { readonly compacts?: boolean; readonly rest?: Rest } = {}): Promise<void> {
    return this.#flusher.flush(compacts, rest);
  }

  get needsCompaction(): boolean {
    return this.#flusher.needsCompaction;
  }

  /** One bounded step of compaction, without a checkpoint. It ends early once `isInterrupted` returns true. */
  compact(rest?: Rest, isInterrupted?: () => boolean): Promise<void> {
    return this.#flusher.compact(rest, isInterrupted);
  }

  /** Throws if there is no consistent state to scan: after `close`, or while a restore is partly applied. */
  #refuseScans(): void {
    if (this.#isClosed) throw closed();
    this.restores.refuseWhileMoving();
  }

  /**
   * Streams the whole state at one applied index from a frozen view, while applying continues. Always call `release`,
   * even if the chunks were not read to the end.
   * @param options.withoutMembers for a backup: omits the members, the tokens' verifiers and requests to retain the log
   * @throws as `flush`, or NOT_READY while a restore is partly applied. Reading the chunks may throw `ENGINE_DAMAGED`.
   */
  async snapshotChunks(options: SnapshotOptions = {}): Promise<StateSnapshot> {
    this.restores.refuseWhileMoving();
    const view = await this.#flusher.openCheckpoint(true);
    invariant(view !== undefined, 'a flush leaves a checkpoint');
    return takeSnapshot(view, this.#reading, options);
  }

  /**
   * Scrubs the last checkpoint: checks its sessions against the counters and hashes. Closing the machine ends it early.
   * @param pause awaited between slices of about 1 MiB
   * @throws {StorageError} `ENGINE_DAMAGED`, which is also reported to the engine
   */
  async verify(pause = this.#reading.yieldTurn): Promise<void> {
    try {
      const view = await this.#flusher.openCheckpoint(false);
      if (view !== undefined) await verifyState(view, { ...this.#reading, yieldTurn: pause });
    } catch (error) {
      if (!this.#isClosed) throw error;
    }
  }

  /** Waits for the running flush or compaction. After that, nothing is written or scanned. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#flusher.close();
  }
}
