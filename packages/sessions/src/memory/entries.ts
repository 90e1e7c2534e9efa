/**
 * Keys with values, both bytes, in a heap of our own. What a view sees is never changed but made anew elsewhere, so
 * that it goes on seeing what it began with. An entry is: u32 hash, u32 position among the changes, f64 moment, u32 bytes of
 * the value, u16 bytes of the key, u8 marks, u8 zero, key, value. The moment is that of its birth; once it is retired, that
 * of its retirement, below zero; and 0 in a free slot.
 */

import { copyBytes, debugChecks } from '@holdfast/base';
import { invariant } from '../invariant.ts';
import { Heap, type Place, type Slab } from './heap.ts';
import { PlaceList } from './place-list.ts';
import { PlaceTable } from './place-table.ts';

const at = { hash: 0, position: 4, moment: 8, valueBytes: 16, keyBytes: 20, marks: 22 } as const;
const headBytes = 24;
const cacheLineBytes = 64;

/** What is noted of an entry, as bits. */
export const marks = {
  /** The engine does not have it. */
  changed: 1,
  /** Which of two generations of changes it belongs to. */
  generation: 2,
  /** It was looked up since the last round of the clock. */
  used: 4,
  /** Its key is in the engine, and is to be deleted there. */
  gone: 8,
  /** Changed entries only: the runs are known to hold an older row with this key. */
  stored: 16,
  /** The same for the overflow of that row. */
  storedOverflow: 32,
  /** The stored overflow is still current and need not be written. */
  sameOverflow: 64,
} as const;

/** Moments are numbered by the views that were opened; 0 is none. So many may come that 32 bits do not hold them. */
type Moment = number;

/** Somebody who reads entries over many turns. */
export interface View {
  /** It shows what was there then. */
  readonly at: Moment;
}

/** Work between two entries of the log: some in any case, and more for each place that is new. */
const freedPerTurn = 2_048;
const clockStepsPerTurn = 256;
const stepsPerPlace = 8;
/** A large entry may have to displace many small ones. */
const bytesPerStep = 64;
/** Beyond this excess, or a 64th of the budget, recently used entries go too: the process keeps its peak of slabs. */
const excessBytesMin = 1_048_576;
const movesPerTurn = 64;
/** Memory is put in order when so much of it, and a quarter, is free in slabs that are in use. */
const spareBytes = 32 * 1_048_576;

export interface EntriesOptions {
  /** Beyond it, entries that the engine has are let go. */
  readonly memoryBytes: number;
  /** What those take that it does not have. */
  readonly changedBytes: () => number;
  /** An entry has another place now. */
  readonly onMoved: (from: Place, to: Place) => void;
}

export class Entries {
  memoryBytes: number;
  /** Its entries count against `memoryBytes` too. */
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
  /** Places that a view may still see, in the order in which they were given up. */
  readonly #seen = new PlaceList();
  /** Places that only the running entry of the log may still know. */
  readonly #passing = new PlaceList();
  #clock = 0;
  /** The work that the places made since the last turn call for. */
  #stepsOwed = 0;
  /** Of entries that were not given up. */
  #currentBytes = 0;
  /** Of a slab that is being emptied. */
  #toMove: Place[] = [];

  constructor(options: EntriesOptions) {
    this.#options = options;
    this.memoryBytes = options.memoryBytes;
  }

  /** Places were taken since the last `tidy`. */
  get hasNew(): boolean {
    return this.#stepsOwed > 0;
  }

  /** @param key `keyBytes` of its bytes count. @returns 0 when there is none */
  find(hash: number, key: DataView, keyBytes: number, keyFrom = 0): Place {
    this.#wantedKey = key;
    this.#wantedFrom = keyFrom;
    this.#wantedBytes = keyBytes;
    return this.#table.find(hash);
  }

  /** Four bytes at a time: byte by byte this is a third of a look-up. */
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
   * Brings entries into the processor's cache. A look-up waits for memory several times, one after the other, which is a
   * fifth of a read. In a loop that does nothing else, the waits for many entries overlap.
   * @param hashes are overwritten: what is read must be used, or the compiler leaves it out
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

  /** An entry that is in no table yet; the caller writes its value. */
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

  /** What those that can be found take. */
  get currentBytes(): number {
    return this.#currentBytes;
  }

  /** Puts an entry in the place of another with the same key. */
  replace(place: Place, by: Place): void {
    this.#table.replace(this.hashOf(place), place, by);
    this.#retire(place);
  }

  remove(place: Place): void {
    this.#table.remove(this.hashOf(place), place);
    this.#retire(place);
  }

  /** Nobody finds it any more. It stays as it is until the end of the turn, and for views that may see it. */
  #retire(place: Place): void {
    invariant(this.isCurrent(place), 'an entry is retired once');
    this.#currentBytes -= this.sizeOf(place);
    if (this.isSeen(place)) this.#seen.push(place);
    else this.#passing.push(place);
    this.#setMoment(place, -this.#now);
  }

  /** An open view sees it, so it must not be changed in place. */
  isSeen(place: Place): boolean {
    const youngest = this.#views.at(-1);
    return youngest !== undefined && this.isSeenBy(youngest, place);
  }

  isSeenBy(view: View, place: Place): boolean {
    return this.#momentOf(place) < view.at;
  }

  /** What is there now stays readable until `closeView`. */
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

  /** Of an entry that is changed. */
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
    // What is only read need not be written back to memory.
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

  /** A view, good until the end of the turn. */
  keyOf(place: Place): Uint8Array {
    const start = this.heap.offsetOf(place) + headBytes;
    return this.heap.slabOf(place).bytes.subarray(start, start + this.keyBytesOf(place));
  }

  /** Below 0 when the key of the entry stands before this one, byte by byte. */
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

  /** Four bytes of the key as a number; zeros stand behind its end. */
  keyWordOf(place: Place, from: number): number {
    const { bytes } = this.heap.slabOf(place);
    const start = this.heap.offsetOf(place) + headBytes;
    const length = this.keyBytesOf(place);
    let word = 0;
    for (let i = from; i < from + 4; i += 1) word = word * 256 + (i < length ? (bytes[start + i] as number) : 0);
    return word;
  }

  /** A view, good until the end of the turn. */
  valueOf(place: Place): Uint8Array {
    const start = this.valueAt(place);
    return this.heap.slabOf(place).bytes.subarray(start, start + this.valueBytesOf(place));
  }

  /** What an entry takes in memory. */
  sizeOf(place: Place): number {
    return this.heap.slabOf(place).slotBytes;
  }

  /**
   * Between two entries of the log, when nobody knows a place but the table, the changes and open views: gives places
   * back, lets go what is too much, and moves what keeps slabs from being given back. A bounded piece of work.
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

  /** Up to so many places that nobody reads any more. */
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

  /** What was given up does not count: it goes by itself, once nobody reads it. */
  #excessBytes(): number {
    return this.#currentBytes + (this.sharesWith?.currentBytes ?? 0) - this.memoryBytes;
  }

  /** Returns whether more must go. */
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
