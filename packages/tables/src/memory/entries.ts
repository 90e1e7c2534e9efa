/**
 * A table's cache: keys and values in a slab heap, found through a hash table.
 *
 * Memory is reclaimed by epochs. Opening a view starts a new epoch, and the view sees the entries created before it.
 * Those entries are copied on write. A replaced or removed entry is retired, and `freeMemory` frees it once no open
 * view can see it. Over the memory budget, `freeMemory` also evicts unchanged entries by the CLOCK algorithm.
 *
 * An entry is: u32 hash, u32 position in its change list, f64 epoch, u32 value length, u16 key length, u8 marks, u8
 * zero, key, value. The epoch is that of its creation, the negated epoch of its retirement, or 0 in a free slot.
 */

import { copyBytes, debugChecks, invariant } from '@holdfast/base';
import { AddressList } from './address-list.ts';
import { AddressTable } from './address-table.ts';
import { type Address, Heap, type Slab } from './heap.ts';

const at = { hash: 0, position: 4, epoch: 8, valueBytes: 16, keyBytes: 20, marks: 22 } as const;
const HEAD_BYTES = 24;
const CACHE_LINE_BYTES = 64;

/** The flag bits of an entry. */
export const marks = {
  /** The entry is dirty: no checkpoint has written it. */
  changed: 1,
  /** Alternates between checkpoints, to tell the dirty entries that are being written from newer ones. */
  generation: 2,
  /** The entry was created or looked up since the CLOCK hand last passed it. */
  used: 4,
  /** The entry is a deletion marker for its key. */
  deleted: 8,
  /**
   * Meaningful only on dirty entries: an older row with this key is known to be on disk or being written, unless it
   * expired.
   */
  stored: 16,
  /** The older row on disk also has an overflow row, which holds the end of a large value. */
  storedOverflow: 32,
  /** The overflow row on disk still matches the end of this value, so the checkpoint does not rewrite it. */
  sameOverflow: 64,
} as const;

/** Starts at 1 and increases with every opened view. It may exceed 32 bits. */
type Epoch = number;

/** A point-in-time view, for a reader that spans many turns of the event loop. */
export interface View {
  /** The view sees the entries that were current when this epoch began. */
  readonly at: Epoch;
}

/** Each `freeMemory` call may free this many entries and take this many CLOCK steps, plus extra for each new entry. */
const FREED_PER_TURN = 2_048;
const CLOCK_STEPS_PER_TURN = 256;
const STEPS_PER_ENTRY = 8;
/** A new entry adds one eviction step per this many bytes, because a large entry must displace many small ones. */
const BYTES_PER_STEP = 64;
/**
 * Once the cache exceeds its budget by `max(EXCESS_BYTES_MIN, budget / 64)`, even recently used entries are evicted.
 * This limits peak memory, which eviction alone does not return to the system.
 */
const EXCESS_BYTES_MIN = 1_048_576;
const MOVES_PER_TURN = 64;
/** Defragmentation starts when the slabs' free space exceeds both this size and a quarter of their total. */
const SPARE_BYTES = 32 * 1_048_576;

export interface EntriesOptions {
  /** The budget above which unchanged entries are evicted. */
  readonly memoryBytes: number;
  /** The size of the changed entries, which cannot be evicted. */
  readonly changedBytes: () => number;
  /** Called when defragmentation has moved an entry. */
  readonly onMoved: (from: Address, to: Address) => void;
}

export class Entries {
  memoryBytes: number;
  /** Another cache whose entries count against `memoryBytes` too. */
  sharesWith: Entries | undefined;
  readonly #options: EntriesOptions;
  readonly heap = new Heap();
  readonly #table = new AddressTable((address) => this.#hasWantedKey(address));
  #wantedKey: DataView = new DataView(new ArrayBuffer(0));
  #wantedBytes = 0;
  #wantedFrom = 0;
  #epoch: Epoch = 1;
  /** Open views, oldest first. */
  #views: readonly View[] = [];
  /** Retired entries that a view may still see, in the order of their retirement. */
  readonly #retiredSeen = new AddressList();
  /** Retired entries that no view sees. The command being applied may still hold their addresses. */
  readonly #retiredUnseen = new AddressList();
  #clockHand = 0;
  /** Extra steps that the next `freeMemory` may take for the entries allocated since the last one. */
  #stepsOwed = 0;
  #currentBytes = 0;
  /** The remaining slots of the slab that is being emptied. */
  #toMove: Address[] = [];

  constructor(options: EntriesOptions) {
    this.#options = options;
    this.memoryBytes = options.memoryBytes;
  }

  /** Whether entries were allocated since the last `freeMemory`. */
  get hasNew(): boolean {
    return this.#stepsOwed > 0;
  }

  /** Finds the entry whose key is the `keyBytes` bytes at `keyFrom`. Returns 0 if there is none. */
  find(hash: number, key: DataView, keyBytes: number, keyFrom = 0): Address {
    this.#wantedKey = key;
    this.#wantedFrom = keyFrom;
    this.#wantedBytes = keyBytes;
    return this.#table.find(hash);
  }

  /** Compares four bytes at a time. A bytewise comparison would take a third of a lookup's time. */
  #hasWantedKey(address: Address): boolean {
    const length = this.#wantedBytes;
    if (this.keyBytesOf(address) !== length) return false;
    const { view } = this.heap.slabOf(address);
    const start = this.heap.offsetOf(address) + HEAD_BYTES;
    const key = this.#wantedKey;
    const from = this.#wantedFrom;
    let i = 0;
    for (; i + 4 <= length; i += 4) if (view.getInt32(start + i, true) !== key.getInt32(from + i, true)) return false;
    for (; i < length; i += 1) if (view.getUint8(start + i) !== key.getUint8(from + i)) return false;
    return true;
  }

  /**
   * Loads entries into the CPU cache. A single lookup waits for several cache misses in a row, which take a fifth of a
   * read's time. This tight loop lets the CPU fetch the memory of many entries in parallel.
   * @param hashes overwritten with the loaded bytes, so that the compiler cannot eliminate the loads
   */
  prefetch(hashes: Uint32Array): void {
    this.#table.prefetch(hashes);
    for (let i = 0; i < hashes.length; i += 1) {
      const address = hashes[i] as number;
      if (address === 0) continue;
      const { view, slotBytes } = this.heap.slabOf(address);
      const start = this.heap.offsetOf(address);
      const step = Math.min(CACHE_LINE_BYTES, slotBytes >> 2);
      const first = view.getUint8(start) + view.getUint8(start + step);
      hashes[i] = first + view.getUint8(start + 2 * step) + view.getUint8(start + 3 * step);
    }
  }

  /** Allocates an entry without adding it to the hash table. The caller writes its value. */
  make(hash: number, key: Uint8Array, keyBytes: number, valueBytes: number, keyFrom = 0): Address {
    invariant(keyBytes <= 0xffff, 'a key length fits into 16 bits');
    const address = this.heap.allocate(HEAD_BYTES + keyBytes + valueBytes);
    const { bytes, view } = this.heap.slabOf(address);
    const start = this.heap.offsetOf(address);
    view.setUint32(start + at.hash, hash);
    view.setFloat64(start + at.epoch, this.#epoch);
    view.setUint32(start + at.valueBytes, valueBytes);
    view.setUint16(start + at.keyBytes, keyBytes);
    view.setUint16(start + at.marks, marks.used << 8);
    const sizeBytes = this.sizeOf(address);
    this.#stepsOwed += Math.max(STEPS_PER_ENTRY, Math.floor(sizeBytes / BYTES_PER_STEP));
    this.#currentBytes += sizeBytes;
    copyBytes(key, keyFrom, keyFrom + keyBytes, bytes, start + HEAD_BYTES);
    return address;
  }

  /** Changes the length of a value in place. False if its slot would be too small or mostly empty. */
  resize(address: Address, valueBytes: number): boolean {
    if (valueBytes === this.valueBytesOf(address)) return true;
    const { view, slotBytes } = this.heap.slabOf(address);
    const sizeBytes = HEAD_BYTES + this.keyBytesOf(address) + valueBytes;
    if (sizeBytes > slotBytes || 2 * sizeBytes < slotBytes) return false;
    view.setUint32(this.heap.offsetOf(address) + at.valueBytes, valueBytes);
    return true;
  }

  /** The entry with this hash, or 0 unless there is exactly one. */
  only(hash: number): Address {
    return this.#table.only(hash);
  }

  add(address: Address): void {
    this.#table.add(this.hashOf(address), address);
  }

  /** The memory of all entries that are not retired. */
  get currentBytes(): number {
    return this.#currentBytes;
  }

  /** Replaces an entry by another with the same key. */
  replace(address: Address, by: Address): void {
    this.#table.replace(this.hashOf(address), address, by);
    this.#retire(address);
  }

  remove(address: Address): void {
    this.#table.remove(this.hashOf(address), address);
    this.#retire(address);
  }

  /** Queues an unlinked entry to be freed. It stays intact until the next `freeMemory`, and while a view may see it. */
  #retire(address: Address): void {
    invariant(this.isCurrent(address), 'an entry is retired once');
    this.#currentBytes -= this.sizeOf(address);
    if (this.isSeen(address)) this.#retiredSeen.push(address);
    else this.#retiredUnseen.push(address);
    this.#setEpoch(address, -this.#epoch);
  }

  /** Whether an open view sees the entry. If so, it must not be changed in place. */
  isSeen(address: Address): boolean {
    const youngest = this.#views.at(-1);
    return youngest !== undefined && this.isSeenBy(youngest, address);
  }

  isSeenBy(view: View, address: Address): boolean {
    return this.#epochOf(address) < view.at;
  }

  /** The current entries stay readable until `closeView`. */
  openView(): View {
    this.#epoch += 1;
    const view = { at: this.#epoch };
    this.#views = [...this.#views, view];
    return view;
  }

  closeView(view: View): void {
    this.#views = this.#views.filter((open) => open !== view);
  }

  isCurrent(address: Address): boolean {
    return this.#epochOf(address) > 0;
  }

  hashOf(address: Address): number {
    return this.#numberAt(address, at.hash);
  }

  /** The position of a dirty entry in its change list, the list of entries for a checkpoint to write. */
  positionOf(address: Address): number {
    return this.#numberAt(address, at.position);
  }

  setPosition(address: Address, position: number): void {
    this.heap.slabOf(address).view.setUint32(this.heap.offsetOf(address) + at.position, position);
  }

  marksOf(address: Address): number {
    return this.heap.slabOf(address).view.getUint8(this.heap.offsetOf(address) + at.marks);
  }

  hasMark(address: Address, mark: number): boolean {
    return (this.marksOf(address) & mark) !== 0;
  }

  mark(address: Address, mark: number, isSet = true): void {
    const { view } = this.heap.slabOf(address);
    const offset = this.heap.offsetOf(address) + at.marks;
    const before = view.getUint8(offset);
    const after = isSet ? before | mark : before & ~mark;
    // Avoid dirtying the CPU cache line of an entry that is only read.
    if (after !== before) view.setUint8(offset, after);
  }

  slabOf(address: Address): Slab {
    return this.heap.slabOf(address);
  }

  /** Where the value begins in its slab. */
  valueAt(address: Address): number {
    return this.heap.offsetOf(address) + HEAD_BYTES + this.keyBytesOf(address);
  }

  valueBytesOf(address: Address): number {
    return this.#numberAt(address, at.valueBytes);
  }

  keyBytesOf(address: Address): number {
    return this.heap.slabOf(address).view.getUint16(this.heap.offsetOf(address) + at.keyBytes);
  }

  /** Not a copy: valid until the next `freeMemory`. */
  keyOf(address: Address): Uint8Array {
    const start = this.heap.offsetOf(address) + HEAD_BYTES;
    return this.heap.slabOf(address).bytes.subarray(start, start + this.keyBytesOf(address));
  }

  /** Negative if the entry's key sorts before `key`, bytewise. */
  compareKey(address: Address, key: Uint8Array): number {
    const { bytes, view } = this.heap.slabOf(address);
    const start = this.heap.offsetOf(address);
    const ownBytes = view.getUint16(start + at.keyBytes);
    for (let i = 0, end = Math.min(ownBytes, key.length); i < end; i += 1) {
      const difference = (bytes[start + HEAD_BYTES + i] as number) - (key[i] as number);
      if (difference !== 0) return difference;
    }
    return ownBytes - key.length;
  }

  /** Four bytes of the key as a big-endian number, padded with zeros past its end. */
  keyWordOf(address: Address, from: number): number {
    const { bytes } = this.heap.slabOf(address);
    const start = this.heap.offsetOf(address) + HEAD_BYTES;
    const length = this.keyBytesOf(address);
    let word = 0;
    for (let i = from; i < from + 4; i += 1) word = word * 256 + (i < length ? (bytes[start + i] as number) : 0);
    return word;
  }

  /** Not a copy: valid until the next `freeMemory`. */
  valueOf(address: Address): Uint8Array {
    const start = this.valueAt(address);
    return this.heap.slabOf(address).bytes.subarray(start, start + this.valueBytesOf(address));
  }

  sizeOf(address: Address): number {
    return this.heap.slabOf(address).slotBytes;
  }

  /**
   * Frees retired entries, evicts and defragments, each by a bounded amount. This invalidates any address held outside
   * the hash table, the change lists and open views. Call it only when there is none, such as between log entries.
   */
  freeMemory(extraSteps = 0): void {
    if (this.heap.usedBytes === 0) return;
    this.#stepsOwed += extraSteps;
    this.#freeRetired(FREED_PER_TURN + this.#stepsOwed);
    if (this.#excessBytes() > 0 && this.#currentBytes > this.#options.changedBytes()) {
      const steps = CLOCK_STEPS_PER_TURN + this.#stepsOwed;
      this.#clockHand = this.#table.walk(this.#clockHand, steps, (address) => this.#evictStep(address));
    }
    this.#stepsOwed = 0;
    const freeBytes = this.heap.heldBytes - this.heap.usedBytes;
    if (this.#toMove.length === 0 && freeBytes > SPARE_BYTES && freeBytes * 4 > this.heap.heldBytes) {
      this.#toMove = [...(this.heap.closeSparse() ?? [])];
    }
    for (const address of this.#toMove.splice(-MOVES_PER_TURN)) this.#move(address);
  }

  #freeRetired(count: number): void {
    let left = count;
    for (; left > 0 && this.#retiredUnseen.length > 0; left -= 1) this.#free(this.#retiredUnseen.pop());
    const oldest = this.#views[0]?.at ?? Number.POSITIVE_INFINITY;
    let unseen = 0;
    for (const end = Math.min(left, this.#retiredSeen.length); unseen < end; unseen += 1) {
      const address = this.#retiredSeen.at(unseen);
      if (-this.#epochOf(address) >= oldest) break;
      this.#free(address);
    }
    this.#retiredSeen.dropFirst(unseen);
  }

  /** The memory over budget. Retired entries do not count, because they will be freed without eviction. */
  #excessBytes(): number {
    return this.#currentBytes + (this.sharesWith?.currentBytes ?? 0) - this.memoryBytes;
  }

  /** One CLOCK step: evicts an unchanged entry, or gives it a second chance. Returns whether to continue. */
  #evictStep(address: Address): boolean {
    if (this.hasMark(address, marks.changed)) return true;
    const excessBytes = this.#excessBytes();
    const isNearBudget = excessBytes < Math.max(EXCESS_BYTES_MIN, this.memoryBytes / 64);
    if (isNearBudget && this.hasMark(address, marks.used)) this.mark(address, marks.used, false);
    else this.remove(address);
    return this.#excessBytes() > 0;
  }

  /** Moves a current entry out of a slab that is being emptied. */
  #move(from: Address): void {
    if (!this.heap.isClosing(from)) return;
    if (!this.isCurrent(from)) return;
    const size = HEAD_BYTES + this.keyBytesOf(from) + this.valueBytesOf(from);
    const to = this.heap.allocate(this.sizeOf(from));
    const start = this.heap.offsetOf(from);
    const target = this.heap.slabOf(to);
    target.bytes.set(this.heap.slabOf(from).bytes.subarray(start, start + size), this.heap.offsetOf(to));
    this.#currentBytes += target.slotBytes;
    this.replace(from, to);
    this.#options.onMoved(from, to);
  }

  #free(address: Address): void {
    invariant(this.#epochOf(address) < 0, 'only a retired entry is freed, and only once');
    if (debugChecks.overwritesFreedMemory) this.heap.overwrite(address);
    this.#setEpoch(address, 0);
    this.heap.free(address);
  }

  #numberAt(address: Address, offset: number): number {
    return this.heap.slabOf(address).view.getUint32(this.heap.offsetOf(address) + offset);
  }

  #epochOf(address: Address): Epoch {
    return this.heap.slabOf(address).view.getFloat64(this.heap.offsetOf(address) + at.epoch);
  }

  #setEpoch(address: Address, epoch: Epoch): void {
    this.heap.slabOf(address).view.setFloat64(this.heap.offsetOf(address) + at.epoch, epoch);
  }
}
