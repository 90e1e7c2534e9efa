import { checksum, viewOf } from '../bytes/bytes.ts';
import type { DiskFile } from '../disk/disk.ts';
import { TAG_BYTES } from '../envelope/cipher.ts';
import { decodeAppend, type EntryHead } from './log-payload.ts';
import {
  RECORD_ALIGNMENT_BYTES,
  RECORD_HEADER_BYTES,
  RECORD_MAGIC,
  type RecordHeader,
  readRecordHeader,
  recordChecksum,
  recordKinds,
  recordSizeBytes,
} from './log-record.ts';
import { SEGMENT_HEADER_BYTES } from './log-segment.ts';
import type { SegmentCipher } from './segment-cipher.ts';

const WINDOW_BYTES = 1_048_576;

/** Reads a file sequentially and asynchronously, through a read-ahead buffer. */
export class FileWindow {
  readonly #file: DiskFile;
  readonly sizeBytes: number;
  #buffer = new Uint8Array(0);
  #start = 0;

  constructor(file: DiskFile, sizeBytes: number) {
    this.#file = file;
    this.sizeBytes = sizeBytes;
  }

  /** Returns a view that is valid until the next call, or undefined if the range extends past the file's end. */
  async view(offset: number, length: number): Promise<Uint8Array | undefined> {
    if (offset + length > this.sizeBytes) return undefined;
    if (offset < this.#start || offset + length > this.#start + this.#buffer.length) {
      const wanted = Math.min(Math.max(length, WINDOW_BYTES), this.sizeBytes - offset);
      const buffer = new Uint8Array(wanted);
      const count = await this.#file.read(buffer, offset);
      if (count < length) return undefined;
      this.#buffer = buffer.subarray(0, count);
      this.#start = offset;
    }
    return this.#buffer.subarray(offset - this.#start, offset - this.#start + length);
  }
}

export interface ScannedRecord {
  readonly header: RecordHeader;
  /** Valid until the next read of the window. */
  readonly meta: Uint8Array;
  readonly dataOffset: number;
  readonly endOffset: number;
}

export interface Expectation {
  readonly segmentId: Uint8Array;
  readonly sequence: number;
  readonly previous: number;
  readonly cipher: SegmentCipher | undefined;
}

/** Returns the fully verified record at `offset`, or the reason why it is invalid. */
export async function scanRecord(
  window: FileWindow,
  offset: number,
  expected: Expectation,
): Promise<ScannedRecord | string> {
  const head = await window.view(offset, RECORD_HEADER_BYTES);
  const header = head === undefined ? undefined : readRecordHeader(head);
  if (header === undefined) return 'no valid record found';
  if (Buffer.compare(header.segmentId, expected.segmentId) !== 0) return 'the record belongs to another segment';
  const tagBytes = expected.cipher === undefined ? 0 : TAG_BYTES;
  const size = recordSizeBytes(header.metaBytes, header.dataBytes, tagBytes);
  const record = await window.view(offset, size);
  if (record === undefined) return 'the record extends past the end of the file';
  const dataStart = RECORD_HEADER_BYTES + header.metaBytes;
  const checked = record.subarray(0, dataStart);
  if (recordChecksum(checked) !== header.checksum) return 'record checksum mismatch';
  if (header.sequence !== expected.sequence) {
    return `the record has sequence ${header.sequence} instead of ${expected.sequence}`;
  }
  if (header.previous !== expected.previous) return 'the record does not chain to the previous record';
  const found = { header, dataOffset: offset + dataStart, endOffset: offset + size };
  if (expected.cipher !== undefined) {
    // The authentication tag covers the entries too, so their checksums need no check.
    const opened = expected.cipher.decrypt(record.subarray(0, dataStart + header.dataBytes + tagBytes), header, offset);
    return opened === undefined
      ? 'the record failed authentication'
      : { ...found, meta: opened.subarray(0, header.metaBytes) };
  }
  const meta = checked.subarray(RECORD_HEADER_BYTES);
  const problem = header.kind === recordKinds.append ? entriesProblem(meta, record.subarray(dataStart)) : undefined;
  return problem ?? { ...found, meta };
}

function entriesProblem(meta: Uint8Array, data: Uint8Array): string | undefined {
  let at = 0;
  for (const { sizeBytes, checksum: sum } of entryHeads(meta)) {
    if (at + sizeBytes > data.length) return 'the entries extend past the end of their record';
    if (checksum(data.subarray(at, at + sizeBytes)) !== sum) return 'entry checksum mismatch';
    at += sizeBytes;
  }
  return undefined;
}

/**
 * Lists an append record's entries, or none if its metadata is malformed. Rejecting the record here could make it look
 * like a torn write, although its checksum is valid. Instead, recovery reports it as damage when it replays the record.
 */
function entryHeads(meta: Uint8Array): readonly EntryHead[] {
  try {
    return decodeAppend(meta).entries;
  } catch {
    return [];
  }
}

/**
 * Searches from `offset` for records of this segment, and returns their highest `floor`, or 0. Each record stores as
 * its `floor` the last sequence number that was durable when the record was written. An invalid record at or below that
 * number had been synced, so it is damaged rather than torn.
 */
export async function floorBeyond(window: FileWindow, offset: number, segmentId: Uint8Array): Promise<number> {
  let floor = 0;
  const magic = Buffer.alloc(4);
  viewOf(magic).setUint32(0, RECORD_MAGIC, true);
  for (let at = Math.max(offset, SEGMENT_HEADER_BYTES); at < window.sizeBytes;) {
    const chunk = await window.view(at, Math.min(WINDOW_BYTES, window.sizeBytes - at));
    if (chunk === undefined) break;
    const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length);
    const found: number[] = [];
    for (let hit = bytes.indexOf(magic); hit !== -1; hit = bytes.indexOf(magic, hit + 1)) {
      if ((at + hit) % RECORD_ALIGNMENT_BYTES === 0) found.push(at + hit);
    }
    const end = at + chunk.length;
    for (const position of found) floor = Math.max(floor, await provenFloor(window, position, segmentId));
    // Chunks overlap as a precaution: an aligned magic number cannot span two.
    at = end === window.sizeBytes ? end : end - RECORD_ALIGNMENT_BYTES;
  }
  return floor;
}

/**
 * Returns the `floor` (last durable sequence number) stored in the record at `position`, or 0 if the record's header or
 * metadata is invalid. The entry data is not checked, and may be torn.
 */
async function provenFloor(window: FileWindow, position: number, segmentId: Uint8Array): Promise<number> {
  const head = await window.view(position, RECORD_HEADER_BYTES);
  const header = head === undefined ? undefined : readRecordHeader(head);
  if (header === undefined || Buffer.compare(header.segmentId, segmentId) !== 0) return 0;
  const checked = await window.view(position, RECORD_HEADER_BYTES + header.metaBytes);
  return checked !== undefined && recordChecksum(checked) === header.checksum ? header.floor : 0;
}
