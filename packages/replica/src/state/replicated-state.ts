import type { DiskState, Failure } from '@holdfast/protocol';
import type { Entry, SnapshotMeta } from '@holdfast/raft';
import type { Applied, SessionMachine } from '@holdfast/sessions';
import type { Core } from '../core.ts';
import type { ReplicaParts } from '../replica-parts.ts';
import { AppliedWaiters } from './applied-waiters.ts';
import { Applier } from './applier.ts';
import { Backups } from './backups.ts';
import { DiskSpace } from './disk-space.ts';
import { KeyRotation } from './key-rotation.ts';
import { ReplayPosition } from './replay-position.ts';
import { Scrubber } from './scrubber.ts';
import { SessionCache } from './session-cache.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';
import { SnapshotSender } from './snapshot-sender.ts';
import { StateKeeper } from './state-keeper.ts';

export interface StateListener {
  onApplied(applied: Applied): void;
  /** A committed restore has finished moving its sessions into the live state. */
  onRestored(): void;
  onConfChange(): void;
  /** A snapshot from another member has replaced the state machine. */
  onReplaced(machine: SessionMachine): void;
  onDiskPoll(): void;
}

/** Wires up the components that update, store, verify and transfer the state machine's data. */
export class ReplicatedState {
  readonly waiters: AppliedWaiters;
  readonly backups: Backups;
  readonly keys: KeyRotation;
  readonly snapshotSender: SnapshotSender;
  readonly snapshotReceiver: SnapshotReceiver;
  readonly #applier: Applier;
  readonly #keeper: StateKeeper;
  readonly #scrubber: Scrubber;
  readonly #space: DiskSpace;
  readonly #cache: SessionCache;
  readonly #openReplay: () => Promise<ReplayPosition> | undefined;
  #replay: ReplayPosition | 'opening' | undefined;
  readonly #hasRestore: () => boolean;
  #hadRestore: boolean;
  readonly #hasObsoleteHistory: boolean;
  #isHalted = false;

  constructor({ identity, environment, stored, peers, settings }: ReplicaParts, core: Core, listener: StateListener) {
    const { clock, report } = environment;
    const { log, engine, snapshotFiles } = stored;
    const { raft, driver, machine, onFatal } = core;
    this.#hasRestore = () => machine().restores.unfinished !== undefined;
    this.#hadRestore = this.#hasRestore();
    this.#hasObsoleteHistory = machine().history.hasObsolete;
    this.waiters = new AppliedWaiters(clock, () => machine().appliedIndex);
    this.#applier = new Applier({
      ...environment,
      machine,
      nowMs: () => clock.monotonicMs(),
      heartbeats: driver.heartbeats,
      replay: () => (this.#replay === 'opening' ? undefined : this.#replay),
      isBehind: (lastSliceMs) => this.#replay === 'opening' || this.#keeper.isBehind(lastSliceMs),
      applyConfChange: (change) => raft.applyConfChange(change),
      onApplied: (applied, _timeMs, entryBytes) => {
        this.#hadRestore ||= this.#hasRestore();
        this.#keeper.onApplied(entryBytes, applied.replies.length);
        this.waiters.onApplied();
        listener.onApplied(applied);
        environment.memory?.allocated(Math.max(entryBytes, applied.workBytes));
      },
      finishRestore: (isStopped) => this.#keeper.exclusively(() => machine().restores.finish(isStopped)),
      onRestored: () => listener.onRestored(),
      onConfChange: () => {
        this.waiters.onApplied();
        listener.onConfChange();
      },
      onFatal,
    });
    this.#openReplay = () => {
      const [{ appliedIndex }, { diskSpace }] = [machine(), settings];
      if (diskSpace === undefined || appliedIndex >= log.lastIndex()) return undefined;
      return ReplayPosition.open({ ...diskSpace, report }, appliedIndex, log.lastIndex());
    };
    this.#space = new DiskSpace({
      watched: settings.diskSpace,
      clock,
      log,
      owedBytes: () => this.#keeper.owedBytes,
      report,
      onLow: () => this.#keeper.freeSpace(),
      onPoll: () => listener.onDiskPoll(),
    });
    const isSendingState = () => this.isSendingState;
    this.#scrubber = new Scrubber({ machine, engine, isSendingState, clock, report, onFatal });
    void engine.failed.then(onFatal);
    this.#keeper = new StateKeeper({
      ...environment,
      ...stored,
      ...settings,
      nodeId: identity.nodeId,
      machine,
      hasSpaceFor: (sizeBytes) => this.#space.hasSpaceFor(sizeBytes),
      spareDiskBytes: () => (engine.kind === 'memory' ? undefined : this.#space.room?.spareBytes),
      isDiskLow: () => this.#space.diskState !== 'ok',
      isMemoryWanted: () => this.#cache.isEmptying,
      followerIndex: () => Math.min(...[...raft.status().progress.values()].map(({ match }) => match)),
      onFatal,
    });
    this.#cache = new SessionCache({
      clock,
      memory: environment.memory,
      machine,
      isReady: () => this.notReady === undefined && !machine().restores.isMoving,
      checkpoint: () => this.#keeper.flushSoon(),
      isCheckpointing: () => this.#keeper.isBusy,
    });
    this.keys = new KeyRotation({
      ...environment,
      ...stored,
      name: identity.name,
      keyring: settings.keyring,
      readKeys: settings.readKeys,
      keeper: this.#keeper,
    });
    this.snapshotSender = new SnapshotSender({
      clock,
      machine,
      waiters: this.waiters,
      isReplacing: () => this.snapshotReceiver.replacing !== undefined,
      reportSnapshot: (to, delivered) => driver.reportSnapshot(to, delivered),
    });
    this.snapshotReceiver = new SnapshotReceiver({
      clock,
      fileBytesMax: () => this.#space.temporaryBytesMax,
      machine,
      replaceMachine: (replaced) => {
        listener.onReplaced(replaced);
        this.#cache.applyLimit();
        this.#applier.resume();
        this.waiters.onApplied();
      },
      machineOptions: stored.machineOptions,
      engine,
      files: snapshotFiles,
      keeper: this.#keeper,
      raft,
      fetchState: peers.fetchState,
      step: (message) => driver.onSnapshot(message),
      report,
      onFatal,
    });
    this.backups = new Backups({
      clock,
      randomBytes: environment.randomBytes,
      log,
      machine,
      clusterId: identity.clusterId,
      hashBytes: stored.machineOptions.hashBytes,
      fetchEntries: peers.fetchEntries,
      isSealed: settings.keyring !== undefined,
    });
  }

  get diskState(): DiskState {
    return this.#space.diskState;
  }

  get diskFreeBytes(): number | undefined {
    return this.#space.freeBytes;
  }

  get diskRoom(): DiskSpace['room'] {
    return this.#space.room;
  }

  /** Whether a backup or another member is reading this node's state. */
  get isSendingState(): boolean {
    return this.backups.isActive || this.snapshotSender.isServing;
  }

  /** Whether this node needs a snapshot, or has held the upload of a restore at any time since the last call. */
  hadTemporaryData(): boolean {
    const hadRestore = this.#hadRestore;
    this.#hadRestore = this.#hasRestore();
    // Only a checkpoint frees the space of a dropped upload, or of the sessions that a restore has replaced.
    if (hadRestore && !this.#hadRestore) this.#keeper.requireCheckpoint();
    return hadRestore || this.#hadRestore || this.snapshotReceiver.isNeeded;
  }

  freeSpace(): boolean {
    return this.#keeper.freeSpace();
  }

  requireCheckpoint(): void {
    this.#keeper.requireCheckpoint();
  }

  /** The time at which this node learned that the entries now being applied are committed. */
  get committedAtMs(): number {
    return this.#applier.committedAtMs;
  }

  /** Why nothing can be read or written now; undefined when it can. */
  get notReady(): Failure | undefined {
    return this.snapshotReceiver.replacing;
  }

  start(): void {
    const opening = this.#openReplay();
    this.#replay = opening && 'opening';
    void opening?.then(async (replay) => {
      this.#replay = replay;
      if (this.#isHalted) await replay.close();
    });
    this.#space.start();
    this.#cache.start();
    this.#scrubber.start();
    this.#applier.resume();
    this.#keeper.start();
    // An operator who has turned the history off, or shortened it, must not have to wait for writes to erase it.
    if (this.#hasObsoleteHistory) this.#keeper.flushSoon();
  }

  apply(entries: readonly Entry[], done: () => void): void {
    this.#applier.enqueue(entries, done);
  }

  async install(snapshot: SnapshotMeta): Promise<void> {
    // Entries that are already queued must be applied to the old state.
    await this.#applier.settled();
    await this.snapshotReceiver.install(snapshot);
  }

  /** Stops applying and serving. The applied state remains, to be written by `close`. */
  halt(): void {
    this.#isHalted = true;
    this.#space.stop();
    this.#cache.stop();
    this.#scrubber.stop();
    this.#applier.stop();
    this.snapshotReceiver.stop();
    this.snapshotSender.stop();
    void this.backups.stop().catch(() => {});
  }

  /** Writes the applied state to the engine, unless `abandon` says that it cannot be trusted. */
  async close({ abandon }: { abandon: boolean }): Promise<void> {
    if (this.#replay !== 'opening') await this.#replay?.close();
    await this.keys.stop();
    if (abandon) await this.#keeper.abandon();
    else await this.#keeper.stop();
  }
}
