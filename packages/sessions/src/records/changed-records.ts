import { compareBytes, prefixEnd, textOf } from '../bytes.ts';
import { murmur3 } from '../hash.ts';
import type { ChangesView } from '../memory/changes.ts';
import { type Entries, marks } from '../memory/entries.ts';
import { PlaceTable } from '../memory/place-table.ts';
import { StoredRecord } from './stored-record.ts';

/** A session that the engine does not have as it is. */
export interface ChangedRecord {
  readonly shard: number;
  /** UTF-8. */
  readonly id: Uint8Array;
  readonly head: StoredRecord;
}

/** The first so many behind an id, by the bytes of their ids. */
interface Page {
  readonly after: Uint8Array | undefined;
  readonly limit: number;
}

/**
 * What changed since the last write of the engine, as of one moment, whatever is applied meanwhile. Together with a view
 * of the engine that was opened in the same turn it is the whole state.
 */
export class ChangedRecords {
  readonly #entries: Entries;
  readonly #changes: ChangesView;
  /** Of the shard that was asked for last. */
  #index: { readonly shard: number; readonly table: PlaceTable } | undefined;
  #wantedId: Uint8Array = new Uint8Array(0);

  constructor(entries: Entries, changes: ChangesView) {
    this.#entries = entries;
    this.#changes = changes;
  }

  /** Whether a session has changed, or is gone. */
  has(shard: number, id: Uint8Array): boolean {
    if (this.#index?.shard !== shard) {
      const entries = this.#entries;
      const table = new PlaceTable((place) => entries.compareKey(place, this.#wantedId) === 0);
      for (const places of this.#changes.lists[shard] ?? []) {
        for (const place of places) if (place !== 0) table.add(spread(entries.hashOf(place)), place);
      }
      this.#index = { shard, table };
    }
    this.#wantedId = id;
    return this.#index.table.find(spread(murmur3(id, id.length, 0))) !== 0;
  }

  /** Those of a shard that are there and pass: a page of them, or all in any order. */
  select(
    shard: number,
    prefix: Uint8Array,
    passes: (record: StoredRecord) => boolean,
    page: Page | undefined,
  ): readonly ChangedRecord[] {
    const entries = this.#entries;
    const { after, limit = Number.POSITIVE_INFINITY } = page ?? {};
    const end = prefixEnd(prefix);
    let found: ChangedRecord[] = [];
    /** What stands behind it is on no page any more: most of a large shard never becomes an object. */
    let last: Uint8Array | undefined;
    for (const places of this.#changes.lists[shard] ?? []) {
      for (const place of places) {
        if (place === 0 || entries.hasMark(place, marks.gone)) continue;
        if (end.length > 0 && (entries.compareKey(place, prefix) < 0 || entries.compareKey(place, end) >= 0)) continue;
        if (after !== undefined && entries.compareKey(place, after) <= 0) continue;
        if (last !== undefined && entries.compareKey(place, last) > 0) continue;
        const id = entries.keyOf(place);
        const hash = entries.hashOf(place);
        const head = new StoredRecord(textOf(id), hash, shard, place, entries.slabOf(place), entries.valueAt(place));
        if (passes(head)) found.push({ shard, id, head });
        if (found.length < 2 * limit) continue;
        found = firstOf(found, limit);
        last = found.at(-1)?.id;
      }
    }
    return page === undefined ? found : firstOf(found, limit);
  }

  /** Lets the memory of what changed since go. */
  close(): void {
    this.#entries.closeView(this.#changes.view);
  }
}

function firstOf(records: ChangedRecord[], count: number): ChangedRecord[] {
  return records.sort((left, right) => compareBytes(left.id, right.id)).slice(0, count);
}

/** Without the lowest bits, which are alike within a shard; and so within few segments of a table. */
function spread(hash: number): number {
  return hash >>> 10;
}
