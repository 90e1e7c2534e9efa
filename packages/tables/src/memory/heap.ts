/**
 * A slab allocator for many small, frequently replaced byte strings. The garbage collector sees only a few large
 * buffers, because an allocation is referred to by a numeric address.
 *
 * Sizes are rounded up to a size class. Each slab holds slots of one class and has its own free list. To defragment,
 * the caller closes a sparse slab and moves its allocations, after which the slab is released.
 */

import { invariant, Threshold, viewOf } from '@holdfast/base';
import { SLAB_BYTES_MAX, SlabBuffers } from './slab-buffers.ts';

/** A slab number and a slot within that slab, packed into 32 bits. 0 is the null address. */
export type Address = number;

/** A buffer cut into slots of one size. */
export interface Slab {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  readonly slotBytes: number;
}

interface OwnedSlab extends Slab {
  readonly slots: number;
  /** The size class's list of slabs that may have free slots. */
  readonly open: number[];
  /** Slots in use. */
  used: number;
  /** The head of the free list. Each free slot begins with the number of the next. */
  firstFree: number;
  /** Slots from here on were never used. */
  untouched: number;
  /** Whether the slab is listed in `open`. */
  isOpen: boolean;
  /** The slab is being emptied, and takes no new allocations. */
  isClosing: boolean;
  isRetired: boolean;
}

/** The first slab of a size class is small, and each further one is twice as large, up to a maximum. */
const SLAB_BYTES_MIN = 4_096;
const SLOT_BITS = 12;
const SLOT_MASK = (1 << SLOT_BITS) - 1;
const SLOT_BYTES_MIN = SLAB_BYTES_MAX >> SLOT_BITS;
/** Larger allocations get a slab of their own. */
const sharedBytesMax = new Threshold('sessions.sharedSlabEntryBytes', 32_768, [128, 2_048]);
const NONE = -1;
/**
 * Defragmentation empties a slab only if more than `SPARSE_FROM` of its slots are free, and the free slots of its size
 * class add up to more than `SPARE_SLABS` slabs.
 */
const SPARE_SLABS = 2;
const SPARSE_FROM = 0.25;

/**
 * Rounds up to a size class. Classes are 16 bytes apart up to 1 KiB, and larger ones differ by at most 12.5%, which
 * bounds waste.
 */
function slotBytesFor(sizeBytes: number): number {
  if (sizeBytes <= 1_024) return Math.max(SLOT_BYTES_MIN, (sizeBytes + 15) & ~15);
  const step = 1 << (28 - Math.clz32(sizeBytes - 1));
  return Math.ceil(sizeBytes / step) * step;
}

interface SizeClass {
  /** The numbers of the slabs that may have free slots. The last is filled first. */
  readonly open: number[];
  /** The size of the next slab. */
  slabBytes: number;
}

export class Heap {
  /** Indexed by slab number. Slab 0 is never used, so that no address is 0. */
  readonly #slabs: (OwnedSlab | undefined)[] = [undefined];
  readonly #freeNumbers: number[] = [];
  /** Keyed by slot size. */
  readonly #sizeClasses = new Map<number, SizeClass>();
  #buffers = new SlabBuffers();
  #usedBytes = 0;
  #heldBytes = 0;
  #retiredBytes = 0;

  /** The total size of the slots in use. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** The total size of the slabs. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The bytes still allocated in slabs that existed when `retire` was called. */
  get retiredBytes(): number {
    return this.#retiredBytes;
  }

  /** Stops reusing the current slabs, so that their memory is garbage-collected after their last allocation is freed. */
  retire(): void {
    for (const { open } of this.#sizeClasses.values()) open.length = 0;
    for (const [number, slab] of this.#slabs.entries()) {
      if (slab === undefined) continue;
      slab.isOpen = false;
      slab.isClosing = true;
      slab.isRetired = true;
      if (slab.used === 0) this.#dropSlab(number, slab, slab.open);
    }
    this.#retiredBytes = this.#usedBytes;
    this.#buffers = new SlabBuffers();
  }

  /** Allocates a slot. Its contents are uninitialized. */
  allocate(sizeBytes: number): Address {
    const isShared = !sharedBytesMax.isExceededBy(sizeBytes);
    const slotBytes = slotBytesFor(sizeBytes);
    const number = isShared ? this.#slabWithFreeSlot(slotBytes) : this.#addSlab(slotBytes, 1);
    const slab = this.#slabs[number] as OwnedSlab;
    let slot = slab.firstFree;
    if (slot === NONE) slot = slab.untouched++;
    else slab.firstFree = slab.view.getInt32(slot * slotBytes);
    invariant(slot >= 0 && slot < slab.slots, 'an allocated slot lies within its slab');
    slab.used += 1;
    this.#usedBytes += slotBytes;
    return number * (SLOT_MASK + 1) + slot;
  }

  free(address: Address): void {
    const number = address >>> SLOT_BITS;
    const slab = this.#slabs[number];
    const slot = address & SLOT_MASK;
    invariant(
      slab !== undefined && slab.used > 0 && slot < slab.untouched && slot !== slab.firstFree,
      'a freed slot is in use',
    );
    const { slotBytes, slots } = slab;
    this.#usedBytes -= slotBytes;
    if (slab.isRetired) this.#retiredBytes -= slotBytes;
    slab.used -= 1;
    const { open } = slab;
    // Release an empty slab, unless its size class has too few other slabs with free slots and may need it again soon.
    if (slab.used === 0 && (slots === 1 || slab.isClosing || open.length > 1)) {
      this.#dropSlab(number, slab, open);
      return;
    }
    slab.view.setInt32(slot * slotBytes, slab.firstFree);
    slab.firstFree = slot;
    if (slab.isOpen || slab.isClosing) return;
    slab.isOpen = true;
    open.push(number);
  }

  /** Fills a slot with a byte that is valid in neither MessagePack nor UTF-8, to expose any use after free. */
  overwrite(address: Address): void {
    const { bytes, slotBytes } = this.slabOf(address);
    bytes.fill(0xc1, this.offsetOf(address), this.offsetOf(address) + slotBytes);
  }

  slabOf(address: Address): Slab {
    return this.#slabs[address >>> SLOT_BITS] as OwnedSlab;
  }

  offsetOf(address: Address): number {
    return (address & SLOT_MASK) * (this.#slabs[address >>> SLOT_BITS] as OwnedSlab).slotBytes;
  }

  /**
   * Finds a size class with much free space, and closes its emptiest slab to new allocations. The caller should move
   * that slab's allocations, so that it can be released. An empty slab is released at once, and yields no addresses.
   * @returns the addresses of the slab's slots, including freed ones; undefined if no slab qualifies
   */
  closeSparse(): readonly Address[] | undefined {
    for (const { open } of this.#sizeClasses.values()) {
      let free = 0;
      let sparsest = NONE;
      let emptiness = SPARSE_FROM;
      for (const number of open) {
        const { used, slots } = this.#slabs[number] as OwnedSlab;
        free += (slots - used) / slots;
        if (1 - used / slots <= emptiness) continue;
        emptiness = 1 - used / slots;
        sparsest = number;
      }
      const slab = this.#slabs[sparsest];
      if (slab === undefined || free <= SPARE_SLABS) continue;
      if (slab.used === 0) {
        this.#dropSlab(sparsest, slab, open);
        return [];
      }
      slab.isClosing = true;
      slab.isOpen = false;
      open.splice(open.indexOf(sparsest), 1);
      return Array.from({ length: slab.untouched }, (_, slot) => sparsest * (SLOT_MASK + 1) + slot);
    }
    return undefined;
  }

  isClosing(address: Address): boolean {
    return this.#slabs[address >>> SLOT_BITS]?.isClosing === true;
  }

  #slabWithFreeSlot(slotBytes: number): number {
    let sizeClass = this.#sizeClasses.get(slotBytes);
    if (sizeClass === undefined) {
      sizeClass = { open: [], slabBytes: Math.max(SLAB_BYTES_MIN, 4 * slotBytes) };
      this.#sizeClasses.set(slotBytes, sizeClass);
    }
    const { open } = sizeClass;
    for (;;) {
      const number = open.at(-1);
      if (number === undefined) break;
      const slab = this.#slabs[number] as OwnedSlab;
      if (slab.used < slab.slots) return number;
      slab.isOpen = false;
      open.pop();
    }
    const number = this.#addSlab(slotBytes, Math.floor(sizeClass.slabBytes / slotBytes), sizeClass.slabBytes);
    sizeClass.slabBytes = Math.min(2 * sizeClass.slabBytes, SLAB_BYTES_MAX);
    open.push(number);
    return number;
  }

  #addSlab(slotBytes: number, slots: number, slabBytes = slotBytes): number {
    const bytes = this.#buffers.take(slots === 1 ? slotBytes : slabBytes);
    const slab = {
      bytes,
      view: viewOf(bytes),
      slotBytes,
      slots,
      open: this.#sizeClasses.get(slotBytes)?.open ?? [],
      used: 0,
      firstFree: NONE,
      untouched: 0,
      isOpen: slots > 1,
      isClosing: false,
      isRetired: false,
    };
    const number = this.#freeNumbers.pop() ?? this.#slabs.length;
    invariant(number < 2 ** (32 - SLOT_BITS), 'an address fits into 32 bits');
    this.#slabs[number] = slab;
    this.#heldBytes += bytes.length;
    return number;
  }

  #dropSlab(number: number, slab: OwnedSlab, open: number[]): void {
    this.#slabs[number] = undefined;
    this.#freeNumbers.push(number);
    this.#heldBytes -= slab.bytes.length;
    if (!slab.isRetired) this.#buffers.release(slab.bytes);
    if (slab.isOpen) open.splice(open.indexOf(number), 1);
  }
}
