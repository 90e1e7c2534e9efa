/** The replicated state machine: the door. */
import {
  type Answers,
  type EventFilter,
  type EventPage,
  type EventPlace,
  type ListFilter,
  limits,
  type RequestIdentity,
} from '@holdfast/protocol';
import type { ConfState, LogIndex, NodeId, Term } from '@holdfast/raft';
import type { Engine } from '@holdfast/storage';
import type { ClientTable } from './clients/client-table.ts';
import { CommandRunner } from './commands/command-runner.ts';
import type { Context } from './commands/context.ts';
import { Overlay } from './commands/overlay.ts';
import { AppliedChanges } from './commands/session-changes.ts';
import { closed, Flusher } from './engine/flusher.ts';
import { rosterKeyUser, rosterRange, sessionKeyId, sessionRange } from './engine/keys.ts';
import { EntryApplier } from './entry-applier.ts';
import { EventLog, type EventPageBounds } from './events/event-log.ts';
import { RecentChanges } from './events/recent-changes.ts';
import { hashId } from './hash.ts';
import { type Loaded, loadMachine } from './machine-loader.ts';
import { encodeState, factsOf, type MachineState, type StateFacts } from './machine-state.ts';
import { KnownIds } from './records/known-ids.ts';
import { RecordStore } from './records/record-store.ts';
import { UserRosters } from './records/user-rosters.ts';
import { heldIndices } from './restore/backup-holds.ts';
import { RestoreMover } from './restore/restore-mover.ts';
import { RestoreStaging } from './restore/restore-staging.ts';
import { Restores } from './restore/restores.ts';
import { Tombstones } from './restore/tombstones.ts';
import { Census } from './scans/census.ts';
import { DueFinder } from './scans/due-finder.ts';
import { Lister, type ListPage } from './scans/lister.ts';
import { installSnapshot } from './snapshots/snapshot-install.ts';
import type { ReadingPorts, SnapshotOptions, StateSnapshot } from './snapshots/snapshot-source.ts';
import { takeSnapshot, verifyState } from './snapshots/state-views.ts';
import type { Applied, LogEntry, MemberRecord, Reply, SessionMachineOptions, SessionRecord } from './types.ts';
import { builtInVersions, type MachineVersions } from './versions.ts';

const defaultMemoryBytes = 256 * 1_048_576;

/** The machine that has an engine; an engine given to another is taken from the first. */
const owners = new WeakMap<Engine, SessionMachine>();

/**
 * What every node does with the log, alike: sessions, exactly-once bookkeeping, members, log time. `apply` is
 * synchronous and changes memory only; `flush` brings the engine up to date later, in one batch with the applied
 * index. What the engine lacks after a crash is applied again from the log.
 */
export class SessionMachine {
  readonly #engine: Engine;
  readonly #reading: ReadingPorts;
  readonly #state: MachineState;
  readonly #records: RecordStore;
  readonly #rosters: UserRosters;
  readonly #events: EventLog;
  readonly #known: readonly [KnownIds, KnownIds];
  readonly #context: Context;
  readonly #applier: EntryApplier;
  readonly #runner: CommandRunner;
  readonly #lister: Lister;
  readonly #due: DueFinder;
  readonly #clients: ClientTable;
  /** What this machine could run. */
  readonly versions: MachineVersions;
  readonly #flusher: Flusher;
  readonly #tombstones: Tombstones;
  /** What comes back from backups. */
  readonly restores: Restores;
  readonly census: Census;
  readonly recent: RecentChanges;
  #isClosed = false;

  private constructor(engine: Engine, options: SessionMachineOptions, { state, clients, events }: Loaded) {
    const { versions = builtInVersions, memoryBytes = defaultMemoryBytes } = options;
    this.#engine = engine;
    this.#state = state;
    this.#clients = clients;
    const { hashBytes, cursorSecret = '', yieldTurn = () => Promise.resolve() } = options;
    const known = { engine, yieldTurn, count: () => state.counters.totalSessions() };
    const knownIds = new KnownIds({
      ...known,
      range: sessionRange(),
      idOf: sessionKeyId,
      changed: (yieldTurn) => this.#records.changedHashes(yieldTurn),
    });
    const knownUsers = new KnownIds({
      ...known,
      range: rosterRange(),
      idOf: rosterKeyUser,
      changed: (yieldTurn) => rosters.changedHashes(yieldTurn),
    });
    this.#known = [knownIds, knownUsers];
    for (const filter of this.#known) filter.start(options.verifies === true);
    const { shards } = state.counters;
    this.#records = new RecordStore({ engine, shards, hashBytes, memoryBytes, knownIds });
    const records = this.#records;
    const rosters = new UserRosters(engine, knownUsers);
    this.#rosters = rosters;
    this.#events = new EventLog(state.revision, events, options.events);
    this.#tombstones = new Tombstones(engine);
    const staging = new RestoreStaging(engine);
    const kept = { state, records, rosters, events: this.#events, tombstones: this.#tombstones };
    const isApplying = () => this.#applier.isApplying;
    this.#flusher = new Flusher({ ...kept, engine, clients, staging, yieldTurn, isApplying });
    this.versions = versions;
    const times = { timeMs: state.logTimeMs, earliestExpiryMs: Number.POSITIVE_INFINITY };
    const recent = new RecentChanges(state.revision);
    this.recent = recent;
    const changes = new AppliedChanges({ ...kept, times, recent });
    this.#reading = { hashBytes, yieldTurn, versions };
    const endedBytesMax = limits.endedBytesPerCommandMax;
    const context = { versions, state, records, changes, staging, times, hashBytes, endedBytesMax, recent };
    this.#context = context;
    const flush = () => this.flush();
    const mover = new RestoreMover({ ...kept, ...this.#reading, engine, staging, times, flush });
    this.restores = new Restores(state, mover);
    this.#runner = new CommandRunner(this.#context, changes);
    this.#applier = new EntryApplier({
      context,
      runner: this.#runner,
      clients,
      events: this.#events,
      restores: this.restores,
      memory: [records, rosters, this.#tombstones],
    });
    this.#lister = new Lister({ engine, records, rosters, shards, cursorSecret, hashBytes, yieldTurn });
    this.census = new Census(state, this.#lister, () => this.#refuseScans());
    this.#due = new DueFinder({ engine, times, records, yieldTurn });
  }

  /**
   * Takes up the state in `engine`, or begins a new one when the engine is empty. A machine that had this engine
   * before is closed.
   * @throws {RequestError} UPGRADE_REQUIRED, or CORRUPT: then clear the engine and rebuild it by snapshot and log
   */
  static async open(engine: Engine, options: SessionMachineOptions): Promise<SessionMachine> {
    await owners.get(engine)?.close();
    const loaded = await loadMachine(engine, options);
    const machine = new SessionMachine(engine, options, loaded);
    owners.set(engine, machine);
    return machine;
  }

  /**
   * Replaces all that `engine` holds by a snapshot, and serves it. A machine that had this engine before is closed.
   * When it fails, the engine is left empty.
   * @param chunks what another machine's `snapshotChunks` gave
   * @throws {RequestError} CORRUPT when totals or hashes do not match, UPGRADE_REQUIRED
   */
  static async install(
    engine: Engine,
    chunks: AsyncIterable<Uint8Array>,
    options: SessionMachineOptions,
  ): Promise<SessionMachine> {
    await owners.get(engine)?.close();
    await installSnapshot(engine, chunks, options.hashBytes, options.versions ?? builtInVersions);
    return SessionMachine.open(engine, options);
  }

  get appliedIndex(): LogIndex {
    return this.#state.appliedIndex;
  }

  get appliedTerm(): Term {
    return this.#state.appliedTerm;
  }

  /** Applied index of what is in the engine. */
  get flushedIndex(): LogIndex {
    return this.#flusher.flushedIndex;
  }

  /** Time of the newest applied entry, ms since 1970; 0 before the first. */
  get logTimeMs(): number {
    return this.#state.logTimeMs;
  }

  /** Number of commands that changed a session, ever. */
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

  /** Ids of nodes that were removed. */
  get removedMemberIds(): readonly NodeId[] {
    return this.#state.members.removedIds();
  }

  /** What a write came to that was applied here, as long as that is kept. */
  replyTo(identity: RequestIdentity): Reply | undefined {
    return this.#clients.replyTo(identity);
  }

  member(nodeId: NodeId): MemberRecord | undefined {
    return this.#state.members.get(nodeId);
  }

  /** The state as applied, in numbers. */
  get facts(): StateFacts {
    return factsOf(this.#state);
  }

  /** Log indices from which on backups need the log, ascending. */
  get heldIndices(): readonly LogIndex[] {
    return heldIndices(this.#state.holds, this.#state.logTimeMs);
  }

  /** As which the machine works now; all nodes change it at the same entry. */
  get version(): number {
    return this.#state.version;
  }

  /** The newest version that every member of the configuration can run, as they registered. */
  get commonVersion(): number {
    return this.#state.members.commonVersion;
  }

  /** Bytes of changes that the engine does not have yet. */
  get dirtyBytes(): number {
    const { records, staging } = this.#context;
    return records.dirtyBytes + this.dirtyRosterBytes + staging.dirtyBytes + this.#tombstones.dirtyBytes;
  }

  get dirtyRosterBytes(): number {
    return this.#rosters.dirtyBytes;
  }

  /** What sessions take in memory, those included that the engine has too, and how much they may take. */
  get memory(): { readonly usedBytes: number; readonly budgetBytes: number } {
    return this.#records.memory;
  }

  /** Sessions removed by sweeps since the last `expire` with `endsCleanup`. */
  get removedSinceLastCleanup(): number {
    return this.#state.expiredTotal - this.#state.expiredAtCleanup;
  }

  /**
   * Applies one committed entry. Entries come in order, each once; an empty payload only moves the index.
   * @throws {RequestError} UPGRADE_REQUIRED for a version or command this code does not know, CORRUPT for a damaged
   * batch. The entry is not applied then, and the node must stop.
   * @param revisionMax at this revision it stops, even within the entry: nothing may be applied after that
   */
  apply(entry: LogEntry, revisionMax = Number.POSITIVE_INFINITY): Applied {
    return this.#applier.apply(entry, revisionMax);
  }

  /** A configuration change took effect. It is an entry of its own; `conf` is what Raft made of it. */
  applyConfChange(index: LogIndex, term: Term, conf: ConfState): void {
    this.#applier.applyConfChange(index, term, conf);
  }

  /**
   * The session as applied, also one past its expiry that no sweep has removed yet: the caller compares `expiresAt`
   * with its time. Good until the next call of `get` or `apply`; who keeps its data makes a copy.
   */
  get(id: string): SessionRecord | undefined {
    return this.#records.look(id, hashId(id));
  }

  overlay(timeMs: number): Overlay {
    return new Overlay(this.#context, timeMs);
  }

  /** These will be asked for next: that is quicker then. */
  prefetch(ids: readonly string[]): void {
    this.#records.prefetch(ids.map(hashId));
  }

  /**
   * What happened to sessions from a place on, in order. Ask again from `next`; nothing is told twice or left out. The
   * log of events is bounded, and begins anew with a snapshot.
   * @throws {RequestError} COMPACTED when events from there on are gone; it names the first revision to ask for
   */
  events(from: EventPlace, filter: EventFilter, bounds: EventPageBounds): EventPage {
    return this.#events.read(from, filter, bounds, this.#state.revision);
  }

  /**
   * One page of sessions in engine order, as of one moment at or after the call. Expired ones are left out.
   * @param nowMs time for expiry, default log time
   * @throws {RequestError} VALIDATION for a cursor that is not ours or of another filter
   */
  async list(page: ListPage, nowMs = this.#state.logTimeMs): Promise<Answers['list']> {
    this.#refuseScans();
    return this.#lister.list(page, nowMs);
  }

  /** Without a filter it reads nothing, and includes expired sessions that are not yet swept: sweep first. */
  async count(filter: ListFilter = {}, nowMs = this.#state.logTimeMs, visit?: (id: string) => void): Promise<number> {
    const { counters } = this.#state;
    if (Object.values(filter).every((value) => value === undefined)) return counters.totalSessions();
    this.#refuseScans();
    return this.#lister.count(filter, nowMs, visit);
  }

  /** Totals from the counters; like `count`, with what is not yet swept. */
  stats(): Omit<Answers['stats'], 'backendStats'> {
    const { counters, conflictsTotal } = this.#state;
    return { ...counters.stats(), conflictsTotal };
  }

  /** Hash of each shard's sessions at the applied index, 16 hexadecimal digits: equal on nodes that hold the same. */
  shardHashes(): string[] {
    return this.#state.counters.hashes();
  }

  /** All shards' hashes in one word: cheap enough to be compared after every entry. */
  shardsDigest(): number {
    return this.#state.counters.digest();
  }

  /** Hash of everything but the kept replies: version, configuration, members, log time, and by its counters each session. */
  stateHash(): string {
    const hash = this.#context.hashBytes(encodeState(this.#state), 0);
    return (hash >>> 0).toString(16).padStart(8, '0');
  }

  /** The hashes as of the mark command at `index`; undefined when it was not applied here or eight others came since. */
  markAt(index: LogIndex): readonly string[] | undefined {
    return this.#runner.markAt(index);
  }

  /** Up to `limit` ids of sessions that expire at or before `nowMs`. They stay until an expire command names them. */
  async dueIds(nowMs: number, limit: number): Promise<string[]> {
    this.#refuseScans();
    return this.#due.find(nowMs, limit);
  }

  /** Nothing is written to the engine while `hasRoom` says no. */
  flushOnlyIf(hasRoom: () => boolean): void {
    this.#flusher.hasRoom = hasRoom;
  }

  /**
   * Writes everything applied before the call to the engine, as one batch. Applying may go on meanwhile.
   * @throws what the engine threw; {RequestError} NO_SPACE when there is no room for it
   */
  flush(): Promise<void> {
    return this.#flusher.flush();
  }

  /** There is no one state to be looked through. */
  #refuseScans(): void {
    if (this.#isClosed) throw closed();
    this.restores.refuseWhileMoving();
  }

  /**
   * The whole state at one applied index, for a peer or a file, read from a frozen view: applying goes on meanwhile.
   * Call `release` when done, also when the chunks were not read to the end.
   * @param options.withoutMembers for a backup: what may leave the cluster
   * @throws {StorageError} `ENGINE_DAMAGED`, as do the chunks; the engine tells it too
   */
  async snapshotChunks(options: SnapshotOptions = {}): Promise<StateSnapshot> {
    this.restores.refuseWhileMoving();
    await this.flush();
    // An entry may have been applied meanwhile.
    this.restores.refuseWhileMoving();
    return takeSnapshot(this.#engine, this.#reading, options);
  }

  /**
   * Reads the state that the engine holds, from a frozen view, and compares it with what it says of itself. Applying
   * goes on meanwhile; a machine that is closed ends it.
   * @throws {StorageError} `ENGINE_DAMAGED`, which the engine tells too
   */
  verify(): Promise<void> {
    const isStopped = () => this.#isClosed;
    return this.#flusher.betweenWrites(() => verifyState(this.#engine, this.#reading, this.#known, isStopped));
  }

  /** Ends this machine: a write that runs is waited for, nothing more is written or scanned. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const filter of this.#known) filter.close();
    await this.#flusher.close();
  }
}
