import type { Meters } from '@holdfast/monitoring';
import { problemOf, RequestError } from '@holdfast/protocol';
import type { SnapshotMeta } from '@holdfast/raft';
import type { SessionMachine } from '@holdfast/sessions';
import { type Engine, type SnapshotFiles, StorageError } from '@holdfast/storage';
import type { Timer } from '../time/clock.ts';
import { CheckpointPace, type CheckpointPacePorts } from './checkpoint-pace.ts';
import { LogRetention, type LogRetentionPorts } from './log-retention.ts';

const TICK_MS = 500;
/** Without disk space for a checkpoint, changes accumulate in memory up to this size. */
const DIRTY_BYTES_MAX = 512 * 1_048_576;
/** Disk space needed per changed byte. It allows for the change events stored with the data, and for compaction. */
const ENGINE_WRITE_FACTOR = 2;
/** Extra disk space for the engine's own log. */
const ENGINE_LOG_BYTES = 8 * 1_048_576;

export interface StateKeeperPorts extends CheckpointPacePorts, LogRetentionPorts {
  readonly engine: Engine;
  readonly snapshotFiles: SnapshotFiles;
  readonly hasSpaceFor: (sizeBytes: number) => boolean;
  /** Whether this node's disk is nearly or completely full. */
  readonly isDiskLow: () => boolean;
  /** Whether the session cache is waiting for a checkpoint in order to free memory. */
  readonly isMemoryWanted?: () => boolean;
  readonly meters: Pick<Meters, 'engineWrites'>;
  readonly onFatal: (error: unknown) => void;
}

/**
 * If the engine is not durable, a checkpoint needs a snapshot file. `routine` skips the file as too expensive, and
 * `required` writes it. `forced` writes it too and, with any engine, discards log entries that backups and followers
 * still need.
 */
type Urgency = 'routine' | 'required' | 'forced';

/** Writes checkpoints in the background, and then compacts the log and the engine's blocks of sessions. */
export class StateKeeper {
  readonly #ports: StateKeeperPorts;
  readonly #pace: CheckpointPace;
  readonly #retention: LogRetention;
  #timer: Timer | undefined;
  #last: Promise<unknown> = Promise.resolve();
  /** Calls of `exclusively` that are running or waiting. */
  #jobs = 0;
  #isBusy = false;
  #isWritingSnapshot = false;
  /** What was asked of the next background checkpoint, which then starts as soon as possible. */
  #isRequired = false;
  #isSpaceWanted = false;
  #isStopped = false;

  constructor(ports: StateKeeperPorts) {
    this.#ports = ports;
    this.#pace = new CheckpointPace(ports);
    this.#retention = new LogRetention(ports);
    this.watch(ports.machine());
  }

  /** Makes a state machine flush only if its changes fit on the disk. Call whenever the state machine is replaced. */
  watch(machine: SessionMachine): void {
    machine.flushOnlyIf((extraBytes) => this.#hasSpaceFor(extraBytes));
  }

  start(): void {
    this.#timer = this.#ports.clock.after(TICK_MS, () => {
      this.#tick();
      if (!this.#isStopped) this.start();
    });
  }

  onApplied(entryBytes: number, commands: number): void {
    this.#pace.onApplied(entryBytes, commands);
    if (!this.#isBusy && this.#pace.isDue) this.#checkpointInBackground();
  }

  /** Whether applying must wait for checkpoints. @param applyMs how long the last slice of applying took */
  isBehind(applyMs: number): boolean {
    if (this.#isStopped) return false;
    const isCatchingUp = this.#isBusy && !this.#isWritingSnapshot;
    return (isCatchingUp && this.#pace.isThrottled(applyMs)) || this.#ports.machine().dirtyBytes >= DIRTY_BYTES_MAX;
  }

  /** An estimate of the disk space that the next checkpoint needs. */
  get owedBytes(): number {
    const { machine, engine } = this.#ports;
    return engine.kind === 'memory' ? 0 : machine().dirtyBytes * ENGINE_WRITE_FACTOR;
  }

  /** Whether the next checkpoint fits on the disk. Check first: an engine that runs out of space must be reopened. */
  get hasSpace(): boolean {
    return this.#hasSpaceFor(0);
  }

  /** Frees what it can on a disk that is nearly full. Returns whether a checkpoint will compact the log. */
  freeSpace(): boolean {
    void this.#retention.releaseSpares();
    this.#isSpaceWanted = this.#retention.canShrink;
    if (this.#isSpaceWanted) this.#checkpointInBackground();
    return this.#isSpaceWanted;
  }

  /** Writes a checkpoint soon, including the snapshot file of an engine that is not durable. */
  requireCheckpoint(): void {
    this.#isRequired = true;
    this.#checkpointInBackground();
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** Starts a background checkpoint if possible, so that changed sessions can be evicted from memory. */
  flushSoon(): void {
    this.#checkpointInBackground();
  }

  /** Forces a checkpoint. Resolves to false if nothing is applied yet, or a restore or a peer's snapshot prevents it. */
  checkpoint(): Promise<boolean> {
    return this.exclusively(() => this.#checkpoint('forced'));
  }

  /** Runs `work` after earlier calls finish. Other writers, such as backups and key rotation, can still run meanwhile. */
  exclusively<T>(work: () => Promise<T>): Promise<T> {
    this.#jobs += 1;
    this.#pace.endRest();
    const result = this.#last.then(work).finally(() => {
      this.#jobs -= 1;
    });
    this.#last = result.catch(() => {});
    return result;
  }

  /** Stops background work and attempts a last checkpoint, so that the next start need not replay the log. */
  async stop(): Promise<void> {
    // This flush only interrupts a running compaction. Its errors are left to the checkpoint below to report.
    if (this.#isBusy)
      this.#ports
        .machine()
        .flush({ compacts: false })
        .catch(() => {});
    await this.abandon();
    try {
      await this.exclusively(() => this.#checkpoint('routine'));
    } catch (error) {
      if (!isNoSpace(error)) throw error;
    }
  }

  /** Stops without writing, for a node that cannot trust its state. */
  async abandon(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#pace.endRest();
    await this.#last;
  }

  #hasSpaceFor(extraBytes: number): boolean {
    const { engine, hasSpaceFor } = this.#ports;
    return engine.kind === 'memory' || hasSpaceFor(this.owedBytes + extraBytes + ENGINE_LOG_BYTES);
  }

  #tick(): void {
    const { machine, log } = this.#ports;
    if (log.noSpace !== undefined) void log.makeSpare();
    this.#retention.onTick();
    // A checkpoint that was already running may have freed the space.
    this.#isSpaceWanted &&= this.#retention.canShrink;
    const isDue = this.#pace.isDue || this.#pace.isOverdue || machine().history.hasUnsavedCopy;
    if (this.#urgency !== 'routine' || isDue) this.#checkpointInBackground();
    else if (machine().needsCompaction) this.#inBackground(async () => {});
  }

  get #urgency(): Urgency {
    if (this.#isSpaceWanted) return 'forced';
    return this.#isRequired || this.#retention.isDue ? 'required' : 'routine';
  }

  #checkpointInBackground(): void {
    this.#inBackground(() => {
      const urgency = this.#urgency;
      this.#isRequired = this.#isSpaceWanted = false;
      return this.#checkpoint(urgency);
    });
  }

  /** Runs `work` and one step of block compaction, unless other background work is running. */
  #inBackground(work: () => Promise<unknown>): void {
    if (this.#isBusy || this.#isStopped || !this.hasSpace) return;
    const { machine, report, onFatal } = this.#ports;
    this.#isBusy = true;
    void this.exclusively(async () => {
      try {
        await work();
        // A compaction step is proportional to the last checkpoint. If the limit on unwritten changes has dropped
        // since, a whole step would stall applying, so end it once the next checkpoint is due.
        if (!this.#isStopped)
          await machine().compact(this.#rest, () => this.#pace.hasTriggerDropped && this.#pace.isDue);
      } catch (error) {
        if (this.#isStopped) return;
        if (isNoSpace(error)) report('warn', 'failed to write the state to disk', { problem: problemOf(error) });
        else onFatal(error);
      } finally {
        this.#isBusy = false;
      }
    });
  }

  /** Pauses between slices of background work, unless something is waiting for that work or disk space is low. */
  readonly #rest = (sliceBytes: number): Promise<void> | undefined => {
    this.#pace.onProgress(sliceBytes);
    const isAwaited = !this.#isBusy || this.#jobs > 1 || this.#isStopped || this.#ports.isMemoryWanted?.() === true;
    return isAwaited || this.#ports.isDiskLow() ? undefined : this.#pace.rest(sliceBytes, this.#retention.isDue);
  };

  async #checkpoint(urgency: Urgency): Promise<boolean> {
    const { log, engine, machine } = this.#ports;
    const { appliedIndex, appliedTerm, conf } = machine();
    // A new member has nothing to write, and its engine may hold part of its first snapshot.
    if (appliedIndex === 0) return false;
    const at = { index: appliedIndex, term: appliedTerm, conf };
    await this.#pace.during(() => this.#flush());
    const isDurable = await engine.checkpoint();
    // Skip the checkpoint record if the log is out of space: the write, and any shutdown, would block indefinitely.
    if (urgency === 'routine' && (!isDurable || log.noSpace !== undefined)) return false;
    try {
      const checkpoint = isDurable ? at : await this.#writeSnapshotFile();
      if (checkpoint === undefined) return false;
      // A peer's snapshot has replaced the log meanwhile.
      if (checkpoint.index < log.firstIndex() - 1) return false;
      await log.checkpoint({ ...checkpoint, data: new Uint8Array(0) });
      await this.#retention.compact(checkpoint.index, urgency === 'forced');
      await this.#removeSnapshotFiles(checkpoint, urgency, isDurable);
      return true;
    } finally {
      this.#retention.onAttempt();
    }
  }

  async #flush(): Promise<void> {
    const { machine, meters } = this.#ports;
    const hasChanges = machine().dirtyBytes > 0;
    const beganAtMs = this.#pace.workMs;
    await machine().flush({ compacts: false, rest: this.#rest });
    if (hasChanges) meters.engineWrites.add(this.#pace.workMs - beganAtMs);
  }

  /** Undefined while a restore is being applied. */
  async #writeSnapshotFile(): Promise<SnapshotMeta | undefined> {
    const { machine, snapshotFiles } = this.#ports;
    const snapshot = await machine()
      .snapshotChunks()
      .catch((error: unknown) => {
        if (machine().restores.isMoving) return undefined;
        throw error;
      });
    if (snapshot === undefined) return undefined;
    const { meta, chunks, release } = snapshot;
    this.#isWritingSnapshot = true;
    try {
      await snapshotFiles.keep(meta, chunks);
    } finally {
      this.#isWritingSnapshot = false;
      await release();
    }
    return meta;
  }

  async #removeSnapshotFiles({ index }: SnapshotMeta, urgency: Urgency, isEngineDurable: boolean): Promise<void> {
    const { log, machine, snapshotFiles, logKeepBytes } = this.#ports;
    // Keep a small snapshot while the log reaches back to it, because together they can rebuild a damaged engine.
    const keepsUsable = urgency === 'routine' && machine().tombstoneSpace.tableBytes < logKeepBytes;
    const neededFrom = isEngineDurable ? index + 1 : index;
    await snapshotFiles.removeOlderThan(keepsUsable ? Math.min(index, log.firstIndex() - 1) : neededFrom);
    await snapshotFiles.removeOfOlderKeys(index);
  }
}

/** Running out of space in a checkpoint is not fatal: the write left nothing behind, and the log still has the changes. */
function isNoSpace(error: unknown): boolean {
  return (error instanceof StorageError || error instanceof RequestError) && error.code === 'NO_SPACE';
}
