import { firstWhere } from '@holdfast/base';
import { textAt } from '@holdfast/protocol';
import { hashIdAt, mix } from '../murmur3.ts';
import type { BlockIo } from './block-io.ts';
import { BloomFilter } from './bloom-filter.ts';
import { type Directory, FENCE_BYTES_MAX } from './directory.ts';
import { compareRanges, Row } from './row.ts';
import { findInRuns } from './run-cursor.ts';
import { isSet, KEY_LENGTH_BYTES, type Segment } from './segment.ts';

/** The memory of a string in an array, besides its characters. */
const STRING_BYTES = 28;

/** Converts a key to a string with one character per byte. Such strings sort like keys, and are smaller than byte arrays. */
export function sortKeyOf(key: Uint8Array): string {
  // ASCII, the usual case, decodes several times faster without a Buffer.
  const text = textAt(key, 0, key.length);
  if (text?.length === key.length) return text;
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}

/** Predicts the size of the value at an offset. Blocks do not store sizes, so a wrong one costs a read of the directory. */
export type ValueBytesAt = (bytes: Uint8Array, valueAt: number) => number;

/**
 * Finds the rows of one segment without its directory (the full row index). A Bloom filter rules out most absent keys,
 * and the fences (the beginning of each block's first key) name the block to read. Both can shrink, which only costs
 * more reads.
 */
export class SparseIndex {
  readonly #io: BlockIo;
  readonly #segment: Segment;
  readonly #valueBytesAt: ValueBytesAt;
  readonly #filter: BloomFilter;
  readonly #firstOrdinals: Uint16Array;
  /** The hash of each block's first key, to detect damage. */
  readonly #firstHashes: Uint32Array;
  /** Each of `#firstHashes` mixed with the sizes of that block's rows. */
  readonly #layoutHashes: Int32Array;
  /** The fence (a prefix of the first key) of every `#stride`th block. */
  #fences: string[] = [];
  #stride = 1;
  #fenceBytes: number;
  #firstKey: string | undefined;

  constructor(io: BlockIo, segment: Segment, directory: Directory, valueBytesAt: ValueBytesAt) {
    this.#io = io;
    this.#segment = segment;
    this.#valueBytesAt = valueBytesAt;
    this.#filter = new BloomFilter(directory.rows);
    this.#firstOrdinals = new Uint16Array(directory.blocks);
    this.#firstHashes = new Uint32Array(directory.blocks);
    this.#layoutHashes = new Int32Array(directory.blocks);
    for (let block = 0; block < directory.blocks; block += 1) {
      const [first, end] = [directory.firstOrdinalOf(block), directory.firstOrdinalOf(block + 1)];
      let layoutHash = directory.hashOf(first) | 0;
      for (let ordinal = first; ordinal < end; ordinal += 1) {
        this.#filter.add(directory.hashOf(ordinal));
        layoutHash = mix(layoutHash, directory.sizeOf(ordinal));
      }
      this.#firstOrdinals[block] = first;
      this.#firstHashes[block] = directory.hashOf(first);
      this.#layoutHashes[block] = layoutHash;
      this.#fences.push(sortKeyOf(directory.fenceOf(block)));
    }
    this.#fenceBytes = this.#measureFences();
  }

  /** The memory that `shrink` can free. One byte of the filter and the first fence always stay. */
  get sizeBytes(): number {
    return this.#filter.sizeBytes - 1 + this.#fenceBytes;
  }

  /** Halves the filter or the fences, whichever is larger. */
  shrink(): void {
    if (this.#filter.sizeBytes > this.#fenceBytes) {
      this.#filter.halve();
      return;
    }
    this.#fences = this.#fences.filter((_, i) => i % 2 === 0);
    this.#stride *= 2;
    this.#fenceBytes = this.#measureFences();
  }

  /** Whether the segment's first key sorts after `sortKey`. If the first key must be read from disk, it is cached. */
  beginsAfter(sortKey: string): boolean {
    const fence = this.#fences[0] as string;
    if (!isTooShort(fence, sortKey)) return fence > sortKey;
    this.#firstKey ??= this.#readFirstKey(0);
    return this.#firstKey > sortKey;
  }

  /** The live row with this key. */
  find(hash: number, key: Uint8Array, sortKey: string): Row | undefined {
    if (!this.#filter.mayHave(hash)) return undefined;
    const segment = this.#segment;
    const block = this.#blockFor(sortKey);
    const { bytes, view } = this.#io.readCached(segment.firstBlock + block);
    let found: Row | undefined;
    let layoutHash = 0;
    let at = 0;
    for (let ordinal = this.#firstOrdinals[block] as number; at + KEY_LENGTH_BYTES <= bytes.length; ordinal += 1) {
      const keyAt = at + KEY_LENGTH_BYTES;
      const valueAt = keyAt + view.getUint16(at);
      const end = valueAt + this.#valueBytesAt(bytes, valueAt);
      if (end > bytes.length) break;
      layoutHash = mix(at === 0 ? hashIdAt(view, keyAt, valueAt) | 0 : layoutHash, end - at);
      at = end;
      // The keys of a block tend to share a prefix, so compare the last byte first.
      if (key.length > 0 && bytes[valueAt - 1] !== key[key.length - 1]) continue;
      if (compareRanges(bytes, keyAt, valueAt, key, 0, key.length) !== 0 || !isSet(segment.live, ordinal)) continue;
      const location = segment.locationOf(ordinal);
      found = Object.assign(new Row(), { bytes, view, keyAt, valueAt, end, hash, location });
    }
    if (at === bytes.length && layoutHash === this.#layoutHashes[block]) return found;
    // The block has values of an unexpected size, or is damaged. Search again with the directory, which detects damage.
    return findInRuns([[{ segment, live: segment.live }]], 0, hash, key);
  }

  #blockFor(sortKey: string): number {
    const [fences, stride] = [this.#fences, this.#stride];
    const isAfter = (block: number, fence?: string): boolean =>
      (fence === undefined || isTooShort(fence, sortKey) ? this.#readFirstKey(block) : fence) > sortKey;
    const first = stride * (firstWhere(1, fences.length, (i) => isAfter(i * stride, fences[i])) - 1);
    return firstWhere(first + 1, Math.min(first + stride, this.#firstOrdinals.length), isAfter) - 1;
  }

  #readFirstKey(block: number): string {
    const { number, bytes, view } = this.#io.readCached(this.#segment.firstBlock + block);
    const end = KEY_LENGTH_BYTES + (bytes.length < KEY_LENGTH_BYTES ? 0 : view.getUint16(0));
    if (end > bytes.length || hashIdAt(view, KEY_LENGTH_BYTES, end) !== this.#firstHashes[block]) {
      throw this.#io.engine.reportDamage(`block ${number} does not match its directory`);
    }
    return sortKeyOf(bytes.subarray(KEY_LENGTH_BYTES, end));
  }

  #measureFences(): number {
    return this.#fences.slice(1).reduce((sum, fence) => sum + STRING_BYTES + fence.length, 0);
  }
}

/** Whether `fence`, a key that may be truncated, is too short to be compared with `sortKey`. */
function isTooShort(fence: string, sortKey: string): boolean {
  return fence.length === FENCE_BYTES_MAX && sortKey.startsWith(fence);
}
