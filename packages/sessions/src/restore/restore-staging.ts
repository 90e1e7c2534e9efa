import { copyOf } from '@holdfast/base';
import type { EngineWrite } from '@holdfast/storage';
import type { Table } from '@holdfast/tables';
import { stagedKey } from '../engine/keys.ts';

/** Chunks of sessions that wait to be restored; checkpoints move them to the system table. */
export class RestoreStaging {
  readonly #system: Table;
  #dirty = new Map<number, Uint8Array>();
  /** The chunks that the running checkpoint is writing, unless they were cleared since. */
  #writing: ReadonlyMap<number, Uint8Array> = new Map();
  #dirtyBytes = 0;
  #writingBytes = 0;
  /** The next checkpoint deletes the stored chunks with numbers below this. */
  #cleared = 0;

  constructor(system: Table) {
    this.#system = system;
  }

  get dirtyBytes(): number {
    return this.#dirtyBytes + this.#writingBytes;
  }

  put(number: number, chunk: Uint8Array): void {
    // A view would keep the whole log entry in memory.
    this.#dirty.set(number, copyOf(chunk));
    this.#dirtyBytes += chunk.length;
  }

  get(number: number): Uint8Array | undefined {
    return this.#dirty.get(number) ?? this.#writing.get(number) ?? this.#stored(number);
  }

  /** Bypasses the cache, because chunks are rarely reread. */
  #stored(number: number): Uint8Array | undefined {
    const view = this.#system.openView();
    try {
      return view.get(stagedKey(number))?.value.slice();
    } finally {
      view.close();
    }
  }

  clear(count: number): void {
    this.#dirty = new Map();
    this.#writing = new Map();
    this.#dirtyBytes = 0;
    this.#cleared = Math.max(this.#cleared, count);
  }

  beginWrite(): Iterable<EngineWrite> {
    const cleared = this.#cleared;
    const writing = this.#dirty;
    this.#writing = writing;
    this.#writingBytes = this.#dirtyBytes;
    this.#dirty = new Map();
    this.#dirtyBytes = 0;
    this.#cleared = 0;
    return (function* () {
      for (let number = 0; number < cleared; number += 1) yield { type: 'del', key: stagedKey(number) } as const;
      for (const [number, chunk] of writing) yield { type: 'put', key: stagedKey(number), value: chunk } as const;
    })();
  }

  endWrite(): void {
    this.#writing = new Map();
    this.#writingBytes = 0;
  }
}
