/**
 * HyperLogLogs in the string format of Redis, so that a value keeps counting after an import or export.
 *
 * The header has `HYLL`, the encoding, three unused bytes, and a cached count of 64 bits, little-endian, whose highest
 * bit marks it as outdated. 16,384 registers follow. The dense encoding packs 6 bits for each, lowest bits first. The
 * sparse encoding is a sequence of runs, in which each length and value is stored minus one:
 *
 *     00llllll            up to 64 zeros
 *     01llllll llllllll   up to 16,384 zeros
 *     1vvvvvll            up to 4 registers with the same value of up to 32
 */
import { ReplyError } from '../protocol/reply.ts';
import { murmurHash64 } from './murmur-hash.ts';

const INDEX_BITS = 14;
const RANK_BITS = 64 - INDEX_BITS;
const REGISTER_COUNT = 1 << INDEX_BITS;
const HASH_SEED = 0xadc83b19;

const MAGIC = 'HYLL';
const encodings = { dense: 0, sparse: 1 } as const;
const ENCODING_OFFSET = 4;
const CACHE_OFFSET = 8;
const HEADER_BYTES = 16;
const DENSE_BYTES = HEADER_BYTES + (REGISTER_COUNT * 6) / 8;
/** Redis's default for `hll-sparse-max-bytes`. */
const SPARSE_BYTES_MAX = 3_000;
const SPARSE_VALUE_MAX = 32;
const sparseScratch = Buffer.alloc(SPARSE_BYTES_MAX + 2);

/** The other functions take only values that have passed this check. @throws {ReplyError} */
export function checkHeader(value: Buffer): void {
  const fitsEncoding = isDense(value) ? value.length === DENSE_BYTES : value[ENCODING_OFFSET] === encodings.sparse;
  if (value.length < HEADER_BYTES || !fitsEncoding || value.toString('latin1', 0, MAGIC.length) !== MAGIC)
    throw new ReplyError('WRONGTYPE Key is not a valid HyperLogLog string value.');
}

/** The count that Redis cached in an imported value, unless it is outdated. */
export function cachedCount(value: Buffer): bigint | undefined {
  const count = value.readBigInt64LE(CACHE_OFFSET);
  return count < 0n ? undefined : count;
}

/** An element raises the register at `index` to at least `rank`. */
export interface Observation {
  readonly index: number;
  readonly rank: number;
}

/** The hash's lowest 14 bits select the register. The rank is the position of the lowest 1 in the remaining bits. */
export function observe(element: Uint8Array): Observation {
  const { high, low } = murmurHash64(element, HASH_SEED);
  const rest = low >>> INDEX_BITS;
  const zeros = rest === 0 ? 32 - INDEX_BITS + trailingZeros(high) : trailingZeros(rest);
  return { index: low & (REGISTER_COUNT - 1), rank: zeros + 1 };
}

/** The new value, or undefined if no register changes. @throws {ReplyError} */
export function withObservations(value: Buffer | undefined, observations: readonly Observation[]): Buffer | undefined {
  if (value === undefined || !isDense(value)) {
    const registers = new Registers();
    if (value !== undefined) registers.merge(value);
    let isChanged = value === undefined;
    for (const { index, rank } of observations) isChanged = registers.raise(index, rank) || isChanged;
    return isChanged ? registers.encode() : undefined;
  }
  let changed: Buffer | undefined;
  for (const { index, rank } of observations) {
    if (rank <= denseRegister(changed ?? value, index)) continue;
    changed ??= withHeader(Buffer.from(value), encodings.dense);
    setDenseRegister(changed, index, rank);
  }
  return changed;
}

/** The union of some HyperLogLogs, with one byte for each register. */
export class Registers {
  readonly #ranks = new Uint8Array(REGISTER_COUNT);
  #isDense = false;

  /** Returns whether the register changed. */
  raise(index: number, rank: number): boolean {
    if (rank <= (this.#ranks[index] as number)) return false;
    this.#ranks[index] = rank;
    return true;
  }

  /** Reads at most 32 KiB, however long a corrupt value is. @throws {ReplyError} */
  merge(value: Buffer): void {
    if (isDense(value)) {
      this.#isDense = true;
      for (let index = 0; index < REGISTER_COUNT; index += 1) this.raise(index, denseRegister(value, index));
      return;
    }
    let index = 0;
    for (let at = HEADER_BYTES; at < value.length && index <= REGISTER_COUNT;) {
      const code = value[at++] as number;
      if (code < 0x40) index += code + 1;
      else if (code < 0x80) index += ((code & 0x3f) << 8) + (value[at++] ?? 0) + 1;
      else for (let left = code & 3; left >= 0; left -= 1) this.raise(index++, ((code >> 2) & 0x1f) + 1);
    }
    if (index !== REGISTER_COUNT) throw new ReplyError('INVALIDOBJ Corrupted HLL object detected');
  }

  /** Sparse if that fits, and if no dense value was merged. */
  encode(): Buffer {
    const sparse = this.#isDense ? undefined : encodeSparse(this.#ranks);
    if (sparse !== undefined) return sparse;
    const value = withHeader(Buffer.alloc(DENSE_BYTES), encodings.dense);
    for (let index = 0; index < REGISTER_COUNT; index += 1)
      setDenseRegister(value, index, this.#ranks[index] as number);
    return value;
  }

  /** The improved estimator of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017). */
  estimate(): number | bigint {
    const histogram = new Uint16Array(64);
    for (let index = 0; index < REGISTER_COUNT; index += 1) (histogram[this.#ranks[index] as number] as number) += 1;
    let sum = REGISTER_COUNT * tau(1 - (histogram[RANK_BITS + 1] as number) / REGISTER_COUNT);
    for (let rank = RANK_BITS; rank >= 1; rank -= 1) sum = (sum + (histogram[rank] as number)) / 2;
    sum += REGISTER_COUNT * sigma((histogram[0] as number) / REGISTER_COUNT);
    const count = Math.round(((Math.LOG2E / 2) * REGISTER_COUNT ** 2) / sum);
    if (Number.isSafeInteger(count)) return count;
    // Cap the count at the largest signed 64-bit integer. Only a hand-crafted value gives an estimate this high.
    return count < 2 ** 63 ? BigInt(count) : 2n ** 63n - 1n;
  }
}

/** Corrects for empty registers: x + Σ x^(2^k) · 2^(k-1), for k from 1. */
function sigma(x: number): number {
  if (x === 1) return Number.POSITIVE_INFINITY;
  let sum = x;
  for (let power = x * x, weight = 1; power > 0; power *= power, weight *= 2) sum += power * weight;
  return sum;
}

/** Corrects for saturated registers: (1 - x - Σ (1 - x^(2^-k))² · 2^-k) / 3, for k from 1. */
function tau(x: number): number {
  let sum = 1 - x;
  for (let root = Math.sqrt(x), weight = 0.5; weight > 2 ** -64; root = Math.sqrt(root), weight /= 2)
    sum -= (1 - root) * (1 - root) * weight;
  return sum / 3;
}

function encodeSparse(ranks: Uint8Array): Buffer | undefined {
  const value = withHeader(sparseScratch, encodings.sparse);
  let at = HEADER_BYTES;
  for (let start = 0, end = 0; start < REGISTER_COUNT; start = end) {
    const rank = ranks[start] as number;
    const endMax = rank === 0 ? REGISTER_COUNT : Math.min(start + 4, REGISTER_COUNT);
    while (end < endMax && ranks[end] === rank) end += 1;
    const length = end - start - 1;
    if (rank > 0) value[at++] = 0x80 | ((rank - 1) << 2) | length;
    else if (length < 0x40) value[at++] = length;
    else at = value.writeUInt16BE(0x4000 | length, at);
    if (rank > SPARSE_VALUE_MAX || at > SPARSE_BYTES_MAX) return undefined;
  }
  return Buffer.from(value.subarray(0, at));
}

function withHeader(value: Buffer, encoding: number): Buffer {
  value.fill(0, 0, HEADER_BYTES).write(MAGIC, 'latin1');
  value[ENCODING_OFFSET] = encoding;
  value[HEADER_BYTES - 1] = 0x80;
  return value;
}

function isDense(value: Buffer): boolean {
  return value[ENCODING_OFFSET] === encodings.dense;
}

function denseRegister(value: Buffer, index: number): number {
  const at = HEADER_BYTES + ((index * 6) >> 3);
  return (((value[at] as number) | ((value[at + 1] ?? 0) << 8)) >> ((index * 6) & 7)) & 0x3f;
}

function setDenseRegister(value: Buffer, index: number, rank: number): void {
  const at = HEADER_BYTES + ((index * 6) >> 3);
  const flipped = (denseRegister(value, index) ^ rank) << ((index * 6) & 7);
  value[at] = (value[at] as number) ^ flipped;
  if (flipped > 0xff) value[at + 1] = (value[at + 1] as number) ^ (flipped >> 8);
}

function trailingZeros(bits: number): number {
  return 32 - Math.clz32(~bits & (bits - 1));
}
