import type { HardState, NodeId } from '@holdfast/raft';
import type { Disk, DiskFile } from '../disk/disk.ts';
import type { Keyring } from '../envelope/keyring.ts';
import { errnoOf, StorageError } from '../errors.ts';
import { EntryIndex } from './log-index.ts';
import type { LogOptions, TornTail } from './log-options.ts';
import {
  type AppendRecord,
  type Checkpoint,
  decodeAppend,
  decodeCheckpoint,
  decodeState,
  entryTypeCode,
  type LogPosition,
} from './log-payload.ts';
import { beginsRecordOf, RECORD_HEADER_BYTES, RECORD_KIND_MAX, recordKinds } from './log-record.ts';
import { FileWindow, floorBeyond, type ScannedRecord, scanRecord } from './log-scan.ts';
import {
  decodeFloor,
  decodeSegmentHeader,
  firstSequenceOf,
  SEGMENT_HEADER_BYTES,
  type Segment,
  type SegmentHeader,
  segmentName,
  supersede,
} from './log-segment.ts';
import { SegmentCipher } from './segment-cipher.ts';

const REWRITE_BYTES = 1_048_576;

export interface LogIdentity {
  readonly clusterId: string;
  readonly nodeId: NodeId;
}

/** The log as read from its files. Unless it is read-only, every record in `segments` is durable. */
export interface RecoveredLog {
  readonly segments: Segment[];
  readonly index: EntryIndex;
  readonly hardState: HardState;
  readonly checkpoint: Checkpoint;
  /** The sequence number of the last record. */
  readonly sequence: number;
  readonly tornTail: TornTail | undefined;
}

/**
 * Reads all segments, verifies every record, truncates a torn tail, and makes the remainder durable.
 *
 * An invalid record is either a write torn by a crash, which was never acknowledged, or damage. To distinguish them,
 * every record and segment header stores a floor: the highest sequence known to be durable when it was written. The
 * record is damaged if any floor reaches its sequence, or if a later segment exists. Otherwise it is the torn tail.
 *
 * @param keyring given if and only if the log is encrypted
 * @throws {StorageError} `LOG_MISSING`, `LOG_DAMAGED`, `WRONG_CLUSTER`, `WRONG_NODE`, `NEWER_VERSION`, `LOG_FAILED`,
 *   `KEY_MISSING`, `NOT_SEALED`
 */
export async function recoverLog(
  disk: Disk,
  directory: string,
  identity: LogIdentity,
  keyring: Keyring | undefined,
  { truncatesDamage = false, readOnly = false, files }: Pick<LogOptions, 'truncatesDamage' | 'readOnly' | 'files'> = {},
): Promise<RecoveredLog> {
  const names = files ?? (await disk.list(directory));
  const sequences = names.map(firstSequenceOf).filter((sequence) => sequence !== undefined);
  sequences.sort((one, other) => one - other);
  if (sequences.length === 0) throw new StorageError({ code: 'LOG_MISSING', directory });
  const replay = new Replay();
  try {
    for (const [number, firstSequence] of sequences.entries()) {
      const path = `${directory}/${segmentName(firstSequence)}`;
      await readSegment({ disk, identity, keyring, replay, truncatesDamage, readOnly }, path, sequences[number + 1]);
    }
    return await replay.finish(directory, readOnly, files !== undefined);
  } catch (error) {
    for (const segment of replay.segments) await segment.file.close().catch(() => {});
    throw error;
  }
}

interface RecoveryParts {
  readonly disk: Disk;
  readonly identity: LogIdentity;
  readonly keyring: Keyring | undefined;
  readonly replay: Replay;
  readonly truncatesDamage: boolean;
  readonly readOnly: boolean;
}

async function openSegment(file: DiskFile, path: string, keyring: Keyring | undefined, replay: Replay) {
  const sizeBytes = await file.sizeBytes();
  const window = new FileWindow(file, sizeBytes);
  const headerBytes = (await window.view(0, SEGMENT_HEADER_BYTES)) ?? new Uint8Array(0);
  const header = decodeSegmentHeader(path, headerBytes);
  const segment: Segment = {
    ordinal: replay.segments.length + 1,
    path,
    file,
    id: header.segmentId,
    firstSequence: firstSequenceOf(path.slice(path.lastIndexOf('/') + 1)) ?? 0,
    cipher: SegmentCipher.of(path, header, keyring),
    usedBytes: SEGMENT_HEADER_BYTES,
    capacityBytes: sizeBytes,
    indexMax: 0,
  };
  return { segment, window, headerBytes, header };
}

/**
 * The part of an error message that says why a missing record should exist. If the only evidence is the next segment,
 * the message names that file, because it may have been copied from another log.
 */
function gapBefore(sequence: number, floor: number, nextSequence: number | undefined): string {
  if (nextSequence === undefined || sequence <= floor) return `but record ${sequence} had been synced to disk`;
  return `and records ${sequence} to ${nextSequence - 1} are missing before ${segmentName(nextSequence)}`;
}

/** Reads one segment. `nextSequence` is the next segment's first record number, or undefined if there is none. */
async function readSegment(
  { disk, identity, keyring, replay, truncatesDamage, readOnly }: RecoveryParts,
  path: string,
  nextSequence: number | undefined,
): Promise<void> {
  const file = await disk.open(path, readOnly ? { readOnly } : { create: false });
  const { segment, window, headerBytes, header } = await openSegment(file, path, keyring, replay).catch(
    async (error: unknown) => {
      await file.close().catch(() => {});
      throw error;
    },
  );
  replay.segments.push(segment);
  checkHeader(path, header, identity, segment.firstSequence, replay.sequence);
  replay.sequence = header.firstSequence - 1;
  // The first record is known to be durable, because a segment is synced before it is renamed into place.
  replay.floor = Math.max(replay.floor, header.firstSequence, decodeFloor(headerBytes, header.segmentId));

  const ends: RecordEnd[] = [];
  replay.provenBytes = SEGMENT_HEADER_BYTES;
  for (let previous = 0; replay.sequence + 1 !== nextSequence;) {
    const offset = segment.usedBytes;
    const expected = { segmentId: segment.id, sequence: replay.sequence + 1, previous, cipher: segment.cipher };
    const record = await scanRecord(window, offset, expected);
    if (typeof record === 'string') {
      if (nextSequence === undefined && truncatesDamage) return;
      const laterFloor = await floorBeyond(window, offset, segment.id);
      const floor = Math.max(replay.floor, laterFloor);
      if (nextSequence === undefined && expected.sequence > floor) {
        // This is the end of the log. Zeros or a recycled file's old records are normal here, so report a torn write
        // only if part of a record of this segment follows.
        const head = await window.view(offset, Math.min(RECORD_HEADER_BYTES, window.sizeBytes - offset));
        const isTorn = laterFloor > 0 || (head !== undefined && beginsRecordOf(head, expected));
        if (isTorn) replay.tornTail = { file: path, offset, problem: record, lastIndex: replay.index.lastIndex };
        return;
      }
      const problem = `${record}, ${gapBefore(expected.sequence, floor, nextSequence)}`;
      throw new StorageError({ code: 'LOG_DAMAGED', file: path, offset, problem });
    }
    segment.cipher?.note(offset);
    apply(path, offset, replay, segment, record);
    previous = record.header.checksum;
    segment.usedBytes = record.endOffset;
    replay.sequence = record.header.sequence;
    replay.floor = Math.max(replay.floor, record.header.floor);
    ends.push({ sequence: replay.sequence, endOffset: record.endOffset });
    for (let end = ends[0]; end !== undefined && end.sequence <= replay.floor; end = ends[0]) {
      replay.provenBytes = end.endOffset;
      ends.shift();
    }
  }
}

interface RecordEnd {
  readonly sequence: number;
  readonly endOffset: number;
}

function checkHeader(
  file: string,
  header: SegmentHeader,
  identity: LogIdentity,
  firstSequence: number,
  lastSequence: number | undefined,
): void {
  if (header.clusterId !== identity.clusterId) {
    throw new StorageError({
      code: 'WRONG_CLUSTER',
      file,
      expected: identity.clusterId,
      actual: header.clusterId,
    });
  }
  if (header.nodeId !== identity.nodeId) {
    throw new StorageError({ code: 'WRONG_NODE', file, expected: identity.nodeId, actual: header.nodeId });
  }
  const damaged = (problem: string) => new StorageError({ code: 'LOG_DAMAGED', file, offset: 0, problem });
  if (header.firstSequence !== firstSequence)
    throw damaged(`the file unexpectedly starts at record ${header.firstSequence}`);
  if (lastSequence !== undefined && firstSequence !== lastSequence + 1) {
    throw damaged(`records ${lastSequence + 1} to ${firstSequence - 1} are missing before this file`);
  }
}

function apply(file: string, offset: number, replay: Replay, segment: Segment, record: ScannedRecord): void {
  try {
    replay.apply(segment, record);
  } catch (error) {
    if (error instanceof UnknownRecord) {
      throw new StorageError({
        code: 'NEWER_VERSION',
        file,
        what: 'log record kind',
        version: error.kind,
        versionMax: RECORD_KIND_MAX,
      });
    }
    if (!(error instanceof RangeError)) throw error;
    throw new StorageError({ code: 'LOG_DAMAGED', file, offset, problem: error.message }, { cause: error });
  }
}

class UnknownRecord extends Error {
  readonly kind: number;
  constructor(kind: number) {
    super(`record kind ${kind}`);
    this.kind = kind;
  }
}

/** The log as the records read so far describe it. */
class Replay {
  readonly segments: Segment[] = [];
  readonly index = new EntryIndex({ index: 0, term: 0 });
  #hardState: HardState = { term: 0, vote: 0, commit: 0 };
  #checkpoint: Checkpoint | undefined;
  /** True if the entries before `index.base` were removed by compaction, false if a snapshot replaced them. */
  #isBaseTrimmed = true;
  /** The sequence number of the last record read. Undefined before the first segment. */
  sequence: number | undefined;
  /** The highest sequence that any record or header so far marks as durable. */
  floor = 0;
  /** The offset up to which the last segment's records are known to be durable. */
  provenBytes = 0;
  tornTail: TornTail | undefined;

  /** @throws {RangeError} when the record contradicts what came before. */
  apply(segment: Segment, { header, meta, dataOffset }: ScannedRecord): void {
    const isFirst = header.sequence === segment.firstSequence;
    if (isFirst !== (header.kind === recordKinds.state))
      throw new RangeError('a segment must begin with a state record');
    if (header.kind === recordKinds.state) this.#state(meta);
    else if (header.kind === recordKinds.append) this.#append(segment, decodeAppend(meta), dataOffset);
    else if (header.kind === recordKinds.checkpoint) this.#checkpoint = decodeCheckpoint(meta);
    else throw new UnknownRecord(header.kind);
  }

  #state(meta: Uint8Array): void {
    const { hardState, last, checkpoint } = decodeState(meta);
    if (this.segments.length === 1) this.index.reset(last);
    else this.#expectEnd(last);
    this.#hardState = hardState;
    this.#checkpoint = checkpoint;
  }

  #expectEnd(last: LogPosition): void {
    if (last.index !== this.index.lastIndex || last.term !== this.index.lastTerm) {
      throw new RangeError(
        `this record must follow entry ${last.index} (term ${last.term}), but follows entry ${this.index.lastIndex} (term ${this.index.lastTerm})`,
      );
    }
  }

  #append(segment: Segment, { hardState, previous, conf, entries }: AppendRecord, dataOffset: number): void {
    this.#hardState = hardState;
    if (conf !== undefined) {
      this.index.reset(previous);
      this.#isBaseTrimmed = false;
      this.#checkpoint = { ...previous, conf, data: new Uint8Array(0) };
      supersede(this.segments, previous.index + 1);
    } else if (entries.length === 0) {
      return;
    } else if (previous.index < this.index.base.index && this.#isBaseTrimmed) {
      // This append overwrote entries in a segment that has since been deleted, so the log restarts at `previous`.
      this.index.reset(previous);
    } else if (this.index.term(previous.index) !== previous.term) {
      throw new RangeError(`entries after ${previous.index} are not contiguous with the log`);
    } else {
      this.index.truncateFrom(previous.index + 1);
      supersede(this.segments, previous.index + 1);
    }
    let at = dataOffset;
    let index = previous.index;
    for (const entry of entries) {
      index += 1;
      this.index.push(entry.term, entryTypeCode(entry.type), entry.sizeBytes, entry.checksum);
      this.index.locate(index, entry.term, segment.ordinal, at);
      at += entry.sizeBytes;
    }
    if (entries.length > 0) segment.indexMax = index;
  }

  async finish(directory: string, readOnly: boolean, isPartial: boolean): Promise<RecoveredLog> {
    const last = this.segments.at(-1);
    const first = this.segments[0];
    if (last === undefined || first === undefined || this.sequence === undefined) {
      throw new StorageError({ code: 'LOG_MISSING', directory });
    }
    const checkpoint = this.#checkpoint;
    if (checkpoint === undefined || (this.index.base.index > checkpoint.index && !isPartial)) {
      const problem = `earlier log files are missing: no checkpoint covers the entries up to ${this.index.base.index}`;
      throw new StorageError({ code: 'LOG_DAMAGED', file: first.path, offset: 0, problem });
    }
    if (!readOnly) await makeDurable(last, this.provenBytes);
    const { term, vote, commit } = this.#hardState;
    // The stored commit index may be outdated, which Raft tolerates. But it must not be below the checkpoint's applied
    // index, or beyond the end of the log.
    const known = Math.min(Math.max(commit, checkpoint.index), this.index.lastIndex);
    return {
      segments: this.segments,
      index: this.index,
      hardState: { term, vote, commit: known },
      checkpoint,
      sequence: this.sequence,
      tornTail: this.tornTail,
    };
  }
}

/**
 * Truncates the file after its last record, then rewrites and syncs the records not known to be durable. After a kill,
 * they may be only in the page cache. A sync alone would skip pages that an earlier failed sync has marked clean.
 */
async function makeDurable(segment: Segment, provenBytes: number): Promise<void> {
  const { file, path, usedBytes } = segment;
  try {
    await file.truncate(usedBytes);
    segment.capacityBytes = usedBytes;
    await rewrite(file, provenBytes, usedBytes);
    await file.sync();
  } catch (error) {
    const errno = errnoOf(error);
    const failure = { code: 'LOG_FAILED', file: path, offset: usedBytes, operation: 'recovery', errno } as const;
    throw new StorageError(failure, { cause: error });
  }
}

async function rewrite(file: DiskFile, from: number, to: number): Promise<void> {
  for (let at = from; at < to;) {
    const bytes = new Uint8Array(Math.min(to - at, REWRITE_BYTES));
    const count = await file.read(bytes, at);
    if (count === 0) return;
    file.writeSync([bytes.subarray(0, count)], at);
    at += count;
  }
}
