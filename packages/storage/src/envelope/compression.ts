import { promisify } from 'node:util';
import {
  type BrotliOptions,
  brotliCompress,
  brotliCompressSync,
  brotliDecompress,
  brotliDecompressSync,
  constants,
  deflateRawSync,
  inflateRawSync,
  type ZlibOptions,
} from 'node:zlib';
import { plainView, viewOf } from '../bytes/bytes.ts';

/** The compression for new payloads. Every codec can always be read. */
export type Codec = 'none' | 'deflate' | 'brotli';

export interface Compression {
  readonly codec: Codec;
  /** Smaller payloads are not compressed. */
  readonly thresholdBytes: number;
  /** Compresses in other threads. Their timing is not deterministic, so the simulator leaves it off. */
  readonly offThread?: boolean;
}

/** For the choice of brotli at quality 1, see docs/internals/decisions.md, "Encryption and compression". */
export const defaultCompression: Compression = { codec: 'brotli', thresholdBytes: 1_024 };
export const noCompression: Compression = { codec: 'none', thresholdBytes: 0 };
export const codecs: readonly Codec[] = ['none', 'deflate', 'brotli'];

/** The first byte of a packed payload has the format version (1) in its high four bits, and the codec in the low four. */
const FORMAT = 0x10;
const HEAD_BYTES = 1;
const plainHead = Uint8Array.of(FORMAT);
/** A compressed payload's header adds the uncompressed size, as a u32. */
const COMPRESSED_HEAD_BYTES = 5;
/** Larger payloads are stored uncompressed, because decompressing them would block the event loop for too long. */
export const COMPRESSIBLE_BYTES_MAX = 2 * 1_048_576;
/** The largest payload that any release, including older ones, compresses. A larger size in a header means damage. */
const PAYLOAD_BYTES_MAX = 16 * 1_048_576;
const OFF_THREAD_BYTES_MIN = 65_536;
/** Extra space in zlib's output buffer, because a buffer that fills up costs another thread pool job and a copy. */
const OUTPUT_SLACK_BYTES = 1_024;
const DEFLATE_LEVEL = 1;
const BROTLI_QUALITY = 1;

/**
 * Adds the header, and compresses the payload if it passes `isCompressible` and gets smaller. An uncompressed payload
 * is not copied.
 */
export function pack(payload: Uint8Array, compression: Compression): Uint8Array[] {
  if (!isCompressible(payload, compression)) return [plainHead, payload];
  const { codec } = compression;
  if (codec === 'deflate') return smallerOf(payload, codec, deflateRawSync(payload, deflateOptions(payload)));
  return smallerOf(payload, codec, brotliCompressSync(payload, brotliOptions(payload)));
}

export function isCompressible(payload: Uint8Array, { codec, thresholdBytes }: Compression): boolean {
  return codec !== 'none' && payload.length >= thresholdBytes && payload.length <= COMPRESSIBLE_BYTES_MAX;
}

/** The zlib call with which another thread can compress exactly as `pack` does. */
export function zlibCallOf(codec: 'deflate' | 'brotli') {
  return codec === 'deflate'
    ? ({ method: 'deflateRawSync', optionsFor: deflateOptions } as const)
    : ({ method: 'brotliCompressSync', optionsFor: brotliOptions } as const);
}

/** Like `pack`, but compresses large payloads in the thread pool if the codec is brotli. */
export async function packOffThread(payload: Uint8Array, compression: Compression): Promise<Uint8Array[]> {
  const isSuited = isCompressible(payload, compression) && suitsThreadPool(compression.codec, payload.length);
  if (!isSuited) return pack(payload, compression);
  return smallerOf(payload, 'brotli', await promisify(brotliCompress)(payload, brotliOptions(payload)));
}

/** Like `unpack`, but decompresses large brotli payloads in the thread pool. */
export async function unpackOffThread(packed: Uint8Array): Promise<Uint8Array> {
  const sizeBytes = packed.length < COMPRESSED_HEAD_BYTES ? 0 : viewOf(packed).getUint32(HEAD_BYTES, true);
  if (!suitsThreadPool(codecs[(packed[0] ?? 0) - FORMAT], sizeBytes)) return unpack(packed);
  const options = { maxOutputLength: sizeBytes, chunkSize: sizeBytes + OUTPUT_SLACK_BYTES };
  const payload = await promisify(brotliDecompress)(packed.subarray(COMPRESSED_HEAD_BYTES), options).catch(() => null);
  if (payload?.length !== sizeBytes) throw new RangeError('a compressed payload is damaged');
  return plainView(payload);
}

function suitsThreadPool(codec: Codec | undefined, sizeBytes: number): boolean {
  return codec === 'brotli' && sizeBytes >= OFF_THREAD_BYTES_MIN && sizeBytes <= COMPRESSIBLE_BYTES_MAX;
}

export function smallerOf(payload: Uint8Array, codec: Codec, compressed: Uint8Array): Uint8Array[] {
  if (compressed.length + COMPRESSED_HEAD_BYTES >= payload.length + HEAD_BYTES) return [plainHead, payload];
  const head = new Uint8Array(COMPRESSED_HEAD_BYTES);
  head[0] = FORMAT | codecs.indexOf(codec);
  viewOf(head).setUint32(HEAD_BYTES, payload.length, true);
  return [head, compressed];
}

/** Reverses `pack`. An uncompressed payload is returned as a view. @throws {RangeError} if the input is malformed */
export function unpack(packed: Uint8Array): Uint8Array {
  const codec = codecs[(packed[0] ?? 0) - FORMAT];
  if (codec === 'none') return packed.subarray(HEAD_BYTES);
  if (codec === undefined || packed.length < COMPRESSED_HEAD_BYTES) throw new RangeError('unknown compression codec');
  const sizeBytes = viewOf(packed).getUint32(HEAD_BYTES, true);
  if (sizeBytes > PAYLOAD_BYTES_MAX) throw new RangeError('a compressed payload is too large');
  const payload = expand(codec, packed.subarray(COMPRESSED_HEAD_BYTES), sizeBytes);
  if (payload?.length !== sizeBytes) throw new RangeError('a compressed payload is damaged');
  return payload;
}

function deflateOptions(payload: Uint8Array): ZlibOptions {
  return { level: DEFLATE_LEVEL, chunkSize: payload.length + OUTPUT_SLACK_BYTES };
}

function brotliOptions(payload: Uint8Array): BrotliOptions {
  const { BROTLI_PARAM_QUALITY, BROTLI_PARAM_SIZE_HINT } = constants;
  const params = { [BROTLI_PARAM_QUALITY]: BROTLI_QUALITY, [BROTLI_PARAM_SIZE_HINT]: payload.length };
  return { params, chunkSize: payload.length + OUTPUT_SLACK_BYTES };
}

/** Returns undefined if the bytes are malformed, or expand beyond `sizeBytes`. */
function expand(codec: 'deflate' | 'brotli', compressed: Uint8Array, sizeBytes: number): Uint8Array | undefined {
  // zlib needs a limit of at least 1. Empty payloads are never compressed.
  const limit = { maxOutputLength: Math.max(sizeBytes, 1), chunkSize: sizeBytes + OUTPUT_SLACK_BYTES };
  try {
    return plainView(codec === 'deflate' ? inflateRawSync(compressed, limit) : brotliDecompressSync(compressed, limit));
  } catch {
    return undefined;
  }
}
