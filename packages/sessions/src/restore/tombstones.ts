import type { Engine, EngineWrite } from '@holdfast/storage';
import { viewOf } from '../bytes.ts';
import { tombstoneKey, tombstoneRange } from '../engine/keys.ts';
import { WriteBehind } from '../memory/write-behind.ts';
import { isLive } from '../records/session-record.ts';
import { readSlices } from '../scans/range-reader.ts';
import type { SessionRecord } from '../types.ts';

/** That a session was deleted. */
export interface Tombstone {
  /** 0: not deleted so far; the tombstone only records an expiry that was shortened since. */
  readonly revision: number;
  /** Until then a backup could bring it back; from then on it would have expired. Log time. */
  readonly untilMs: number;
}

/** How long the deletion of a session that never expires is remembered. */
export const tombstoneKeptMs = 7 * 86_400_000;
/** From this state machine version on, a tombstone lasts until the latest expiry that its session ever had. */
export const latestExpirySince = 3;
/** Expiries are rounded up to this, so that the jitter of a recomputed TTL rarely counts as shortening. */
const resolutionMs = 1_000;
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
    // Not cached: nearly every lookup is for an id that has none.
    this.#tombstones = new WriteBehind({ engine, keyOf: tombstoneKey, memoryBytes: 0 });
  }

  get dirtyBytes(): number {
    return this.#tombstones.dirtyBytes;
  }

  /** Between two entries of the log. */
  tidy(): void {
    this.#tombstones.tidy();
  }

  /** Records an expiry that is being shortened: a backup may hold the longer one. */
  changed(before: SessionRecord, after: SessionRecord, timeMs: number, version: number): void {
    if (version < latestExpirySince) return;
    const untilMs = restorableUntil(before, timeMs);
    if (untilMs <= restorableUntil(after, timeMs)) return;
    // INCR followed by EXPIRE is one creation. Otherwise every key of a rate limiter would be remembered for days.
    if (before.expiresAt === null && timeMs - before.createdAt < resolutionMs) return;
    const earlier = this.get(before, timeMs);
    if (untilMs > (earlier?.untilMs ?? 0)) this.#set(before, { revision: earlier?.revision ?? 0, untilMs });
  }

  /** Records a deletion, or an expiry that came earlier than a backup may say. */
  removed(record: SessionRecord, revision: number, timeMs: number, version: number): void {
    const isDeleted = isLive(record, timeMs);
    if (version < latestExpirySince) {
      if (isDeleted) this.#set(record, { revision, untilMs: record.expiresAt ?? timeMs + tombstoneKeptMs });
      return;
    }
    const earlier = this.get(record, timeMs);
    if (!isDeleted && earlier === undefined) return;
    this.#set(record, { revision, untilMs: Math.max(earlier?.untilMs ?? 0, restorableUntil(record, timeMs)) });
  }

  #set({ id, idHash }: SessionRecord, tombstone: Tombstone): void {
    this.#tombstones.set(id, idHash, encodeTombstone(tombstone));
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

function restorableUntil({ expiresAt }: SessionRecord, timeMs: number): number {
  return Math.ceil((expiresAt ?? timeMs + tombstoneKeptMs) / resolutionMs) * resolutionMs;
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
