import type { ConfState, Entry, HardState, LogIndex, LogView, SnapshotMeta, Term } from '@holdfast/raft';
import type { Disk } from '../disk/disk.ts';
import { StorageError } from '../errors.ts';
import { EntryIndex } from './log-index.ts';
import { type AppendWork, type LogOptions, logDefaults, segmentSizeBytesOf } from './log-options.ts';
import { type Checkpoint, encodeAppend, encodeCheckpoint, entryTypeCode, type LogPosition } from './log-payload.ts';
import { LogReader } from './log-reader.ts';
import { recordKinds } from './log-record.ts';
import { recoverLog } from './log-recovery.ts';
import { firstSequenceOf, type Segment } from './log-segment.ts';
import { SpareSegments } from './log-spares.ts';
import { LogTail } from './log-tail.ts';
import { type LogWork, LogWriter, type WrittenState } from './log-writer.ts';

/** A segment file allocated at startup is small, so as not to delay the start. Later ones have the full size. */
const FIRST_SEGMENT_BYTES = 1_048_576;
const empty = new Uint8Array(0);

/**
 * One node's Raft log, term and vote on disk (docs/reference/files-on-disk.md). It stores no snapshot data. Entries are
 * readable as soon as they are passed to `append`, and durable when its `done` is called.
 */
export class Log implements Omit<LogView, 'snapshot'> {
  readonly #options: LogOptions;
  readonly #keepSizeBytes: number;
  readonly #index: EntryIndex;
  readonly #tail: LogTail;
  readonly #reader: LogReader;
  readonly #writer: LogWriter;
  readonly #spares: SpareSegments;
  /** The latest hard state passed to `append`. A change of only the commit index waits for the next synced append. */
  #hardState: HardState;
  #checkpoint: Checkpoint;
  /** Compacted segments whose files are not yet recycled or removed, oldest first. */
  #trimmed: Segment[] = [];
  #sweeping: Promise<void> | undefined;
  #isClosed = false;

  private constructor(
    disk: Disk,
    options: LogOptions,
    spares: SpareSegments,
    written: WrittenState,
    from: { segments: Segment[]; index: EntryIndex; sequence: number },
  ) {
    const { directory, clusterId, nodeId, randomBytes } = options;
    this.#options = options;
    this.#keepSizeBytes = options.keepSizeBytes ?? logDefaults.keepSizeBytes;
    this.#spares = spares;
    this.#index = from.index;
    this.#tail = new LogTail(options.cacheBytes ?? logDefaults.cacheBytes);
    this.#hardState = written.hardState;
    this.#checkpoint = written.checkpoint;
    this.#writer = new LogWriter(
      {
        disk,
        directory,
        identity: { clusterId, nodeId },
        randomBytes,
        keyring: options.keyring,
        queueSizeBytesMax: options.queueSizeBytesMax ?? logDefaults.queueSizeBytesMax,
        spares,
        syncs: options.syncs,
        onWritten: (work, segment, dataOffset) => this.#noteWritten(work, segment, dataOffset),
        onFailure: (error) => options.onFailure?.(error),
      },
      from.segments,
      written,
      from.sequence,
    );
    this.#reader = new LogReader(this.#index, this.#tail, (ordinal) => {
      const { segments } = this.#writer;
      return segments[ordinal - (segments[0]?.ordinal ?? 0)];
    });
  }

  /** Whether `directory` contains a log, even a damaged one. */
  static async exists(disk: Disk, directory: string): Promise<boolean> {
    return (await disk.list(directory)).some((name) => firstSequenceOf(name) !== undefined);
  }

  /**
   * Creates an empty log whose first entry will follow the snapshot `base`, the node's initial state.
   * @throws {StorageError} `LOG_EXISTS`, `NO_SPACE`, `IO`, `LOG_FAILED`
   */
  static async create(
    disk: Disk,
    options: LogOptions & { readonly base: SnapshotMeta; readonly hardState: HardState },
  ): Promise<Log> {
    const { directory, base, hardState } = options;
    await disk.makeDirectory(directory);
    if (await Log.exists(disk, directory)) throw new StorageError({ code: 'LOG_EXISTS', directory });
    const position = { index: base.index, term: base.term };
    const written = { hardState, last: position, checkpoint: { ...position, conf: base.conf, data: empty } };
    const from = { segments: [], index: new EntryIndex(position), sequence: 0 };
    return Log.#start(disk, options, written, from);
  }

  /**
   * Opens an existing log, and recovers it if the last process crashed.
   * @throws {StorageError} `LOG_MISSING`, `LOG_DAMAGED`, `WRONG_CLUSTER`, `WRONG_NODE`, `NEWER_VERSION`, `NO_SPACE`,
   *   `IO`, `LOG_FAILED`, `KEY_MISSING`, `NOT_SEALED`
   */
  static async open(disk: Disk, options: LogOptions): Promise<Log> {
    const from = await recoverLog(disk, options.directory, options, options.keyring, options);
    const { hardState, checkpoint, index, tornTail } = from;
    if (tornTail !== undefined) options.onTornTail?.(tornTail);
    const last = { index: index.lastIndex, term: index.lastTerm };
    return Log.#start(disk, options, { hardState, last, checkpoint }, from);
  }

  /** Every start begins a new segment, so that leftover bytes of an earlier run cannot be mistaken for new records. */
  static async #start(
    disk: Disk,
    options: LogOptions,
    written: WrittenState,
    from: { segments: Segment[]; index: EntryIndex; sequence: number },
  ): Promise<Log> {
    const { directory } = options;
    const spareSizeBytes = segmentSizeBytesOf(options);
    const spares = new SpareSegments(disk, directory, spareSizeBytes);
    const log = new Log(disk, options, spares, written, from);
    if (options.readOnly) return log;
    await spares.adopt(await disk.list(directory));
    try {
      const first = spares.take() ?? (await spares.makeNow(Math.min(FIRST_SEGMENT_BYTES, spareSizeBytes)));
      await log.#writer.rotate(first);
    } catch (error) {
      await spares.close();
      for (const segment of from.segments) await segment.file.close().catch(() => {});
      throw error;
    }
    void spares.prepare();
    return log;
  }

  /** Why the log no longer works; the node must stop. */
  get failed(): StorageError | undefined {
    return this.#writer.failure;
  }

  /** Set while the next segment cannot be allocated. The node should refuse new data until `makeSpare` succeeds. */
  get noSpace(): StorageError | undefined {
    return this.#spares.noSpace;
  }

  /** Unused segment files, preallocated or freed by compaction. They are kept for reuse until `shrinkTo` removes them. */
  get spares(): Pick<SpareSegments, 'count' | 'shrinkTo'> {
    return this.#spares;
  }

  /** Retries allocating the next segment, and returns whether one is available. */
  async makeSpare(): Promise<boolean> {
    await this.#spares.prepare();
    this.#writer.retry();
    return this.#spares.noSpace === undefined;
  }

  /** The bytes that are queued and not yet written. */
  get queuedBytes(): number {
    return this.#writer.queuedBytes;
  }

  /** Bytes of log on disk, excluding preallocated space. */
  sizeBytes(): number {
    return this.#writer.segments.reduce((sum, segment) => sum + segment.usedBytes, 0);
  }

  /** Whether the log is long enough for `compact` to remove its oldest segment, once a checkpoint covers that. */
  get hasSurplusSegment(): boolean {
    const [oldest, next] = this.#writer.segments;
    return oldest !== undefined && next !== undefined && this.sizeBytes() - oldest.usedBytes >= this.#keepSizeBytes;
  }

  /** The IDs of the keys that the log's files are encrypted with. Empty without encryption. */
  get keyIds(): readonly string[] {
    const ids = [...this.#writer.segments, ...this.#trimmed].map(({ cipher }) => cipher?.keyId);
    return [...new Set(ids.filter((id) => id !== undefined))];
  }

  /** Requests a new segment, unless the active one has the newest encryption key. `compact` removes old-key segments. */
  renewKey(): void {
    const { keyring } = this.#options;
    const active = this.#writer.segments.at(-1)?.cipher;
    if (keyring !== undefined && active?.keyId !== keyring.newest.id) this.#writer.beginSegment();
  }

  /** The newest durable checkpoint. The state up to its index is stored elsewhere, so the log may be trimmed to there. */
  get lastCheckpoint(): Checkpoint {
    return this.#checkpoint;
  }

  /**
   * Returns the latest hard state passed to `append`, and the membership at the last checkpoint. The state machine may
   * know a newer membership.
   */
  initialState(): { readonly hardState: HardState; readonly conf: ConfState } {
    return { hardState: this.#hardState, conf: this.#checkpoint.conf };
  }

  firstIndex(): LogIndex {
    return this.#index.firstIndex;
  }

  lastIndex(): LogIndex {
    return this.#index.lastIndex;
  }

  term(index: LogIndex): Term | undefined {
    return this.#index.term(index);
  }

  /** @throws {StorageError} `LOG_DAMAGED`, `IO` when older entries cannot be read back. */
  entries(low: LogIndex, high: LogIndex, sizeBytesMax: number): readonly Entry[] | undefined {
    if (low < this.#index.firstIndex) return undefined;
    return this.#reader.entries(low, Math.min(high, this.#index.lastIndex + 1), sizeBytesMax);
  }

  /**
   * Appends hard state, entries and snapshot atomically. Existing entries at or after the first new index are
   * superseded. The entries' bytes are written later and must not change.
   *
   * @param done called once, asynchronously and in call order, when the append is durable or has failed. An append that
   *   only advances the commit index, without `mustSync`, is not synced, and a crash may lose it.
   */
  append(work: AppendWork, done: (error?: StorageError) => void): void {
    if (this.#isClosed) {
      queueMicrotask(() => done(this.#closedError()));
      return;
    }
    const { entries, snapshot } = work;
    const before = this.#hardState;
    const hardState = work.hardState ?? before;
    if (hardState.term < before.term)
      throw new RangeError(`the term decreased from ${before.term} to ${hardState.term}`);
    const needsSync =
      entries.length > 0 ||
      snapshot !== undefined ||
      hardState.term !== before.term ||
      hardState.vote !== before.vote ||
      work.mustSync === true;
    this.#hardState = hardState;
    const previous = snapshot === undefined ? this.#continueAt(entries) : this.#restartAt(snapshot, entries);
    const encoded = needsSync ? encodeAppend(hardState, previous, snapshot, entries) : undefined;
    let dataBytes = 0;
    let number = 0;
    for (const entry of entries) {
      dataBytes += entry.data.length;
      const sum = encoded?.checksums[number++] ?? 0;
      this.#index.push(entry.term, entryTypeCode(entry.type), entry.data.length, sum);
      this.#tail.push(entry);
    }
    const checkpoint = snapshot === undefined ? undefined : { ...previous, conf: snapshot.conf, data: empty };
    this.#writer.enqueue({
      record: encoded?.record,
      kind: recordKinds.append,
      dataBytes,
      entries,
      hardState,
      last: { index: this.#index.lastIndex, term: this.#index.lastTerm },
      checkpoint,
      isReset: snapshot !== undefined,
      done: checkpoint === undefined ? done : (error) => this.#checkpointed(checkpoint, done, error),
    });
  }

  /**
   * Notes in the segment header which records are durable, so that recovery cannot mistake their corruption for a torn
   * write. Call it periodically: a synced record is covered within two calls. It costs an extra sync only if the log is
   * idle.
   */
  recordDurableEnd(): void {
    if (this.#writer.pollFloor()) this.append({ entries: [], mustSync: true }, () => {});
  }

  /**
   * Records in the log that the state up to `checkpoint.index` is durable elsewhere, which allows trimming to there.
   * @throws {StorageError} the errors that `append` passes to its callback
   */
  checkpoint(checkpoint: Checkpoint): Promise<void> {
    if (this.#isClosed) return Promise.reject(this.#closedError());
    return new Promise((resolve, reject) => {
      this.#writer.enqueue({
        record: encodeCheckpoint(checkpoint),
        kind: recordKinds.checkpoint,
        dataBytes: 0,
        entries: [],
        hardState: this.#hardState,
        last: { index: this.#index.lastIndex, term: this.#index.lastTerm },
        checkpoint,
        isReset: false,
        done: (error) =>
          this.#checkpointed(checkpoint, (failure) => (failure === undefined ? resolve() : reject(failure)), error),
      });
    });
  }

  /**
   * Removes whole segments up to `toIndex` or the last durable checkpoint, whichever is lower. It retains
   * `keepSizeBytes` of log, except in segments encrypted with an older key. `firstIndex` advances immediately; the
   * promise resolves after the attempt to recycle or remove the files.
   */
  compact(toIndex: LogIndex, keepSizeBytes: number = this.#keepSizeBytes): Promise<void> {
    const limit = Math.min(toIndex, this.#checkpoint.index);
    const { segments } = this.#writer;
    let sizeBytes = this.sizeBytes();
    for (;;) {
      const oldest = segments[0];
      if (oldest === undefined || segments.length === 1 || oldest.indexMax > limit) break;
      const isOfOlderKey = oldest.cipher !== undefined && oldest.cipher.keyId !== this.#options.keyring?.newest.id;
      if (sizeBytes - oldest.usedBytes < keepSizeBytes && !isOfOlderKey) break;
      segments.shift();
      sizeBytes -= oldest.usedBytes;
      if (oldest.indexMax > this.#index.base.index) {
        this.#index.dropThrough(oldest.indexMax);
        this.#tail.dropThrough(oldest.indexMax);
      }
      this.#trimmed.push(oldest);
    }
    this.#sweeping ??= this.#sweep().finally(() => {
      this.#sweeping = undefined;
    });
    return this.#sweeping;
  }

  /** Finishes pending writes, then closes the files. Later appends fail with `LOG_CLOSED`. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    const { commit } = this.#writer.written.hardState;
    if (commit !== this.#hardState.commit) this.append({ entries: [], mustSync: true }, () => {});
    this.#isClosed = true;
    await this.#writer.settled();
    const isWritable = this.failed === undefined && !this.#options.readOnly;
    if (this.#writer.isIdle && isWritable) await this.#writer.syncFloor().catch(() => {});
    else this.#writer.abandon(this.#closedError());
    await this.#sweeping;
    await this.#spares.close();
    for (const segment of [...this.#trimmed, ...this.#writer.segments]) await segment.file.close().catch(() => {});
  }

  #closedError(): StorageError {
    return this.failed ?? new StorageError({ code: 'LOG_CLOSED', directory: this.#options.directory });
  }

  /** Drops the entries that `entries` supersede, and returns the position before them. They must leave no gap. */
  #continueAt(entries: readonly Entry[]): LogPosition {
    const first = entries[0];
    if (first === undefined) return { index: this.#index.lastIndex, term: this.#index.lastTerm };
    checkContiguous(entries, first.index);
    const index = first.index - 1;
    const term = this.#index.term(index);
    if (term === undefined) {
      throw new RangeError(`entry ${first.index} is not contiguous with ${this.firstIndex()}..${this.lastIndex()}`);
    }
    if (first.index <= this.#index.lastIndex) {
      this.#index.truncateFrom(first.index);
      this.#tail.truncateFrom(first.index);
    }
    return { index, term };
  }

  #restartAt({ index, term }: SnapshotMeta, entries: readonly Entry[]): LogPosition {
    checkContiguous(entries, index + 1);
    this.#index.reset({ index, term });
    this.#tail.truncateFrom(0);
    return { index, term };
  }

  #noteWritten({ entries }: LogWork, segment: Segment, dataOffset: number): void {
    let at = dataOffset;
    for (const entry of entries) {
      this.#index.locate(entry.index, entry.term, segment.ordinal, at);
      at += entry.data.length;
    }
    this.#tail.trim((index) => this.#index.location(index).segment !== 0);
  }

  #checkpointed(checkpoint: Checkpoint, done: (error?: StorageError) => void, error: StorageError | undefined): void {
    if (error === undefined && checkpoint.index >= this.#checkpoint.index) this.#checkpoint = checkpoint;
    done(error);
  }

  /** Recycles or removes compacted segments, strictly oldest first, because recovery treats a gap as damage. */
  async #sweep(): Promise<void> {
    for (;;) {
      const oldest = this.#trimmed[0];
      if (oldest === undefined) return;
      try {
        await this.#spares.recycle(oldest.path, oldest.file, oldest.capacityBytes);
      } catch {
        // Keep this file and all later ones. The next compaction or start handles them.
        return;
      }
      this.#trimmed.shift();
    }
  }
}

function checkContiguous(entries: readonly Entry[], firstIndex: LogIndex): void {
  let index = firstIndex;
  for (const entry of entries) {
    if (entry.index !== index) throw new RangeError(`found entry ${entry.index}, expected entry ${index}`);
    index += 1;
  }
}
