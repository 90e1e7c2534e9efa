import type { SnapshotMeta } from '@holdfast/raft';
import { ByteReader, ByteWriter } from '../bytes/bytes.ts';
import { readConf, writeConf } from '../bytes/conf-bytes.ts';
import type { KeyDerivation } from '../envelope/keyring.ts';

export const SNAPSHOT_FORMAT_VERSION = 1;
/** The limit on a header's size: enough for thousands of cluster members, plus `metaBytes`. */
export const SNAPSHOT_HEADER_BYTES_MAX = 1_048_576;
/** "HFSN" */
const SNAPSHOT_MAGIC = 0x4e534648;

export interface SnapshotHeader {
  readonly clusterId: string;
  readonly meta: SnapshotMeta;
  /** Opaque data of the caller. */
  readonly metaBytes: Uint8Array;
  /** Undefined without encryption. */
  readonly keyDerivation: KeyDerivation | undefined;
}

export function encodeSnapshotHeader({ clusterId, meta, metaBytes, keyDerivation }: SnapshotHeader): Uint8Array {
  const writer = new ByteWriter();
  writer.uint32(SNAPSHOT_MAGIC).uint32(SNAPSHOT_FORMAT_VERSION).block(new TextEncoder().encode(clusterId));
  writer.counter(meta.index).counter(meta.term);
  writeConf(writer, meta.conf);
  writer.block(metaBytes);
  writer.block(Buffer.from(keyDerivation?.keyId ?? '', 'hex')).block(keyDerivation?.salt ?? new Uint8Array(0));
  const bytes = writer.finish();
  if (bytes.length > SNAPSHOT_HEADER_BYTES_MAX) throw new RangeError('the header of a snapshot is too long');
  return bytes;
}

/** Decodes a header. For a format that is too new, returns only its version. @throws {RangeError} if malformed */
export function decodeSnapshotHeader(bytes: Uint8Array): SnapshotHeader | { readonly newerVersion: number } {
  const reader = new ByteReader(bytes);
  if (reader.uint32() !== SNAPSHOT_MAGIC) throw new RangeError('invalid snapshot header');
  const version = reader.uint32();
  if (version > SNAPSHOT_FORMAT_VERSION) return { newerVersion: version };
  const clusterId = new TextDecoder().decode(reader.block());
  const index = reader.counter();
  const term = reader.counter();
  const meta = { index, term, conf: readConf(reader) };
  const metaBytes = reader.block().slice();
  const keyId = Buffer.from(reader.block()).toString('hex');
  const salt = reader.block().slice();
  return { clusterId, meta, metaBytes, keyDerivation: keyId === '' ? undefined : { keyId, salt } };
}
