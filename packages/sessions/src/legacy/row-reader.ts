/** Reads an engine in the row layout of version 0.1.0. Nothing may write to it meanwhile. */

import { viewOf } from '@holdfast/base';
import { encodeArray } from '@holdfast/protocol';
import type { Engine, EnginePair } from '@holdfast/storage';
import type { HashBytes } from '../hash.ts';
import { decodeState, encodeState } from '../machine-state.ts';
import { ShardCounters } from '../records/shard-counters.ts';
import { type Item, itemKinds, toChunks } from '../snapshots/snapshot-items.ts';
import { encodePreamble, preambles } from '../snapshots/snapshot-preamble.ts';
import { dataKeyOf, PREFIX_BYTES, type RowRange, rowRanges, stateKey } from './row-keys.ts';

const ROW_FORMAT = 1;
const SEPARATE_DATA_FLAG = 8;

export function hasRowLayout(engine: Engine): boolean {
  // A MessagePack array whose first element is the format. The header of a long array takes three bytes.
  const root = engine.get(stateKey);
  return root?.[root[0] === 0xdc ? 3 : 1] === ROW_FORMAT;
}

/** The retained events, which are not part of a snapshot. */
export async function readEventRows(engine: Engine): Promise<EnginePair[]> {
  const rows: EnginePair[] = [];
  for await (const row of readRows(engine, rowRanges.events)) rows.push(row);
  return rows;
}

/** The state as a snapshot stream. Installing it checks the rows against the stored counters and hashes. */
export function rowSnapshot(
  engine: Engine,
  hashBytes: HashBytes,
  onProgress: (sessions: number, total: number) => void,
): AsyncIterable<Uint8Array> {
  const state = decodeState(engine.get(stateKey) ?? new Uint8Array(0));
  const { restore } = state;
  // A restore was interrupted while it deleted the old sessions. Omitting them here completes the deletion.
  const isClearing = restore?.phase === 'clearing';
  if (isClearing) {
    restore.phase = 'moving';
    state.counters = new ShardCounters(state.counters.shards);
  }
  let hash = 0;
  const item = (kind: number, ...parts: Uint8Array[]): Item[] => {
    for (const part of parts) if (part.length > 0) hash = hashBytes(part, hash) >>> 0;
    return [{ kind, parts }];
  };

  async function* contents(): AsyncGenerator<Item[]> {
    for await (const { key, value } of readRows(engine, rowRanges.userIndexes)) {
      const user = key.subarray(PREFIX_BYTES);
      yield item(itemKinds.userIndex, Uint8Array.of(user.length >>> 8, user.length), user, value);
    }
    const total = state.counters.totalSessions();
    let sessions = 0;
    for await (const row of readRows(engine, rowRanges.sessions)) {
      yield item(itemKinds.session, ...sessionParts(engine, row));
      sessions += 1;
      onProgress(sessions, total);
    }
  }

  async function* items(): AsyncGenerator<Item[]> {
    yield item(itemKinds.preamble, encodePreamble(preambles.state, state.version));
    yield item(itemKinds.state, encodeState(state));
    for await (const { key, value } of readRows(engine, rowRanges.clients)) {
      yield item(itemKinds.client, key.subarray(PREFIX_BYTES), value);
    }
    const hasStoredChunks = restore !== null && restore.phase !== 'done';
    for await (const { key, value } of hasStoredChunks ? readRows(engine, rowRanges.staged) : []) {
      yield item(itemKinds.staged, key.subarray(PREFIX_BYTES), value);
    }
    for await (const { key, value } of readRows(engine, rowRanges.tombstones)) {
      yield item(itemKinds.tombstone, value, key.subarray(PREFIX_BYTES));
    }
    if (!isClearing) yield* contents();
    yield item(itemKinds.trailer, encodeArray([hash, ...state.counters.export()]));
  }
  return toChunks(items());
}

function sessionParts(engine: Engine, { key, value }: EnginePair): Uint8Array[] {
  const id = key.subarray(PREFIX_BYTES);
  const lengths = new Uint8Array(6);
  viewOf(lengths).setUint16(0, id.length);
  viewOf(lengths).setUint32(2, value.length);
  if (((value[1] ?? 0) & SEPARATE_DATA_FLAG) === 0) return [lengths, id, value];
  const data = engine.get(dataKeyOf(key));
  if (data === undefined) throw engine.reportDamage('the data of a session is missing');
  return [lengths, id, value, data];
}

async function* readRows(engine: Engine, range: RowRange): AsyncGenerator<EnginePair> {
  const view = engine.snapshot();
  try {
    let after: Uint8Array | undefined;
    do {
      const rows = await view.read({ ...range, after, limit: 1_000, sizeBytesMax: 4 * 1_048_576 });
      yield* rows;
      after = rows.at(-1)?.key;
    } while (after !== undefined);
  } finally {
    await view.release();
  }
}
