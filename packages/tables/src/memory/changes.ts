import { invariant } from '@holdfast/base';
import type { Pacer } from '../pacer.ts';
import { AddressList } from './address-list.ts';
import { Entries, marks, type View } from './entries.ts';
import { ExpiryBounds } from './expiry-bounds.ts';
import type { Address } from './heap.ts';

/** The changed entries at one point in time. */
export interface ChangesView {
  /** The entries' addresses, by partition. Readers must skip addresses of 0. */
  readonly lists: readonly (readonly Uint32Array[] | undefined)[];
  readonly view: View;
}

class ChangeList extends AddressList {
  readonly bounds = new ExpiryBounds();
}

/** Indexed by partition. A partition has no list until one of its entries changes. */
type ChangeLists = (ChangeList | undefined)[];

/**
 * Tracks the entries that changed since the last checkpoint. While one generation of changes is written, the next one
 * accumulates. An entry that changes again in that time moves to the new generation.
 */
export class Changes {
  readonly entries: Entries;
  readonly #partitions: number;
  #fresh: ChangeLists = [];
  /** Entries that are being written and have not changed since. */
  #writing: ChangeLists | undefined;
  #freshBytes = 0;
  #writingBytes = 0;
  /** The size of all entries that the running checkpoint writes, including those replaced since it began. */
  #frozenBytes = 0;
  /** The value of the `marks.generation` bit in `#fresh` entries. It flips at each checkpoint. */
  #isOdd = false;

  /** @param memoryBytes above this, unchanged entries are evicted */
  constructor(memoryBytes: number, partitions: number) {
    this.entries = new Entries({
      memoryBytes,
      changedBytes: () => this.#freshBytes + this.#writingBytes,
      onMoved: (from, to) => this.#moved(from, to),
    });
    this.#partitions = partitions;
  }

  get sizeBytes(): number {
    return this.#freshBytes + this.#frozenBytes;
  }

  get isWriting(): boolean {
    return this.#writing !== undefined;
  }

  /** The lists of the running checkpoint's changes and of newer changes. They are not copies. */
  get lists(): readonly ChangeList[] {
    return [...(this.#writing ?? []), ...this.#fresh].filter((list) => list !== undefined);
  }

  /** Whether the entry changed after the last checkpoint began. */
  isFresh(address: Address): boolean {
    return (
      this.entries.hasMark(address, marks.changed) && this.entries.hasMark(address, marks.generation) === this.#isOdd
    );
  }

  add(address: Address): void {
    this.#note(address, this.#listOf(address).push(address));
  }

  /** Replaces an entry by a changed one with the same key. */
  replace(address: Address, by: Address): void {
    const { entries } = this;
    const position = entries.positionOf(address);
    entries.replace(address, by);
    if (this.isFresh(address)) {
      this.#freshBytes -= entries.sizeOf(address);
      this.#listOf(by).set(position, by);
      this.#note(by, position);
      return;
    }
    if (entries.hasMark(address, marks.changed)) this.#leaveWrite(address);
    this.add(by);
  }

  /** Records an expiry time for expiry scans. The entry must have changed since the last checkpoint began. */
  noteExpiry(address: Address, expiresAt: number): void {
    this.#listOf(address).bounds.note(this.entries.positionOf(address), expiresAt);
  }

  /** Returns a point-in-time view of all changed entries, which stay readable until it is closed. */
  open(): ChangesView {
    const lists: Uint32Array[][] = [];
    for (const generation of [this.#writing ?? [], this.#fresh]) {
      for (const [partition, list] of generation.entries()) {
        if (list !== undefined) lists[partition] = [...(lists[partition] ?? []), list.copy()];
      }
    }
    return { lists, view: this.entries.openView() };
  }

  /** Freezes the fresh entries for a checkpoint and starts a new generation. */
  begin(): ChangesView {
    invariant(this.#writing === undefined, 'one checkpoint runs at a time');
    const frozen = this.open();
    this.#writing = this.#fresh;
    this.#writingBytes = this.#freshBytes;
    this.#frozenBytes = this.#freshBytes;
    this.#fresh = [];
    this.#freshBytes = 0;
    this.#isOdd = !this.#isOdd;
    return frozen;
  }

  /** Ends a checkpoint: the written entries become evictable, and written deletion markers are removed. */
  async end({ view }: ChangesView, pacer: Pacer): Promise<void> {
    const { entries } = this;
    entries.closeView(view);
    for (const addresses of this.#writing ?? []) {
      for (let i = 0; addresses !== undefined && i < addresses.length; i += 1) {
        const address = addresses.at(i);
        if (address === 0) continue;
        this.#leaveWrite(address);
        entries.mark(address, marks.changed, false);
        if (entries.hasMark(address, marks.deleted) || entries.memoryBytes === 0) entries.remove(address);
        if (pacer.spend(0.25)) await pacer.pause();
      }
    }
    invariant(this.#writingBytes === 0, 'a checkpoint covers its whole generation');
    this.#writing = undefined;
    this.#frozenBytes = 0;
  }

  #leaveWrite(address: Address): void {
    this.#listOf(address, this.#writing).set(this.entries.positionOf(address), 0);
    this.#writingBytes -= this.entries.sizeOf(address);
  }

  #moved(from: Address, to: Address): void {
    if (!this.entries.hasMark(to, marks.changed)) return;
    this.#listOf(to, this.isFresh(to) ? this.#fresh : this.#writing).set(this.entries.positionOf(from), to);
  }

  #listOf(address: Address, lists = this.#fresh): ChangeList {
    const partition = this.entries.hashOf(address) % this.#partitions;
    while (lists.length <= partition) lists.push(undefined);
    lists[partition] ??= new ChangeList();
    return lists[partition];
  }

  #note(address: Address, position: number): void {
    const entries = this.entries;
    entries.setPosition(address, position);
    entries.mark(address, marks.changed);
    entries.mark(address, marks.generation, this.#isOdd);
    this.#freshBytes += entries.sizeOf(address);
  }
}
