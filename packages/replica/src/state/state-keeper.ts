import type { Logger } from '@holdfast/base';
import type { Meters } from '@holdfast/monitoring';
import { problemOf, RequestError } from '@holdfast/protocol';
import type { LogIndex, SnapshotMeta } from '@holdfast/raft';
import type { SessionMachine } from '@holdfast/sessions';
import { type Engine, type Log, type SnapshotFiles, StorageError } from '@holdfast/storage';
import type { Clock, Timer } from '../time/clock.ts';

/**
 * Changes reach the engine when the log is to be trimmed, after the interval, or when they take this share of the memory
 * for sessions. Late is cheap: many changes of one session become one write, which costs more than all else about them.
 */
const FLUSH_SHARE_OF_MEMORY = 0.85;
const FLUSH_DIRTY_BYTES_MIN = 64 * 1_048_576;
/** A list looks through the changes of a shard in one go. */
const DIRTY_BYTES_PER_SHARD_MAX = 16 * 1_048_576;
/** The lists of users' sessions lie outside the budget, and sessions cannot use the memory that they have taken once. */
const DIRTY_ROSTER_BYTES_MAX = 16 * 1_048_576;
/** Where users have hundreds of sessions, a few logins change that much. */
const ROSTER_FLUSH_INTERVAL_MS = 30_000;
/**
 * More changes than these wait only where the disk has ample room. What they are more counts like log that must be kept:
 * so about as many stores share the write of a session, however many sessions there are (Raft thesis §5.1.2).
 */
const MANY_DIRTY_BYTES = 128 * 1_048_576;
const AMPLE_ROOM_BYTES = 2_048 * 1_048_576;
/** Sooner by up to this share, at random: nodes that all write at one index would slow the cluster down. */
const SPREAD = 0.15;
/** The memory engine takes a batch in one go on this thread: small batches do not hold up heartbeats. */
const FLUSH_DIRTY_BYTES_IN_MEMORY = 1_048_576;
/** With this many more than start a flush the engine does not keep up: applying waits. */
const BEHIND_DIRTY_BYTES = 384 * 1_048_576;
const FLUSH_INTERVAL_MS = 300_000;
const LOOK_EVERY_MS = 500;
/** The log is trimmed when it is this many times what must be kept, or after a while when it is somewhat more. */
const TRIM_FACTOR = 5;
const TRIM_FACTOR_LATER = 1.25;
const TRIM_LATER_MS = 600_000;
/** What changes take on their way into an engine: first in a file of their own, then in a table. */
const ENGINE_WRITE_FACTOR = 2;
/** The engine's own files grow by this much in any case. */
const ENGINE_ROOM_BYTES = 8 * 1_048_576;

export interface StateKeeperPorts {
  readonly clock: Clock;
  /** At least 0, below 1. */
  readonly random: () => number;
  readonly log: Log;
  readonly engine: Engine;
  readonly snapshotFiles: SnapshotFiles;
  readonly machine: () => SessionMachine;
  readonly logKeepBytes: number;
  readonly backupLogBytesMax: number;
  /** Whether the disk has that much room left. */
  readonly hasRoomFor: (sizeBytes: number) => boolean;
  /** The same, beyond its reserve. */
  readonly hasSpareRoomFor: (sizeBytes: number) => boolean;
  /** Whether the state may be built on: if not, log and snapshot files are what it would be built from again. */
  readonly isStateWhole: () => boolean;
  readonly report: Logger;
  readonly meters: Pick<Meters, 'engineWrites'>;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Moves applied state to the engine in the background, and trims the log behind it. The engine may lag: what it lacks
 * is in the log. The log is trimmed only up to a checkpoint, behind which the state would survive a power cut, and for
 * a while only up to where a backup goes on.
 */
export class StateKeeper {
  readonly #ports: StateKeeperPorts;
  #timer: Timer | undefined;
  #flushedAtMs: number;
  #trimmedAtMs: number;
  /** The next flush is due at this share of a limit. */
  #sooner = 1;
  /** One thing after the other: flushes, checkpoints, and whoever needs the engine alone. */
  #last: Promise<void> = Promise.resolve();
  /** Until it is done: what made it due stays so while it runs. */
  #isFlushQueued = false;
  #isCheckpointQueued = false;
  /** The log is trimmed next without regard for backups. */
  #isShort = false;
  /** What the last trimming left of the log. */
  #leftBytes = 0;
  #stopped = false;

  constructor(ports: StateKeeperPorts) {
    this.#ports = ports;
    this.#flushedAtMs = ports.clock.monotonicMs();
    this.#trimmedAtMs = this.#flushedAtMs;
    this.#drawSooner();
    this.watch(ports.machine());
  }

  /** To be called with every machine but the first: nothing may be written for which there is no room, whoever asks. */
  watch(machine: SessionMachine): void {
    machine.flushOnlyIf(() => this.hasRoom);
  }

  start(): void {
    this.#timer = this.#ports.clock.after(LOOK_EVERY_MS, () => {
      this.#look();
      if (!this.#stopped) this.start();
    });
  }

  /** Called after entries were applied. */
  onApplied(): void {
    if (this.#ports.machine().dirtyBytes >= this.#sooner * this.#dirtyBytesMax) this.#queueFlush();
  }

  /** Far more changes wait for the engine than should: it does not keep up. */
  get isBehind(): boolean {
    return !this.#stopped && this.#ports.machine().dirtyBytes >= this.#dirtyBytesMax + BEHIND_DIRTY_BYTES;
  }

  /** What the changes that wait will take on disk, roughly. */
  get owedBytes(): number {
    const { machine, engine } = this.#ports;
    return engine.kind === 'memory' ? 0 : machine().dirtyBytes * ENGINE_WRITE_FACTOR;
  }

  /** The disk is nearly full: trims the log now as far as it may be. */
  makeRoom(): void {
    const { log, logKeepBytes } = this.#ports;
    const sizeBytes = log.sizeBytes();
    if (sizeBytes <= logKeepBytes * TRIM_FACTOR_LATER) return;
    this.#isShort = this.#held.length > 0;
    if (this.#isShort || sizeBytes > this.#leftBytes) this.#queueCheckpoint();
  }

  /**
   * An engine that runs out of room must be opened again, so nothing is begun that may not fit. The log has everything;
   * only memory fills up meanwhile.
   */
  get hasRoom(): boolean {
    const { engine, hasRoomFor } = this.#ports;
    return engine.kind === 'memory' || hasRoomFor(this.owedBytes + ENGINE_ROOM_BYTES);
  }

  /** What trims the log needs a state that may be built on, and room. */
  get mayCheckpoint(): boolean {
    return this.hasRoom && this.#ports.isStateWhole();
  }

  /**
   * Makes the state durable outside the log now, and trims the log behind it, without regard for backups: what an older
   * key has sealed must go. False: there is no whole state now.
   */
  checkpoint(): Promise<boolean> {
    return this.exclusively(() => {
      this.#isShort = true;
      return this.#checkpoint();
    });
  }

  /** Runs `work` while nothing else writes the engine or the snapshot files. */
  exclusively<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#last.then(work);
    this.#last = result.then(
      () => undefined,
      () => undefined,
    );
    return result;
  }

  /** Writes what is applied to the engine; for an orderly stop. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#timer?.cancel();
    try {
      await this.exclusively(() => this.#ports.machine().flush());
    } catch (error) {
      // The log has it.
      if (!isNoRoom(error)) throw error;
    }
  }

  /** Ends all work without writing; for a node that can no longer trust its state. */
  async abandon(): Promise<void> {
    this.#stopped = true;
    this.#timer?.cancel();
    await this.#last;
  }

  #look(): void {
    const { clock, machine, log, hasSpareRoomFor } = this.#ports;
    if (log.noSpace !== undefined) void log.makeSpare();
    this.onApplied();
    const hasManyRosters = machine().dirtyRosterBytes >= this.#sooner * DIRTY_ROSTER_BYTES_MAX;
    const intervalMs = hasManyRosters ? ROSTER_FLUSH_INTERVAL_MS : FLUSH_INTERVAL_MS;
    if (machine().dirtyBytes > 0 && clock.monotonicMs() - this.#flushedAtMs >= intervalMs) this.#queueFlush();
    if (machine().dirtyBytes > MANY_DIRTY_BYTES && !hasSpareRoomFor(2 * this.owedBytes + AMPLE_ROOM_BYTES))
      this.#queueFlush();
    if (this.#isTrimDue()) this.#queueCheckpoint();
  }

  #queueCheckpoint(): void {
    if (this.#isCheckpointQueued || !this.mayCheckpoint) return;
    this.#isCheckpointQueued = true;
    void this.#queue(async () => {
      await this.#checkpoint();
      this.#trimmedAtMs = this.#ports.clock.monotonicMs();
      this.#leftBytes = this.#ports.log.sizeBytes();
    }).finally(() => {
      this.#isCheckpointQueued = false;
    });
  }

  #isTrimDue(): boolean {
    const { clock, log, logKeepBytes, machine } = this.#ports;
    const sizeBytes = log.sizeBytes();
    const keptBytes = logKeepBytes + Math.max(0, machine().dirtyBytes - MANY_DIRTY_BYTES);
    // What could not be trimmed then is not tried again: the log must have grown since to be worth a checkpoint.
    const isOver = (factor: number) =>
      sizeBytes > keptBytes * factor && sizeBytes - this.#leftBytes > keptBytes * (factor - 1);
    if (isOver(this.#sooner * TRIM_FACTOR)) return true;
    return isOver(TRIM_FACTOR_LATER) && clock.monotonicMs() - this.#trimmedAtMs >= TRIM_LATER_MS;
  }

  #queueFlush(): void {
    if (this.#isFlushQueued || !this.hasRoom) return;
    this.#isFlushQueued = true;
    const { flushedIndex } = this.#ports.machine();
    void this.#queue(async () => {
      // A checkpoint that was running has written what was due.
      if (this.#ports.machine().flushedIndex === flushedIndex) await this.#flush();
    }).finally(() => {
      this.#isFlushQueued = false;
    });
  }

  async #flush(): Promise<void> {
    const { clock, machine, meters } = this.#ports;
    const hasChanges = machine().dirtyBytes > 0;
    const beganAtMs = clock.monotonicMs();
    await machine().flush();
    this.#flushedAtMs = clock.monotonicMs();
    if (hasChanges) meters.engineWrites.add(this.#flushedAtMs - beganAtMs);
    this.#drawSooner();
  }

  #drawSooner(): void {
    this.#sooner = 1 - SPREAD * this.#ports.random();
  }

  get #dirtyBytesMax(): number {
    const { engine, machine } = this.#ports;
    if (engine.kind === 'memory') return FLUSH_DIRTY_BYTES_IN_MEMORY;
    const { memory, shards } = machine();
    const bytesMax = Math.min(FLUSH_SHARE_OF_MEMORY * memory.budgetBytes, shards * DIRTY_BYTES_PER_SHARD_MAX);
    // To seal takes ten times as long, and stops and backups wait for it.
    return Math.max(FLUSH_DIRTY_BYTES_MIN, engine.hidesKeys ? Math.min(bytesMax, MANY_DIRTY_BYTES) : bytesMax);
  }

  async #checkpoint(): Promise<boolean> {
    const { log, engine, machine } = this.#ports;
    const { appliedIndex, appliedTerm, conf } = machine();
    const at = { index: appliedIndex, term: appliedTerm, conf };
    await this.#flush();
    const checkpoint = (await engine.checkpoint()) ? at : await this.#writeSnapshotFile();
    if (checkpoint === undefined) return false;
    // A snapshot from a peer has replaced the log meanwhile: this checkpoint would lie before its beginning.
    if (checkpoint.index < log.firstIndex() - 1) return false;
    await log.checkpoint({ ...checkpoint, data: new Uint8Array(0) });
    await this.#trim(checkpoint.index);
    await this.#ports.snapshotFiles.removeOlderThan(checkpoint.index);
    await this.#ports.snapshotFiles.removeOfOlderKeys(checkpoint.index);
    return true;
  }

  /** The indices behind which backups need the log, of those that it still reaches; lowest first. */
  get #held(): readonly LogIndex[] {
    const { log, machine } = this.#ports;
    return machine().heldIndices.filter((index) => index >= log.firstIndex() - 1);
  }

  /** Up to the checkpoint, or to where a backup goes on: of those that do not take too much, the oldest. */
  async #trim(checkpointIndex: LogIndex): Promise<void> {
    const { log, backupLogBytesMax, report } = this.#ports;
    const held = this.#held;
    const isShort = this.#isShort;
    this.#isShort = false;
    for (const index of isShort ? [] : held) {
      await log.compact(Math.min(checkpointIndex, index));
      if (log.sizeBytes() <= backupLogBytesMax) break;
    }
    if (isShort || held.length === 0 || log.sizeBytes() > backupLogBytesMax) await log.compact(checkpointIndex);
    for (const index of held.filter((one) => log.firstIndex() - 1 > one)) {
      report('warn', 'this node no longer retains the log for the next incremental backup', { fromIndex: index + 1 });
    }
  }

  /** For engines that keep nothing durable themselves. Undefined: there is no whole state now. */
  async #writeSnapshotFile(): Promise<SnapshotMeta | undefined> {
    const { machine, snapshotFiles } = this.#ports;
    const snapshot = await machine()
      .snapshotChunks()
      .catch((error: unknown) => {
        // Restored sessions move to their places, once this is done.
        if (machine().restores.isMoving) return undefined;
        throw error;
      });
    if (snapshot === undefined) return undefined;
    const { meta, chunks, release } = snapshot;
    try {
      await snapshotFiles.keep(meta, chunks);
    } finally {
      await release();
    }
    return meta;
  }

  #queue(work: () => Promise<void>): Promise<void> {
    return this.exclusively(work).catch((error) => {
      if (this.#stopped) return;
      // A snapshot that does not fit leaves everything as it was; it is tried again when it is due the next time.
      if (isNoRoom(error)) {
        this.#leftBytes = this.#ports.log.sizeBytes();
        this.#ports.report('warn', 'failed to write the state to disk', { problem: problemOf(error) });
      } else this.#ports.onFatal(error);
    });
  }
}

/** Nothing was begun for want of room. An engine that ran out of it in the middle is another matter. */
function isNoRoom(error: unknown): boolean {
  return (error instanceof StorageError || error instanceof RequestError) && error.code === 'NO_SPACE';
}
