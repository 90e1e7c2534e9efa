import type { Entry, HardState } from '@holdfast/raft';
import type { Disk } from '../disk/disk.ts';
import { TAG_BYTES } from '../envelope/cipher.ts';
import type { Keyring } from '../envelope/keyring.ts';
import { errnoOf, StorageError } from '../errors.ts';
import { FloorSchedule } from './log-floor.ts';
import type { LogOptions } from './log-options.ts';
import { type Checkpoint, encodeState, type LogPosition } from './log-payload.ts';
import { closeRecord, RECORD_HEADER_BYTES, recordKinds, recordSizeBytes, writeRecordHeader } from './log-record.ts';
import type { LogIdentity } from './log-recovery.ts';
import { encodeSegmentHeader, SEGMENT_HEADER_BYTES, type Segment, segmentName, supersede } from './log-segment.ts';
import type { Spare, SpareSegments } from './log-spares.ts';
import { SegmentCipher } from './segment-cipher.ts';

/** Limits one write, and so how long it blocks the event loop. A larger record is written alone. */
const WRITE_SIZE_BYTES_MAX = 8 * 1_048_576;
const zeroPadding = new Uint8Array(8);

/** One queued log write, encoded except for its header. */
export interface LogWork {
  /** Space for the record's header, followed by its metadata. Undefined if this item only waits for earlier writes. */
  readonly record: Uint8Array | undefined;
  readonly kind: number;
  readonly dataBytes: number;
  readonly entries: readonly Entry[];
  /** The hard state (ignored for checkpoint records) and the last log position once this record is written. */
  readonly hardState: HardState;
  readonly last: LogPosition;
  /** Set only by checkpoint and snapshot records. */
  readonly checkpoint: Checkpoint | undefined;
  /** Whether a snapshot replaces the log before `entries`. */
  readonly isReset: boolean;
  readonly done: (error?: StorageError) => void;
}

export interface LogWriterOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly identity: LogIdentity;
  readonly randomBytes: (count: number) => Uint8Array;
  /** Each new segment is encrypted with the newest key. */
  readonly keyring: Keyring | undefined;
  readonly queueSizeBytesMax: number;
  readonly spares: SpareSegments;
  readonly syncs: LogOptions['syncs'];
  /** Called once an item's `record` is written, before it is durable. */
  readonly onWritten: (work: LogWork, segment: Segment, dataOffset: number) => void;
  readonly onFailure: (error: StorageError) => void;
}

/** The log's state as written so far, which the first record of a new segment repeats. */
export interface WrittenState {
  readonly hardState: HardState;
  readonly last: LogPosition;
  readonly checkpoint: Checkpoint;
}

const nextMicrotask = Promise.resolve();

/**
 * Writes the log in order, with group commit: one write and its fdatasync are in flight at a time, and all records that
 * arrive meanwhile share the next. A failed write or sync is fatal.
 *
 * When a segment is full, the writer syncs a header and a state record into a preallocated spare file, and only then
 * renames it. Each record carries the floor, the last durable sequence, so recovery can tell torn writes from damage.
 */
export class LogWriter {
  readonly segments: Segment[];
  readonly #options: LogWriterOptions;
  /** The bytes that encryption adds to each record. */
  readonly #tagBytes: number;
  #written: WrittenState;
  #sequence: number;
  /** The sequence number of the last durable record. */
  #floor: number;
  /** Checksum of the last record in the active segment. */
  #previous = 0;
  #ordinal: number;
  #queue: LogWork[] = [];
  #queuedBytes = 0;
  #isBusy = false;
  /** Written, waiting for its fsync. */
  #inFlight: readonly LogWork[] = [];
  /** The next segment could not be allocated. Writes stay queued until a retry. */
  #isStalled = false;
  /** A new segment was requested, even if the active one is not full. */
  #wantsSegment = false;
  #failure: StorageError | undefined;
  readonly #floors: FloorSchedule;
  #waiting: (() => void)[] = [];

  constructor(options: LogWriterOptions, segments: Segment[], written: WrittenState, sequence: number) {
    this.#options = options;
    this.#tagBytes = options.keyring === undefined ? 0 : TAG_BYTES;
    this.segments = segments;
    this.#written = written;
    this.#sequence = sequence;
    this.#floor = sequence;
    this.#floors = new FloorSchedule(sequence + 1);
    this.#ordinal = segments.at(-1)?.ordinal ?? 0;
  }

  get failure(): StorageError | undefined {
    return this.#failure;
  }
  get written(): WrittenState {
    return this.#written;
  }
  get queuedBytes(): number {
    return this.#queuedBytes;
  }
  get isIdle(): boolean {
    return !this.#isBusy && this.#queue.length === 0;
  }

  /** Queues `work`. Its `done` is called asynchronously, in queue order, once the work is durable or the log has failed. */
  enqueue(work: LogWork): void {
    const failure = this.#failure;
    if (failure !== undefined) {
      queueMicrotask(() => work.done(failure));
      return;
    }
    this.#queue.push(work);
    this.#queuedBytes += this.#sizeOf(work);
    const { queueSizeBytesMax: queuedBytesMax } = this.#options;
    if (this.#queuedBytes > queuedBytesMax) {
      this.#fail(new StorageError({ code: 'LOG_OVERLOADED', queuedBytes: this.#queuedBytes, queuedBytesMax }));
      return;
    }
    this.#isStalled = false;
    this.#pump();
  }

  /** Starts a new segment once earlier writes are durable. If none can be allocated, the active one stays in use. */
  beginSegment(): void {
    this.#wantsSegment = true;
    this.#pump();
  }

  /** Retries the writes that stalled because no segment could be allocated. */
  retry(): void {
    this.#isStalled = false;
    this.#pump();
  }

  /** Resolves when the writer is idle, stalled or failed. */
  settled(): Promise<void> {
    if (this.#isAtRest()) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Fails all pending writes. */
  abandon(error: StorageError): void {
    this.#fail(error);
  }

  /**
   * Returns true if the log is idle and the segment header's copy of the last durable sequence is overdue for an
   * update. The caller must then append and sync an empty record, which also writes the header.
   */
  pollFloor(): boolean {
    return this.#floors.poll(this.#floor, this.isIdle);
  }

  /** Syncs the last durable sequence to the segment header, so that the next start can tell damage from a torn write. */
  async syncFloor(): Promise<void> {
    const active = this.#active();
    this.#floors.write(active, this.#floor);
    await active.file.sync();
  }

  /** Begins a new segment. Everything before it must be durable. @throws {StorageError} `LOG_FAILED` */
  async rotate(spare: Spare): Promise<void> {
    const { disk, directory, identity, randomBytes, keyring } = this.#options;
    const firstSequence = this.#sequence + 1;
    const id = randomBytes(8);
    const cipher =
      keyring === undefined ? undefined : SegmentCipher.begin(keyring.newest, identity.clusterId, randomBytes);
    const header = encodeSegmentHeader({ ...identity, segmentId: id, firstSequence, keyDerivation: cipher });
    const record = encodeState(this.#written);
    writeRecordHeader(record, {
      kind: recordKinds.state,
      dataBytes: 0,
      segmentId: id,
      sequence: firstSequence,
      floor: this.#sequence,
      previous: 0,
    });
    const encrypted = cipher?.encrypt(record, [], firstSequence, SEGMENT_HEADER_BYTES) ?? [];
    const sum = closeRecord(record);
    const path = `${directory}/${segmentName(firstSequence)}`;
    try {
      spare.file.writeSync([header, record, ...encrypted], 0);
      // Sync before renaming, so that a file with a segment's name always has its header and first record.
      await spare.file.sync();
      await disk.rename(spare.path, path);
      await disk.syncDirectory(directory);
    } catch (error) {
      throw failed('new segment', path, 0, error);
    }
    this.#ordinal += 1;
    this.segments.push({
      ordinal: this.#ordinal,
      path,
      file: spare.file,
      id,
      firstSequence,
      cipher,
      usedBytes: SEGMENT_HEADER_BYTES + recordSizeBytes(record.length - RECORD_HEADER_BYTES, 0, this.#tagBytes),
      capacityBytes: spare.sizeBytes,
      indexMax: 0,
    });
    this.#previous = sum;
    this.#sequence = firstSequence;
    this.#floor = firstSequence;
  }

  #active(): Segment {
    const active = this.segments.at(-1);
    if (active === undefined) throw new Error('the log has no segment');
    return active;
  }

  #isAtRest(): boolean {
    return this.#failure !== undefined || this.#isStalled || this.isIdle;
  }

  #pump(): void {
    if (this.#isBusy || this.#isStalled || this.#failure !== undefined) return;
    if (this.#wantsSegment) {
      this.#isBusy = true;
      this.#rotateThenPump();
      return;
    }
    const next = this.#queue[0];
    if (next === undefined) {
      this.#wake();
      return;
    }
    const active = this.#active();
    this.#isBusy = true;
    // Start a new segment if the record does not fit. A segment that is still unused grows to hold the record instead.
    if (active.usedBytes + this.#sizeOf(next) > active.capacityBytes && this.#sequence > active.firstSequence) {
      this.#rotateThenPump();
      return;
    }
    const batch = this.#take(active);
    this.#inFlight = batch;
    let isWritten: boolean;
    try {
      isWritten = this.#write(active, batch);
    } catch (error) {
      this.#fail(failed('write', active.path, active.usedBytes, error));
      return;
    }
    const sequence = this.#sequence;
    if (!isWritten) {
      // Nothing needs a sync. A resolved promise is cheaper than `queueMicrotask`, which tracks the async context.
      void nextMicrotask.then(() => this.#durable(batch, sequence));
      return;
    }
    this.#options.syncs?.start();
    active.file.sync().then(
      () => this.#durable(batch, sequence),
      (error) => this.#fail(failed('fsync', active.path, active.usedBytes, error)),
    );
  }

  /** Dequeues the items for one write: as many as the segment and the size limit allow, but at least one. */
  #take(active: Segment): LogWork[] {
    let size = 0;
    let count = 0;
    for (const work of this.#queue) {
      const next = size + this.#sizeOf(work);
      if (count > 0 && (next > WRITE_SIZE_BYTES_MAX || active.usedBytes + next > active.capacityBytes)) break;
      size = next;
      count += 1;
    }
    this.#queuedBytes -= size;
    return this.#queue.splice(0, count);
  }

  #write(active: Segment, batch: readonly LogWork[]): boolean {
    const parts: Uint8Array[] = [];
    const start = active.usedBytes;
    let end = start;
    for (const work of batch) {
      if (work.record === undefined) continue;
      parts.push(work.record, ...this.#complete(active, work, work.record, end));
      const size = this.#sizeOf(work);
      const padding = size - work.record.length - work.dataBytes - this.#tagBytes;
      if (padding > 0) parts.push(zeroPadding.subarray(0, padding));
      end += size;
    }
    if (parts.length === 0) return false;
    this.#floors.beforeSync(active, this.#floor);
    active.file.writeSync(parts, start);
    let offset = start;
    for (const work of batch) {
      if (work.record === undefined) continue;
      this.#note(active, work, offset + work.record.length);
      offset += this.#sizeOf(work);
    }
    active.usedBytes = end;
    return true;
  }

  /** Fills in the header of the record at `offset`. Returns the entry data that follows it, encrypted if necessary. */
  #complete(active: Segment, work: LogWork, record: Uint8Array, offset: number): Uint8Array[] {
    this.#sequence += 1;
    writeRecordHeader(record, {
      kind: work.kind,
      dataBytes: work.dataBytes,
      segmentId: active.id,
      sequence: this.#sequence,
      floor: this.#floor,
      previous: this.#previous,
    });
    const data: Uint8Array[] = [];
    for (const entry of work.entries) if (entry.data.length > 0) data.push(entry.data);
    const following = active.cipher?.encrypt(record, data, this.#sequence, offset) ?? data;
    this.#previous = closeRecord(record);
    return following;
  }

  #note(active: Segment, work: LogWork, dataOffset: number): void {
    const { last, isReset, entries } = work;
    this.#written = {
      hardState: work.kind === recordKinds.append ? work.hardState : this.#written.hardState,
      last,
      checkpoint: work.checkpoint ?? this.#written.checkpoint,
    };
    const first = entries[0];
    if (isReset) supersede(this.segments, last.index - entries.length + 1);
    else if (first !== undefined) supersede(this.segments, first.index);
    if (first !== undefined) active.indexMax = last.index;
    this.#options.onWritten(work, active, dataOffset);
  }

  #durable(batch: readonly LogWork[], sequence: number): void {
    this.#options.syncs?.stop();
    if (this.#failure !== undefined) return;
    this.#floor = sequence;
    this.#isBusy = false;
    this.#inFlight = [];
    // Start the next write before running the callbacks, because the disk is the bottleneck.
    this.#pump();
    for (const work of batch) work.done();
  }

  #rotateThenPump(): void {
    const { spares } = this.#options;
    const go = async () => {
      await spares.prepare();
      const spare = spares.take();
      const isFull = !this.#wantsSegment;
      this.#wantsSegment = false;
      if (spare === undefined && isFull) {
        this.#isStalled = true;
        this.#wake();
      } else if (spare !== undefined) {
        await this.rotate(spare);
        void spares.prepare();
      }
    };
    go().then(
      () => {
        this.#isBusy = false;
        this.#pump();
      },
      (error) => this.#fail(error instanceof StorageError ? error : failed('new segment', '', 0, error)),
    );
  }

  #fail(error: StorageError): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    const lost = [...this.#inFlight, ...this.#queue];
    this.#inFlight = [];
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#options.onFailure(error);
    queueMicrotask(() => {
      for (const work of lost) work.done(error);
    });
    this.#wake();
  }

  #sizeOf({ record, dataBytes }: LogWork): number {
    return record === undefined ? 0 : recordSizeBytes(record.length - RECORD_HEADER_BYTES, dataBytes, this.#tagBytes);
  }

  #wake(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }
}

function failed(operation: string, file: string, offset: number, error: unknown): StorageError {
  const failure = { code: 'LOG_FAILED', file, offset, operation, errno: errnoOf(error) } as const;
  return new StorageError(failure, { cause: error });
}
