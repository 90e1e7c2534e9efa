import type { Engine, EngineWrite } from '@holdfast/storage';
import { textOf, utf8 } from '../bytes.ts';
import { Changes } from './changes.ts';
import { type Entries, marks } from './entries.ts';

export interface WriteBehindOptions {
  readonly engine: Engine;
  /** Where the value of a name stands in the engine. */
  readonly keyOf: (name: string) => Uint8Array;
  /** Of values in memory. Those that the engine does not have yet stay beyond it. */
  readonly memoryBytes: number;
}

/** Values by name. Changes are seen at once, and reach the engine with everything else of their applied index. */
export class WriteBehind {
  readonly #options: WriteBehindOptions;
  #changes: Changes;
  #entries: Entries;

  constructor(options: WriteBehindOptions) {
    this.#options = options;
    this.#changes = new Changes(options.memoryBytes, 1);
    this.#entries = this.#changes.entries;
  }

  /** Memory held by changes that the engine does not have yet. */
  get dirtyBytes(): number {
    return this.#changes.sizeBytes;
  }

  /** Between two entries of the log: nobody reads a value any more that was handed out before. */
  tidy(): void {
    this.#entries.tidy();
  }

  /** Good until the next `tidy`. */
  get(name: string, hash: number): Uint8Array | undefined {
    const { view, length } = utf8(name);
    const place = this.#entries.find(hash, view, length);
    if (place !== 0) {
      this.#entries.mark(place, marks.used);
      return this.#entries.hasMark(place, marks.gone) ? undefined : this.#entries.valueOf(place);
    }
    const { engine, keyOf, memoryBytes } = this.#options;
    const value = engine.get(keyOf(name));
    if (value !== undefined && memoryBytes > 0) this.#entries.add(this.#make(name, hash, value));
    return value;
  }

  /** @param value undefined: there is none any more */
  set(name: string, hash: number, value: Uint8Array | undefined): void {
    const by = this.#make(name, hash, value ?? nothing);
    if (value === undefined) this.#entries.mark(by, marks.gone);
    const { view, length } = utf8(name);
    const place = this.#entries.find(hash, view, length);
    if (place === 0) {
      this.#entries.add(by);
      this.#changes.add(by);
    } else this.#changes.replace(place, by);
  }

  /** Hashes of names that the engine may not have yet, in slices. */
  changedHashes(yieldTurn: () => Promise<void>): AsyncGenerator<readonly number[]> {
    return this.#changes.hashes(yieldTurn);
  }

  /** Sets the changes up to now apart, to be written. One such set at a time. */
  beginWrite(): Iterable<EngineWrite> {
    return this.#changes.begin((runs) => this.#writes(runs));
  }

  /** They are in the engine. */
  endWrite(yieldTurn: () => Promise<void>): Promise<void> {
    return this.#changes.end(yieldTurn);
  }

  /** Forgets all; the engine holds none any more. Who reads what was there before goes on. */
  reset(): void {
    if (this.#changes.isWriting) throw new Error('changes are being written');
    this.#changes = new Changes(this.#options.memoryBytes, 1);
    this.#entries = this.#changes.entries;
  }

  *#writes(runs: Iterable<Uint32Array>): Generator<EngineWrite> {
    for (const run of runs) {
      for (const place of run) {
        const key = this.#options.keyOf(textOf(this.#entries.keyOf(place)));
        if (this.#entries.hasMark(place, marks.gone)) yield { type: 'del', key };
        else yield { type: 'put', key, value: this.#entries.valueOf(place) };
      }
    }
  }

  #make(name: string, hash: number, value: Uint8Array): number {
    const { bytes, length } = utf8(name);
    const place = this.#entries.make(hash, bytes, length, value.length);
    this.#entries.slabOf(place).bytes.set(value, this.#entries.valueAt(place));
    return place;
  }
}

const nothing = new Uint8Array(0);
