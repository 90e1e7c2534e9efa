import { checksum, getCounter, setCounter, viewOf } from '../bytes/bytes.ts';

/**
 * The record format of log segments (docs/reference/files-on-disk.md, "Record"): header, metadata, data. The checksum
 * covers header and metadata, and the metadata holds a checksum of each entry. `previous` repeats the preceding
 * record's checksum, which reveals dropped, duplicated or foreign records.
 */
export const RECORD_HEADER_BYTES = 48;
/** Records begin at multiples of this. */
export const RECORD_ALIGNMENT_BYTES = 8;
/** "HFRC" */
export const RECORD_MAGIC = 0x43524648;

/** How many leading bytes of the header are checksummed and, in an encrypted log, authenticated. */
export const CHECKED_HEADER_BYTES = 44;
/** The writer never produces a record above this size, so a larger size in a header means damage. */
const RECORD_SIZE_BYTES_MAX = 2 ** 30;

/** The kind determines the format of a record's metadata; see log-payload.ts. */
export const recordKinds = { state: 1, append: 2, checkpoint: 3 } as const;
export const RECORD_KIND_MAX = 3;

export interface RecordHeader {
  readonly kind: number;
  readonly metaBytes: number;
  readonly dataBytes: number;
  /** The random 8-byte ID of the record's segment. */
  readonly segmentId: Uint8Array;
  /** The record's number, which keeps increasing across segments. */
  readonly sequence: number;
  /** Every record up to this sequence was known to be durable when this one was written. */
  readonly floor: number;
  /** Checksum of the record before it in the segment; 0 for the first. */
  readonly previous: number;
  readonly checksum: number;
}

/** A record's size in the file, with padding. `tagBytes` is the authentication tag's size, or 0 without encryption. */
export function recordSizeBytes(metaBytes: number, dataBytes: number, tagBytes: number): number {
  const size = RECORD_HEADER_BYTES + metaBytes + dataBytes + tagBytes;
  return Math.ceil(size / RECORD_ALIGNMENT_BYTES) * RECORD_ALIGNMENT_BYTES;
}

/** Allocates a buffer for a record's header and metadata. */
export function newRecord(metaBytes: number): Uint8Array {
  return new Uint8Array(RECORD_HEADER_BYTES + metaBytes);
}

export function writeRecordHeader(record: Uint8Array, header: Omit<RecordHeader, 'metaBytes' | 'checksum'>): void {
  const view = viewOf(record);
  view.setUint32(0, RECORD_MAGIC, true);
  view.setUint8(4, header.kind);
  view.setUint32(8, record.length - RECORD_HEADER_BYTES, true);
  view.setUint32(12, header.dataBytes, true);
  record.set(header.segmentId, 16);
  setCounter(view, 24, header.sequence);
  setCounter(view, 32, header.floor);
  view.setUint32(40, header.previous, true);
}

/** Stores and returns the checksum of a record whose header and metadata are filled in. */
export function closeRecord(record: Uint8Array): number {
  const sum = recordChecksum(record);
  viewOf(record).setUint32(CHECKED_HEADER_BYTES, sum, true);
  return sum;
}

/** Parses a header without verifying its checksum. Undefined if it is malformed. */
export function readRecordHeader(bytes: Uint8Array): RecordHeader | undefined {
  if (bytes.length < RECORD_HEADER_BYTES) return undefined;
  const view = viewOf(bytes);
  if (view.getUint32(0, true) !== RECORD_MAGIC) return undefined;
  const metaBytes = view.getUint32(8, true);
  const dataBytes = view.getUint32(12, true);
  if (metaBytes + dataBytes > RECORD_SIZE_BYTES_MAX) return undefined;
  try {
    return {
      kind: view.getUint8(4),
      metaBytes,
      dataBytes,
      segmentId: bytes.slice(16, 24),
      sequence: getCounter(view, 24),
      floor: getCounter(view, 32),
      previous: view.getUint32(40, true),
      checksum: view.getUint32(CHECKED_HEADER_BYTES, true),
    };
  } catch {
    return undefined;
  }
}

/** Whether `bytes` begins the expected record, even if that is partly written or one of its fields is damaged. */
export function beginsRecordOf(
  bytes: Uint8Array,
  { segmentId, sequence, previous }: Pick<RecordHeader, 'segmentId' | 'sequence' | 'previous'>,
): boolean {
  if (Buffer.compare(bytes.subarray(16, 24), segmentId) === 0) return true;
  const header = readRecordHeader(bytes);
  return header?.sequence === sequence && header.previous === previous;
}

/** `record` must contain exactly the header and metadata. */
export function recordChecksum(record: Uint8Array): number {
  return checksum(record.subarray(RECORD_HEADER_BYTES), checksum(record.subarray(0, CHECKED_HEADER_BYTES)));
}
