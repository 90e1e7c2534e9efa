import type { Engine } from '@holdfast/storage';
import { textOf, viewOf } from '../bytes.ts';
import type { EntryTimes } from '../commands/entry-times.ts';
import { dueRange, expiryBucketMs, expiryKey, expiryKeyId } from '../engine/keys.ts';
import { hashId } from '../hash.ts';
import type { RecordStore } from '../records/record-store.ts';
import { readSlices } from './range-reader.ts';

export interface DueFinderPorts {
  readonly engine: Engine;
  /** Tells the earliest expiry that commands set. */
  readonly times: EntryTimes;
  readonly records: Pick<RecordStore, 'expiryOf' | 'changedExpiries' | 'writesDone'>;
  readonly yieldTurn: () => Promise<void>;
}

/** What a look at some sessions has shown. */
interface Found {
  readonly ids: Set<string>;
  /** The earliest expiry in the index that is not due. */
  nextExpiryMs: number;
  /** The same among those that changed. */
  nextChangedMs: number;
}

/**
 * Finds sessions that are due: by the expiry index in the engine, and among those that changed since it was written. It
 * remembers before which time none can be due, so that asking often costs nothing while there is nothing to find.
 */
export class DueFinder {
  readonly #ports: DueFinderPorts;
  /** Of all expiries that the last scan could see. */
  #floorMs = Number.NEGATIVE_INFINITY;
  /** The same for those that changed. They may be a million, and are not looked through before one can be due. */
  #changedFloorMs = Number.POSITIVE_INFINITY;
  #isScanning = false;
  /** How far the index was looked through; undefined: from its beginning. */
  #lookedThrough: Uint8Array | undefined;
  /** Up to this key the index holds nothing that is due, until the engine is written the next time. */
  #cleared: { readonly key: Uint8Array; readonly writesDone: number } | undefined;

  constructor(ports: DueFinderPorts) {
    this.#ports = ports;
  }

  /** No session expires before this; -Infinity until the first scan. */
  get #earliestMs(): number {
    return Math.min(this.#floorMs, this.#ports.times.earliestExpiryMs);
  }

  get #earliestChangedMs(): number {
    return Math.min(this.#changedFloorMs, this.#ports.times.earliestExpiryMs);
  }

  /** Up to `limit` ids of sessions that expire at or before `nowMs`. */
  async find(nowMs: number, limit: number): Promise<string[]> {
    if (nowMs < this.#earliestMs) return [];
    const found = {
      ids: new Set<string>(),
      nextExpiryMs: Number.POSITIVE_INFINITY,
      nextChangedMs: Number.POSITIVE_INFINITY,
    };
    const { writesDone } = this.#ports.records;
    const cleared = this.#cleared?.writesDone === writesDone ? this.#cleared : undefined;
    const start = cleared?.key;
    if (this.#isScanning) {
      await this.#look(found, nowMs, limit, start);
      return [...found.ids];
    }
    // One scan at a time may raise the floor; it must not lose what another one was still to see.
    this.#isScanning = true;
    this.#floorMs = this.#earliestMs;
    this.#changedFloorMs = this.#earliestChangedMs;
    // Expiries set from here on may come too late for the scan: they are kept beside what it finds.
    this.#ports.times.earliestExpiryMs = Number.POSITIVE_INFINITY;
    try {
      const from = this.#lookedThrough;
      this.#lookedThrough = await this.#look(found, nowMs, limit, from ?? start);
      // Of what was told before, some may still be there.
      if (found.ids.size === 0 && from !== undefined) {
        this.#lookedThrough = await this.#look(found, nowMs, limit, start);
      }
      if (found.ids.size === 0) {
        this.#changedFloorMs = found.nextChangedMs;
        this.#floorMs = Math.min(found.nextExpiryMs, found.nextChangedMs);
        // What the bucket of this moment holds may be due in the next.
        this.#cleared = { key: expiryKey(nowMs, ''), writesDone };
      }
      return [...found.ids];
    } finally {
      this.#isScanning = false;
    }
  }

  /**
   * Those that ended stay in the index until the engine is written, so a search goes on where the last one stopped.
   * @returns where this one stopped; undefined at the end
   */
  async #look(found: Found, nowMs: number, limit: number, from: Uint8Array | undefined) {
    if (nowMs < this.#earliestChangedMs) {
      found.nextChangedMs = Math.min(found.nextChangedMs, this.#earliestChangedMs);
      return this.#lookAtIndex(found, nowMs, limit, from);
    }
    for await (const slice of this.#ports.records.changedExpiries(this.#ports.yieldTurn)) {
      for (const { id, expiresAt } of slice) {
        if (expiresAt > nowMs) found.nextChangedMs = Math.min(found.nextChangedMs, expiresAt);
        else found.ids.add(id());
        if (found.ids.size >= limit) return from;
      }
    }
    return this.#lookAtIndex(found, nowMs, limit, from);
  }

  /** An index entry tells a time that is never too late; its session is looked up, since it may end later. */
  async #lookAtIndex(found: Found, nowMs: number, limit: number, from: Uint8Array | undefined) {
    const { engine, records, times, yieldTurn } = this.#ports;
    // Beyond the scanned buckets nothing is known but that it is later than them.
    found.nextExpiryMs = Math.min(found.nextExpiryMs, (Math.floor(nowMs / expiryBucketMs) + 1) * expiryBucketMs);
    const snapshot = engine.snapshot();
    try {
      for await (const pairs of readSlices(snapshot, { ...dueRange(nowMs), after: from }, yieldTurn)) {
        for (const { key, value } of pairs) {
          const indexedMs = viewOf(value).getFloat64(0);
          if (indexedMs > nowMs) {
            found.nextExpiryMs = Math.min(found.nextExpiryMs, indexedMs);
            continue;
          }
          const id = textOf(expiryKeyId(key));
          const expiresAt = records.expiryOf(id, hashId(id), indexedMs, nowMs);
          if (expiresAt === null) continue;
          if (expiresAt <= nowMs) found.ids.add(id);
          // It counts as changed now, so that the index is put right.
          else times.earliestExpiryMs = Math.min(times.earliestExpiryMs, expiresAt);
          if (found.ids.size >= limit) return key;
        }
      }
    } finally {
      await snapshot.release();
    }
    return undefined;
  }
}
