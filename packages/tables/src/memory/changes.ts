import { invariant } from '@holdfast/base';
import type { Pacer } from '../pacer.ts';
import { Entries, marks, type View } from './entries.ts';
import { ExpiryBounds } from './expiry-bounds.ts';
import type { Place } from './heap.ts';
import { PlaceList } from './place-list.ts';

/** The changed entries at one point in time. */
export interface ChangesView {
  /** The entries' addresses, by partition. Address 0 is a gap. */
  readonly lists: readonly (readonly Uint32Array[] | undefined)[];
  readonly view: View;
}

class ChangeList extends PlaceList {
  readonly bounds = new ExpiryBounds();
}

/** By partition. A list is created by its first change. */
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
  /** The whole generation that is being written, including versions that were replaced since. */
  #frozenBytes = 0;
  /** The generation mark of fresh entries. */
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

  /** The lists of both generations. They keep changing. */
  get lists(): readonly ChangeList[] {
    return [...(this.#writing ?? []), ...this.#fresh].filter((list) => list !== undefined);
  }

  /** Whether the entry changed after the last checkpoint began. */
  isFresh(place: Place): boolean {
    return this.entries.hasMark(place, marks.changed) && this.entries.hasMark(place, marks.generation) === this.#isOdd;
  }

  add(place: Place): void {
    this.#note(place, this.#listOf(place).push(place));
  }

  /** Replaces an entry by a changed one with the same key. */
  replace(place: Place, by: Place): void {
    const { entries } = this;
    const position = entries.positionOf(place);
    entries.replace(place, by);
    if (this.isFresh(place)) {
      this.#freshBytes -= entries.sizeOf(place);
      this.#listOf(by).set(position, by);
      this.#note(by, position);
      return;
    }
    if (entries.hasMark(place, marks.changed)) this.#leaveWrite(place);
    this.add(by);
  }

  /** The entry must be fresh (see `isFresh`). */
  noteExpiry(place: Place, expiresAt: number): void {
    this.#listOf(place).bounds.note(this.entries.positionOf(place), expiresAt);
  }

  /** Freezes both generations until the view is closed. */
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

  /** Marks the written entries as unchanged, which allows their eviction. */
  async end({ view }: ChangesView, pacer: Pacer): Promise<void> {
    const { entries } = this;
    entries.closeView(view);
    for (const places of this.#writing ?? []) {
      for (let i = 0; places !== undefined && i < places.length; i += 1) {
        const place = places.at(i);
        if (place === 0) continue;
        this.#leaveWrite(place);
        entries.mark(place, marks.changed, false);
        if (entries.hasMark(place, marks.gone) || entries.memoryBytes === 0) entries.remove(place);
        if (pacer.spend(0.25)) await pacer.pause();
      }
    }
    invariant(this.#writingBytes === 0, 'a checkpoint covers its whole generation');
    this.#writing = undefined;
    this.#frozenBytes = 0;
  }

  #leaveWrite(place: Place): void {
    this.#listOf(place, this.#writing).set(this.entries.positionOf(place), 0);
    this.#writingBytes -= this.entries.sizeOf(place);
  }

  #moved(from: Place, to: Place): void {
    if (!this.entries.hasMark(to, marks.changed)) return;
    this.#listOf(to, this.isFresh(to) ? this.#fresh : this.#writing).set(this.entries.positionOf(from), to);
  }

  #listOf(place: Place, lists = this.#fresh): ChangeList {
    const partition = this.entries.hashOf(place) % this.#partitions;
    while (lists.length <= partition) lists.push(undefined);
    lists[partition] ??= new ChangeList();
    return lists[partition];
  }

  #note(place: Place, position: number): void {
    const entries = this.entries;
    entries.setPosition(place, position);
    entries.mark(place, marks.changed);
    entries.mark(place, marks.generation, this.#isOdd);
    this.#freshBytes += entries.sizeOf(place);
  }
}
