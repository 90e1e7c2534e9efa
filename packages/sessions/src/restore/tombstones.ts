import type { Engine, EngineWrite } from '@holdfast/storage';
import { viewOf } from '../bytes.ts';
import { tombstoneKey, tombstoneRange } from '../engine/keys.ts';
import { WriteBehind } from '../memory/write-behind.ts';
import { readSlices } from '../scans/range-reader.ts';
import type { SessionRecord } from '../types.ts';

/** That a session was deleted. */
export interface Tombstone {
  readonly revision: number;
  /** Until then a backup could bring it back; from then on it would have expired. Log time. */
  readonly untilMs: number;
}

/** How long the deletion of a session that never expires is remembered. */
const keptMs = 7 * 86_400_000;
/** Tombstones looked at after a flush, besides twice as many as were written: so their number stays bounded. */
const lookedAtMin = 1_024;

/**
 * Which sessions were deleted, so that a restore does not bring them back. Changes reach the engine with everything
 * else of their applied index. What is too old is removed in the background: it counts for nothing anyway.
 */
export class Tombstones {
  readonly #engine: Engine;
  readonly #tombstones: WriteBehind;
  /** Keys of those in the engine that are too old. */
  #old: Uint8Array[] = [];
  /** Where looking for old ones goes on. */
  #lookAfter: Uint8Array | undefined;
  #written = 0;

  constructor(engine: Engine) {
    this.#engine = engine;
    // Only a restore asks for those that the engine has.
    this.#tombstones = new WriteBehind({ engine, keyOf: tombstoneKey, memoryBytes: 0 });
  }

  get dirtyBytes(): number {
    return this.#tombstones.dirtyBytes;
  }

  /** Between two entries of the log. */
  tidy(): void {
    this.#tombstones.tidy();
  }

  /** @param timeMs of the deletion */
  add({ id, idHash, expiresAt }: SessionRecord, revision: number, timeMs: number): void {
    this.#tombstones.set(id, idHash, encodeTombstone({ revision, untilMs: expiresAt ?? timeMs + keptMs }));
    this.#written += 1;
  }

  /** Of the last deletion of a session, unless it is too old. */
  get({ id, idHash }: SessionRecord, timeMs: number): Tombstone | undefined {
    const value = this.#tombstones.get(id, idHash);
    const found = value === undefined ? undefined : decodeTombstone(value);
    return found === undefined || found.untilMs <= timeMs ? undefined : found;
  }

  beginWrite(): Iterable<EngineWrite> {
    const old = this.#old;
    this.#old = [];
    const changes = this.#tombstones.beginWrite();
    return (function* (): Generator<EngineWrite> {
      // First: a session may have been deleted again since.
      for (const key of old) yield { type: 'del', key };
      yield* changes;
    })();
  }

  /** They are in the engine. Looks for some that are too old by now, to be removed with the next write. */
  async endWrite(timeMs: number, yieldTurn: () => Promise<void>): Promise<void> {
    const lookedAt = lookedAtMin + 2 * this.#written;
    this.#written = 0;
    await this.#tombstones.endWrite(yieldTurn);
    const view = this.#engine.snapshot();
    try {
      let left = lookedAt;
      for await (const pairs of readSlices(view, { ...tombstoneRange(), after: this.#lookAfter }, yieldTurn)) {
        for (const { key, value } of pairs) {
          if (decodeTombstone(value).untilMs <= timeMs) this.#old.push(key);
          this.#lookAfter = key;
        }
        left -= pairs.length;
        if (left <= 0) return;
      }
      this.#lookAfter = undefined;
    } finally {
      await view.release();
    }
  }
}

/** f64 revision, f64 until. */
function encodeTombstone({ revision, untilMs }: Tombstone): Uint8Array {
  const bytes = new Uint8Array(16);
  viewOf(bytes).setFloat64(0, revision);
  viewOf(bytes).setFloat64(8, untilMs);
  return bytes;
}

export function decodeTombstone(bytes: Uint8Array): Tombstone {
  return { revision: viewOf(bytes).getFloat64(0), untilMs: viewOf(bytes).getFloat64(8) };
}
