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
import { Heap, type Place, type Slab } from './heap.ts';
import { PlaceList } from './place-list.ts';
import { PlaceTable } from './place-table.ts';

const at = { hash: 0, position: 4, moment: 8, valueBytes: 16, keyBytes: 20, marks: 22 } as const;
const headBytes = 24;
const cacheLineBytes = 64;

/** The flag bits of an entry. */
export const marks = {
  /** The entry is dirty: no checkpoint has written it. */
  changed: 1,
  /** Which of the two generations of changes a dirty entry belongs to. */
  generation: 2,
  /** The entry was looked up since the CLOCK hand last passed it. */
  used: 4,
  /** The entry is a deletion marker for its key. */
  gone: 8,
  /** Changed entries only: the runs are known to hold an older row with this key. */
  stored: 16,
  /** Like `stored`, for that row's overflow: the separately stored end of a large value. */
  storedOverflow: 32,
  /** The stored overflow is still current and need not be written. */
  sameOverflow: 64,
} as const;

/** Starts at 1 and increases with every opened view. It may exceed 32 bits. */
type Moment = number;

/** A point-in-time view, for a reader that spans many turns of the event loop. */
export interface View {
  /** The view sees the entries that were current when this epoch began. */
  readonly at: Moment;
}

/** The work of one `freeMemory` call: a fixed amount, plus some steps for each new entry. */
const freedPerTurn = 2_048;
const clockStepsPerTurn = 256;
const stepsPerPlace = 8;
/** A large entry may have to displace many small ones. */
const bytesPerStep = 64;
/** Beyond this excess and a 64th of the budget, even recently used entries are evicted: peak memory is never returned. */
const excessBytesMin = 1_048_576;
const movesPerTurn = 64;
/** Defragmentation starts when the slabs' free space exceeds both this size and a quarter of their total. */
const spareBytes = 32 * 1_048_576;

export interface EntriesOptions {
  /** The budget above which unchanged entries are evicted. */
  readonly memoryBytes: number;
  /** The size of the changed entries, which cannot be evicted. */
  readonly changedBytes: () => number;
  /** Called when defragmentation has moved an entry. */
  readonly onMoved: (from: Place, to: Place) => void;
}

export class Entries {
  memoryBytes: number;
  /** Another cache whose entries count against `memoryBytes` too. */
  sharesWith: Entries | undefined;
  readonly #options: EntriesOptions;
  readonly heap = new Heap();
  readonly #table = new PlaceTable((place) => this.#hasWantedKey(place));
  #wantedKey: DataView = new DataView(new ArrayBuffer(0));
  #wantedBytes = 0;
  #wantedFrom = 0;
  #now: Moment = 1;
  /** Open views, oldest first. */
  #views: readonly View[] = [];
  /** Retired entries that a view may still see, in the order of their retirement. */
  readonly #seen = new PlaceList();
  /** Retired entries that only the log entry being applied may still refer to. */
  readonly #passing = new PlaceList();
  #clock = 0;
  /** Extra steps that the next `freeMemory` must take for the entries allocated since the last one. */
  #stepsOwed = 0;
  #currentBytes = 0;
  /** The remaining slots of the slab that is being emptied. */
  #toMove: Place[] = [];

  constructor(options: EntriesOptions) {
    this.#options = options;
    this.memoryBytes = options.memoryBytes;
  }

  /** Whether entries were allocated since the last `freeMemory`. */
  get hasNew(): boolean {
    return this.#stepsOwed > 0;
  }

  /** Finds the entry whose key is the `keyBytes` bytes at `keyFrom`. Returns 0 if there is none. */
  find(hash: number, key: DataView, keyBytes: number, keyFrom = 0): Place {
    this.#wantedKey = key;
    this.#wantedFrom = keyFrom;
    this.#wantedBytes = keyBytes;
    return this.#table.find(hash);
  }

  /** Compares four bytes at a time. A bytewise comparison would take a third of a lookup's time. */
  #hasWantedKey(place: Place): boolean {
    const length = this.#wantedBytes;
    if (this.keyBytesOf(place) !== length) return false;
    const { view } = this.heap.slabOf(place);
    const start = this.heap.offsetOf(place) + headBytes;
    const key = this.#wantedKey;
    const from = this.#wantedFrom;
    let i = 0;
    for (; i + 4 <= length; i += 4) if (view.getInt32(start + i, true) !== key.getInt32(from + i, true)) return false;
    for (; i < length; i += 1) if (view.getUint8(start + i) !== key.getUint8(from + i)) return false;
    return true;
  }

  /**
   * Loads entries into the CPU cache. A lookup has several consecutive cache misses, which take a fifth of a read's
   * time. In a tight loop, the misses of many entries overlap.
   * @param hashes overwritten with the loaded bytes, so that the compiler cannot eliminate the loads
   */
  prefetch(hashes: Uint32Array): void {
    this.#table.guess(hashes);
    for (let i = 0; i < hashes.length; i += 1) {
      const place = hashes[i] as number;
      if (place === 0) continue;
      const { view, slotBytes } = this.heap.slabOf(place);
      const start = this.heap.offsetOf(place);
      const step = Math.min(cacheLineBytes, slotBytes >> 2);
      const first = view.getUint8(start) + view.getUint8(start + step);
      hashes[i] = first + view.getUint8(start + 2 * step) + view.getUint8(start + 3 * step);
    }
  }

  /** Allocates an entry without adding it to the hash table. The caller writes its value. */
  make(hash: number, key: Uint8Array, keyBytes: number, valueBytes: number, keyFrom = 0): Place {
    invariant(keyBytes <= 0xffff, 'a key length fits into 16 bits');
    const place = this.heap.allocate(headBytes + keyBytes + valueBytes);
    const { bytes, view } = this.heap.slabOf(place);
    const start = this.heap.offsetOf(place);
    view.setUint32(start + at.hash, hash);
    view.setFloat64(start + at.moment, this.#now);
    view.setUint32(start + at.valueBytes, valueBytes);
    view.setUint16(start + at.keyBytes, keyBytes);
    view.setUint16(start + at.marks, marks.used << 8);
    const sizeBytes = this.sizeOf(place);
    this.#stepsOwed += Math.max(stepsPerPlace, Math.floor(sizeBytes / bytesPerStep));
    this.#currentBytes += sizeBytes;
    copyBytes(key, keyFrom, keyFrom + keyBytes, bytes, start + headBytes);
    return place;
  }

  /** Changes the length of a value in place. False if its slot would be too small or mostly empty. */
  resize(place: Place, valueBytes: number): boolean {
    if (valueBytes === this.valueBytesOf(place)) return true;
    const { view, slotBytes } = this.heap.slabOf(place);
    const sizeBytes = headBytes + this.keyBytesOf(place) + valueBytes;
    if (sizeBytes > slotBytes || 2 * sizeBytes < slotBytes) return false;
    view.setUint32(this.heap.offsetOf(place) + at.valueBytes, valueBytes);
    return true;
  }

  /** The entry with this hash, or 0 unless there is exactly one. */
  only(hash: number): Place {
    return this.#table.only(hash);
  }

  add(place: Place): void {
    this.#table.add(this.hashOf(place), place);
  }

  /** The memory of all entries that are not retired. */
  get currentBytes(): number {
    return this.#currentBytes;
  }

  /** Replaces an entry by another with the same key. */
  replace(place: Place, by: Place): void {
    this.#table.replace(this.hashOf(place), place, by);
    this.#retire(place);
  }

  remove(place: Place): void {
    this.#table.remove(this.hashOf(place), place);
    this.#retire(place);
  }

  /** Queues an unlinked entry to be freed. It stays intact until the next `freeMemory`, and while a view may see it. */
  #retire(place: Place): void {
    invariant(this.isCurrent(place), 'an entry is retired once');
    this.#currentBytes -= this.sizeOf(place);
    if (this.isSeen(place)) this.#seen.push(place);
    else this.#passing.push(place);
    this.#setMoment(place, -this.#now);
  }

  /** Whether an open view sees the entry. If so, it must not be changed in place. */
  isSeen(place: Place): boolean {
    const youngest = this.#views.at(-1);
    return youngest !== undefined && this.isSeenBy(youngest, place);
  }

  isSeenBy(view: View, place: Place): boolean {
    return this.#momentOf(place) < view.at;
  }

  /** The current entries stay readable until `closeView`. */
  openView(): View {
    this.#now += 1;
    const view = { at: this.#now };
    this.#views = [...this.#views, view];
    return view;
  }

  closeView(view: View): void {
    this.#views = this.#views.filter((open) => open !== view);
  }

  isCurrent(place: Place): boolean {
    return this.#momentOf(place) > 0;
  }

  hashOf(place: Place): number {
    return this.#numberAt(place, at.hash);
  }

  /** The position of a changed entry in its change list. */
  positionOf(place: Place): number {
    return this.#numberAt(place, at.position);
  }

  setPosition(place: Place, position: number): void {
    this.heap.slabOf(place).view.setUint32(this.heap.offsetOf(place) + at.position, position);
  }

  marksOf(place: Place): number {
    return this.heap.slabOf(place).view.getUint8(this.heap.offsetOf(place) + at.marks);
  }

  hasMark(place: Place, mark: number): boolean {
    return (this.marksOf(place) & mark) !== 0;
  }

  mark(place: Place, mark: number, isSet = true): void {
    const { view } = this.heap.slabOf(place);
    const offset = this.heap.offsetOf(place) + at.marks;
    const before = view.getUint8(offset);
    const after = isSet ? before | mark : before & ~mark;
    // Avoid dirtying the CPU cache line of an entry that is only read.
    if (after !== before) view.setUint8(offset, after);
  }

  slabOf(place: Place): Slab {
    return this.heap.slabOf(place);
  }

  /** Where the value begins in its slab. */
  valueAt(place: Place): number {
    return this.heap.offsetOf(place) + headBytes + this.keyBytesOf(place);
  }

  valueBytesOf(place: Place): number {
    return this.#numberAt(place, at.valueBytes);
  }

  keyBytesOf(place: Place): number {
    return this.heap.slabOf(place).view.getUint16(this.heap.offsetOf(place) + at.keyBytes);
  }

  /** Not a copy: valid until the next `freeMemory`. */
  keyOf(place: Place): Uint8Array {
    const start = this.heap.offsetOf(place) + headBytes;
    return this.heap.slabOf(place).bytes.subarray(start, start + this.keyBytesOf(place));
  }

  /** Negative if the entry's key sorts before `key`, bytewise. */
  compareKey(place: Place, key: Uint8Array): number {
    const { bytes, view } = this.heap.slabOf(place);
    const start = this.heap.offsetOf(place);
    const ownBytes = view.getUint16(start + at.keyBytes);
    for (let i = 0, end = Math.min(ownBytes, key.length); i < end; i += 1) {
      const difference = (bytes[start + headBytes + i] as number) - (key[i] as number);
      if (difference !== 0) return difference;
    }
    return ownBytes - key.length;
  }

  /** Four bytes of the key as a big-endian number, padded with zeros past its end. */
  keyWordOf(place: Place, from: number): number {
    const { bytes } = this.heap.slabOf(place);
    const start = this.heap.offsetOf(place) + headBytes;
    const length = this.keyBytesOf(place);
    let word = 0;
    for (let i = from; i < from + 4; i += 1) word = word * 256 + (i < length ? (bytes[start + i] as number) : 0);
    return word;
  }

  /** Not a copy: valid until the next `freeMemory`. */
  valueOf(place: Place): Uint8Array {
    const start = this.valueAt(place);
    return this.heap.slabOf(place).bytes.subarray(start, start + this.valueBytesOf(place));
  }

  /** The size of the entry's slot. */
  sizeOf(place: Place): number {
    return this.heap.slabOf(place).slotBytes;
  }

  /**
   * Does a bounded amount of freeing retired entries, evicting and defragmenting. Call it only when no address is held
   * outside the hash table, the change lists and open views, as between log entries.
   */
  tidy(extraSteps = 0): void {
    if (this.heap.usedBytes === 0) return;
    this.#stepsOwed += extraSteps;
    this.#giveBack(freedPerTurn + this.#stepsOwed);
    if (this.#excessBytes() > 0 && this.#currentBytes > this.#options.changedBytes()) {
      const steps = clockStepsPerTurn + this.#stepsOwed;
      this.#clock = this.#table.walk(this.#clock, steps, (place) => this.#letGo(place));
    }
    this.#stepsOwed = 0;
    const freeBytes = this.heap.heldBytes - this.heap.usedBytes;
    if (this.#toMove.length === 0 && freeBytes > spareBytes && freeBytes * 4 > this.heap.heldBytes) {
      this.#toMove = [...(this.heap.closeSparse() ?? [])];
    }
    for (const place of this.#toMove.splice(-movesPerTurn)) this.#move(place);
  }

  /** Frees up to `count` retired entries that no view can see. */
  #giveBack(count: number): void {
    let left = count;
    for (; left > 0 && this.#passing.length > 0; left -= 1) this.#free(this.#passing.pop());
    const oldest = this.#views[0]?.at ?? Number.POSITIVE_INFINITY;
    let unseen = 0;
    for (const end = Math.min(left, this.#seen.length); unseen < end; unseen += 1) {
      const place = this.#seen.at(unseen);
      if (-this.#momentOf(place) >= oldest) break;
      this.#free(place);
    }
    this.#seen.dropFirst(unseen);
  }

  /** The memory over budget. Retired entries do not count, because they will be freed without eviction. */
  #excessBytes(): number {
    return this.#currentBytes + (this.sharesWith?.currentBytes ?? 0) - this.memoryBytes;
  }

  /** One CLOCK step: evicts an unchanged entry, or gives it a second chance. Returns whether to continue. */
  #letGo(place: Place): boolean {
    if (this.hasMark(place, marks.changed)) return true;
    const excessBytes = this.#excessBytes();
    const isNearBudget = excessBytes < Math.max(excessBytesMin, this.memoryBytes / 64);
    if (isNearBudget && this.hasMark(place, marks.used)) this.mark(place, marks.used, false);
    else this.remove(place);
    return this.#excessBytes() > 0;
  }

  /** Moves a current entry out of a slab that is being emptied. */
  #move(from: Place): void {
    if (!this.heap.isClosing(from)) return;
    if (!this.isCurrent(from)) return;
    const size = headBytes + this.keyBytesOf(from) + this.valueBytesOf(from);
    const to = this.heap.allocate(this.sizeOf(from));
    const start = this.heap.offsetOf(from);
    const target = this.heap.slabOf(to);
    target.bytes.set(this.heap.slabOf(from).bytes.subarray(start, start + size), this.heap.offsetOf(to));
    this.#currentBytes += target.slotBytes;
    this.replace(from, to);
    this.#options.onMoved(from, to);
  }

  #free(place: Place): void {
    invariant(this.#momentOf(place) < 0, 'only a retired entry is freed, and only once');
    if (debugChecks.overwritesFreedMemory) this.heap.overwrite(place);
    this.#setMoment(place, 0);
    this.heap.free(place);
  }

  #numberAt(place: Place, offset: number): number {
    return this.heap.slabOf(place).view.getUint32(this.heap.offsetOf(place) + offset);
  }

  #momentOf(place: Place): Moment {
    return this.heap.slabOf(place).view.getFloat64(this.heap.offsetOf(place) + at.moment);
  }

  #setMoment(place: Place, moment: Moment): void {
    this.heap.slabOf(place).view.setFloat64(this.heap.offsetOf(place) + at.moment, moment);
  }
}
