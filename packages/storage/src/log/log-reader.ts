import type { Entry, LogIndex } from '@holdfast/raft';
import { checksum } from '../bytes/bytes.ts';
import { errnoOf, StorageError } from '../errors.ts';
import type { EntryIndex, EntryLocation } from './log-index.ts';
import { entryTypeOf } from './log-payload.ts';
import { RECORD_HEADER_BYTES, readRecordHeader } from './log-record.ts';
import type { Segment } from './log-segment.ts';
import type { LogTail } from './log-tail.ts';
import { encryptedSizeBytes, type SegmentCipher } from './segment-cipher.ts';

/** Nearby entries share one read of at most this size. A larger entry is read alone. */
const SPAN_BYTES_MAX = 1_048_576;

interface Run {
  readonly location: EntryLocation;
  readonly index: LogIndex;
}

interface DecryptedRecord {
  readonly segment: Segment;
  readonly start: number;
  readonly payload: Uint8Array;
}

/** Reads entries from the in-memory tail, or else from the files, verifying their checksums. */
export class LogReader {
  readonly #index: EntryIndex;
  readonly #tail: LogTail;
  readonly #segmentOf: (ordinal: number) => Segment | undefined;
  /** Caches the last decrypted record, because its entries are usually read consecutively. */
  #opened: DecryptedRecord | undefined;

  constructor(index: EntryIndex, tail: LogTail, segmentOf: (ordinal: number) => Segment | undefined) {
    this.#index = index;
    this.#tail = tail;
    this.#segmentOf = segmentOf;
  }

  /**
   * Returns the entries in [`low`, `high`), which must all exist. It stops before their data exceeds `sizeBytesMax`,
   * but always returns the first entry.
   * @throws {StorageError} `LOG_DAMAGED`, `IO`
   */
  entries(low: LogIndex, high: LogIndex, sizeBytesMax: number): Entry[] {
    const entries: Entry[] = [];
    let sizeBytes = 0;
    let run: Run[] = [];
    for (let index = low; index < high; index += 1) {
      const cached = this.#tail.get(index);
      const location = cached === undefined ? this.#index.location(index) : undefined;
      sizeBytes += cached?.data.length ?? location?.sizeBytes ?? 0;
      if (index > low && sizeBytes > sizeBytesMax) break;
      if (location !== undefined) {
        if (!joins(run, location)) {
          this.#readRun(run, entries);
          run = [];
        }
        run.push({ location, index });
      } else if (cached !== undefined) {
        this.#readRun(run, entries);
        run = [];
        entries.push(cached);
      }
    }
    this.#readRun(run, entries);
    return entries;
  }

  #readRun(run: readonly Run[], into: Entry[]): void {
    const first = run[0];
    const last = run.at(-1);
    if (first === undefined || last === undefined) return;
    const segment = this.#segmentOf(first.location.segment);
    if (segment === undefined) throw new RangeError(`an entry's segment ${first.location.segment} is not open`);
    const { cipher } = segment;
    const start = first.location.offset;
    const bytes =
      cipher === undefined
        ? this.#read(segment, start, last.location.offset + last.location.sizeBytes - start)
        : undefined;
    for (const { location, index } of run) {
      const data =
        bytes?.subarray(location.offset - start, location.offset - start + location.sizeBytes) ??
        this.#decrypted(segment, cipher, location);
      if (checksum(data) !== location.checksum) {
        throw damaged(segment, location.offset, `checksum mismatch in entry ${index}`);
      }
      into.push({ term: this.#index.term(index) ?? 0, index, type: entryTypeOf(location.typeCode), data });
    }
  }

  /** Returns one entry's plaintext. It reads the whole record, because the authentication tag covers all of it. */
  #decrypted(segment: Segment, cipher: SegmentCipher | undefined, location: EntryLocation): Uint8Array {
    const start = cipher?.recordStart(location.offset) ?? 0;
    if (this.#opened?.segment !== segment || this.#opened.start !== start) {
      const header = readRecordHeader(this.#read(segment, start, RECORD_HEADER_BYTES));
      if (header === undefined) throw damaged(segment, start, 'no valid record found');
      const payload = cipher?.decrypt(this.#read(segment, start, encryptedSizeBytes(header)), header, start);
      if (payload === undefined) throw damaged(segment, start, 'the record failed authentication');
      this.#opened = { segment, start, payload };
    }
    const at = location.offset - start - RECORD_HEADER_BYTES;
    return this.#opened.payload.subarray(at, at + location.sizeBytes);
  }

  #read(segment: Segment, offset: number, length: number): Uint8Array {
    const bytes = new Uint8Array(length);
    let count: number;
    try {
      count = segment.file.readSync(bytes, offset);
    } catch (error) {
      const failure = { code: 'IO', file: segment.path, operation: 'read', errno: errnoOf(error) } as const;
      throw new StorageError(failure, { cause: error });
    }
    if (count < length) throw damaged(segment, offset, 'the file is truncated');
    return bytes;
  }
}

function damaged(segment: Segment, offset: number, problem: string): StorageError {
  return new StorageError({ code: 'LOG_DAMAGED', file: segment.path, offset, problem });
}

function joins(run: readonly Run[], location: EntryLocation): boolean {
  const first = run[0];
  const last = run.at(-1);
  if (first === undefined || last === undefined) return true;
  return (
    first.location.segment === location.segment &&
    location.offset >= last.location.offset + last.location.sizeBytes &&
    location.offset + location.sizeBytes - first.location.offset <= SPAN_BYTES_MAX
  );
}
