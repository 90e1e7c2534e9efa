/** Reads what is left of the last checkpoint in an engine, without writing to it. */

import { ByteBuffer } from '@holdfast/base';
import type { Engine } from '@holdfast/storage';
import { KEY_PREFIX_BYTES, overflowBytesOf, type Row, RunCursor, type RunSet, readRoot } from '@holdfast/tables';
import { HIDDEN_ID_BYTE, textOf, utf8Copy } from '../bytes.ts';
import { nameOf } from '../clients/client-record.ts';
import { clientRange } from '../engine/keys.ts';
import { TableStore } from '../engine/table-store.ts';
import { type HashBytes, hashId } from '../hash.ts';
import { decodeState, type MachineState } from '../machine-state.ts';
import { isAccessOf } from '../records/access-table.ts';
import { TOMBSTONE_BYTES } from '../restore/tombstones.ts';
import { writeFixedItem, writeRowItem, writeSessionItem, writeUserIndexItem } from '../snapshots/row-items.ts';
import { type ItemBytes, itemKinds } from '../snapshots/snapshot-items.ts';
import { sessionEnd, userIndexEnd } from './directory-rebuild.ts';
import { loadReadableSegment, SetDamage } from './readable-segments.ts';
import { unlessDamaged } from './unless-damaged.ts';

/**
 * Reads every block of the checkpoint. Undefined if its root is unreadable.
 * @throws {RequestError} UPGRADE_REQUIRED, VALIDATION
 */
export function readCheckpoint(engine: Engine, hashBytes: HashBytes): Checkpoint | undefined {
  const root = unlessDamaged(() => readRoot(engine));
  if (root === undefined) return undefined;
  const state = decodeState(root.state.bytes);
  const store = new TableStore(engine, state.counters.shards, { hashBytes });
  const { layout } = root;
  layout.integer('next block');
  layout.list('obsolete ranges');
  const sets = layout.list('run sets');
  const damages = new Map<RunSet, SetDamage>();
  const { sessions, userIndexes } = store.tables;
  const valueEnds = new Map([
    [sessions.stored, sessionEnd],
    [userIndexes.stored, userIndexEnd],
  ]);
  for (const set of Object.values(store.tables).flatMap(({ stored, overflow }) => [stored, overflow])) {
    const source = {
      set,
      damage: new SetDamage(),
      holdsSessions: set === sessions.stored,
      valueEnd: valueEnds.get(set),
    };
    damages.set(set, source.damage);
    // Older versions have fewer tables.
    if (sets.left === 0) continue;
    for (const runs = sets.list('runs'); runs.left > 0;) {
      for (const run = runs.list('run'); run.left > 0;) loadReadableSegment(source, run.list('segment'));
    }
  }
  return new Checkpoint(state, store, damages);
}

export class Checkpoint {
  readonly state: MachineState;
  readonly #store: TableStore;
  readonly #damages: ReadonlyMap<RunSet, SetDamage>;

  constructor(state: MachineState, store: TableStore, damages: ReadonlyMap<RunSet, SetDamage>) {
    this.state = state;
    this.#store = store;
    this.#damages = damages;
  }

  /** All blocks are readable. Their records may still contradict each other. */
  get isIntact(): boolean {
    return [...this.#damages.values()].every(({ isFound }) => !isFound);
  }

  damageOf(table: keyof TableStore['tables']): SetDamage {
    return this.#damages.get(this.#store.tables[table].stored) as SetDamage;
  }

  /** Yields the IDs of lost sessions, as far as keys that are still readable reveal them. */
  *lostIds(): Generator<string> {
    const { hashes, doubtfulIds } = this.damageOf('sessions');
    const { stored, overflow } = this.#store.tables.sessions;
    const isLost = (hash: number, key: Uint8Array) => !unlessDamaged(() => stored.find(hash, key, 0, key.length));
    for (const { hash, key } of hashes.size > 0 ? this.#rowsOf(overflow) : []) {
      if (hashes.has(hash) && key[0] !== HIDDEN_ID_BYTE && isLost(hash, key)) yield textOf(key);
    }
    for (const id of doubtfulIds) if (isLost(hashId(id), utf8Copy(id))) yield id;
  }

  /**
   * The clients with a readable deduplication record, except those in `spilledClients`. Undefined if neither table is
   * damaged.
   */
  survivingClients(): Set<string> | undefined {
    if (!this.damageOf('system').isFound && !this.damageOf('spilledClients').isFound) return undefined;
    const names = new Set<string>();
    for (const row of this.#clientRows()) names.add(nameOf(row.key.subarray(KEY_PREFIX_BYTES)));
    return names;
  }

  /**
   * Yields the readable rows as snapshot items, except for events and an unfinished restore's uploads. A session whose
   * data is lost is yielded without it, so the caller will fail to decode it.
   */
  *items(): Generator<ItemBytes> {
    const { tombstones, misses, spilledClients, userIndexes, sessions, accesses } = this.#store.tables;
    const buffer = new ByteBuffer();
    const item = (kind: number, write: typeof writeSessionItem, row: Row, overflow?: Uint8Array): ItemBytes => {
      buffer.length = 0;
      write(buffer, row, overflow);
      return { kind, payload: buffer.contents.slice() };
    };
    for (const row of this.#clientRows()) {
      yield { kind: itemKinds.client, payload: row.bytes.subarray(row.keyAt + KEY_PREFIX_BYTES, row.end) };
    }
    for (const row of this.#rowsOf(spilledClients.stored)) {
      yield { kind: itemKinds.spilledClient, payload: row.bytes.subarray(row.keyAt, row.end) };
    }
    for (const row of this.#rowsOf(tombstones.stored)) {
      const kind = row.end - row.valueAt > TOMBSTONE_BYTES ? itemKinds.timedTombstone : itemKinds.tombstone;
      yield item(kind, writeFixedItem, row);
    }
    for (const row of this.#rowsOf(misses.stored)) yield item(itemKinds.missedDeletions, writeRowItem, row);
    for (const row of this.#rowsOf(userIndexes.stored)) yield item(itemKinds.userIndex, writeUserIndexItem, row);
    for (const row of this.#rowsOf(sessions.stored)) {
      const findIn = (set: RunSet) => unlessDamaged(() => set.find(row.hash, row.bytes, row.keyAt, row.valueAt));
      const access = findIn(accesses.stored);
      if (access !== undefined && isAccessOf(access, row)) yield item(itemKinds.access, writeFixedItem, access);
      const overflow = overflowBytesOf(sessions.format, row) > 0 ? findIn(sessions.overflow) : undefined;
      yield item(itemKinds.session, writeSessionItem, row, overflow?.value);
    }
  }

  *#clientRows(): Generator<Row> {
    for (const row of this.#rowsOf(this.#store.tables.system.stored)) {
      if (row.compareKey(clientRange.from) >= 0 && row.compareKey(clientRange.to) < 0) yield row;
    }
  }

  *#rowsOf({ runs }: RunSet): Generator<Row> {
    for (const { view } of runs) {
      const cursor = new RunCursor(view, this.#store.pacer);
      for (let row = cursor.next(); row !== undefined; row = cursor.next()) yield row;
    }
  }
}
