import { Entries, marks, type View } from './entries.ts';
import type { Place } from './heap.ts';
import { inKeyOrder } from './key-order.ts';
import { PlaceList } from './place-list.ts';

const placesPerSlice = 1_024;

/** Changes as of one moment. */
export interface ChangesView {
  /** By list. Some places are 0. */
  readonly lists: readonly (readonly Uint32Array[])[];
  readonly view: View;
}

/**
 * Entries, and which of them the engine does not have, in lists by hash. While one generation of changes is being
 * written, the next one gathers; an entry that is changed again meanwhile moves on to that.
 */
export class Changes {
  readonly entries: Entries;
  #fresh: readonly PlaceList[];
  /** What is being written, and was not changed since. */
  #writing: readonly PlaceList[] | undefined;
  #freshCount = 0;
  #freshBytes = 0;
  #writingBytes = 0;
  /** Of all that was set apart, as long as it is drawn: what changes meanwhile is there twice. */
  #drawnBytes: number | undefined;
  /** Of the fresh ones; the mark of their generation. */
  #isOdd = false;

  /**
   * @param memoryBytes beyond it, entries that the engine has are let go
   * @param lists how many: an entry stands in the one of its hash modulo that
   */
  constructor(memoryBytes: number, lists: number) {
    this.entries = new Entries({
      memoryBytes,
      changedBytes: () => this.#freshBytes + this.#writingBytes,
      onMoved: (from, to) => this.#moved(from, to),
    });
    this.#fresh = emptyLists(lists);
  }

  /** Memory that they take. */
  get sizeBytes(): number {
    return this.#freshBytes + (this.#drawnBytes ?? this.#writingBytes);
  }

  /** Fresh ones. */
  get count(): number {
    return this.#freshCount;
  }

  /** It was changed since the last write began. */
  isFresh(place: Place): boolean {
    return this.entries.hasMark(place, marks.changed) && this.entries.hasMark(place, marks.generation) === this.#isOdd;
  }

  add(place: Place): void {
    this.#note(place, this.#listOf(place).push(place));
    this.#freshCount += 1;
  }

  /** Puts a changed entry in the place of another with the same key. */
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

  /** @param place a fresh one of which the engine need not know */
  drop(place: Place): void {
    this.#listOf(place).set(this.entries.positionOf(place), 0);
    this.#freshBytes -= this.entries.sizeOf(place);
    this.#freshCount -= 1;
  }

  /** All as they are now, those that are being written too, until the view is closed. */
  open(): ChangesView {
    const lists = this.#fresh.map((list, i) => {
      const writing = this.#writing?.[i];
      return writing === undefined ? [list.copy()] : [writing.copy(), list.copy()];
    });
    return { lists, view: this.entries.openView() };
  }

  /** The same, in slices. */
  async *slices(yieldTurn: () => Promise<void>): AsyncGenerator<readonly Place[]> {
    const entries = this.entries;
    const { lists, view } = this.open();
    try {
      let slice: Place[] = [];
      let lookedAt = 0;
      for (const places of lists.flat()) {
        for (const place of places) {
          if (place !== 0) slice.push(place);
          lookedAt += 1;
          if (lookedAt % placesPerSlice !== 0) continue;
          yield slice;
          slice = [];
          await yieldTurn();
        }
      }
      yield slice;
    } finally {
      entries.closeView(view);
    }
  }

  /** Hashes of the keys that the engine does not have, in slices. */
  async *hashes(yieldTurn: () => Promise<void>): AsyncGenerator<readonly number[]> {
    for await (const places of this.slices(yieldTurn)) yield places.map((place) => this.entries.hashOf(place));
  }

  get isWriting(): boolean {
    return this.#writing !== undefined;
  }

  /**
   * Sets the fresh ones apart, to be written.
   * @param writesOf gets them list by list, in the order of their keys. They stay as they are now until it has ended
   */
  begin<Write>(writesOf: (runs: Iterable<Uint32Array>) => Iterable<Write>): Iterable<Write> {
    if (this.#writing !== undefined) throw new Error('the last changes are still being written');
    const { entries } = this;
    const { lists, view } = this.open();
    this.#writing = this.#fresh;
    this.#writingBytes = this.#freshBytes;
    this.#drawnBytes = this.#freshBytes;
    this.#fresh = emptyLists(lists.length);
    this.#freshCount = 0;
    this.#freshBytes = 0;
    this.#isOdd = !this.#isOdd;
    function* runs(): Generator<Uint32Array> {
      for (const places of lists.flat()) yield* inKeyOrder(entries, places);
    }
    return this.#draw(writesOf(runs()), view);
  }

  /** Lets go at its end. The engine takes much longer, and needs none of these places. */
  *#draw<Write>(writes: Iterable<Write>, view: View): Generator<Write> {
    yield* writes;
    this.entries.closeView(view);
    this.#drawnBytes = undefined;
  }

  /** The engine has what was set apart. @param onWritten told of each that was not changed since */
  async end(yieldTurn: () => Promise<void>, onWritten: (place: Place) => void = () => {}): Promise<void> {
    const { entries } = this;
    let settled = 0;
    for (const places of this.#writing ?? []) {
      for (let i = 0; i < places.length; i += 1) {
        const place = places.at(i);
        if (place === 0) continue;
        onWritten(place);
        this.#leaveWrite(place);
        entries.mark(place, marks.changed, false);
        if (entries.hasMark(place, marks.gone)) entries.remove(place);
        settled += 1;
        if (settled % placesPerSlice === 0) await yieldTurn();
      }
    }
    this.#writing = undefined;
  }

  #leaveWrite(place: Place): void {
    this.#listOf(place, this.#writing).set(this.entries.positionOf(place), 0);
    this.#writingBytes -= this.entries.sizeOf(place);
  }

  /** The same entry lies elsewhere. */
  #moved(from: Place, to: Place): void {
    if (!this.entries.hasMark(to, marks.changed)) return;
    const lists = this.isFresh(to) ? this.#fresh : this.#writing;
    if (lists !== undefined) this.#listOf(to, lists).set(this.entries.positionOf(from), to);
  }

  #listOf(place: Place, lists = this.#fresh): PlaceList {
    return lists[this.entries.hashOf(place) % lists.length] as PlaceList;
  }

  #note(place: Place, position: number): void {
    const entries = this.entries;
    entries.setPosition(place, position);
    entries.mark(place, marks.changed);
    entries.mark(place, marks.generation, this.#isOdd);
    this.#freshBytes += entries.sizeOf(place);
  }
}

function emptyLists(count: number): PlaceList[] {
  return Array.from({ length: count }, () => new PlaceList());
}
