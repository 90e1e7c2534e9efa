/** The sessions that pass a filter: those in the engine and those that changed since, as one. */
import type { EngineSnapshot } from '@holdfast/storage';
import { textOf, utf8Copy } from '../bytes.ts';
import { indexKeyPlace, sessionKey, sessionKeyId, sessionKeyShard } from '../engine/keys.ts';
import { hashId } from '../hash.ts';
import type { ChangedRecords } from '../records/changed-records.ts';
import { decodeSession, type SessionHead } from '../records/record-codec.ts';
import type { StoredRecord } from '../records/stored-record.ts';
import { readSlices } from './range-reader.ts';
import { comparePlaces, inOrder, type Place } from './scan-order.ts';
import { rangeBehind, type Scan } from './scan-ranges.ts';

type PlacedHead = Place & { readonly head: SessionHead };

/** Without a head it tells only how far a scan has come: where all has changed, a page would else read to the end. */
type Scanned = Place & { readonly head: SessionHead | undefined };

/** The whole state of one moment. */
export interface StateView {
  readonly snapshot: EngineSnapshot;
  readonly changed: ChangedRecords;
  readonly shards: number;
  /** The engine has an order of its own within a shard. */
  readonly hidesKeys: boolean;
}

/** Which sessions are wanted. */
export interface Wanted {
  readonly passes: (head: SessionHead) => boolean;
  /** UTF-8 with which all ids begin that pass. */
  readonly prefix: Uint8Array;
  /** The order of a list: by shard, then by the bytes of the id, on every node alike. Undefined: any. */
  readonly order: { readonly after: Place | undefined; readonly limit: number } | undefined;
}

/** Sessions looked up at once. */
const lookupsAtOnce = 64;

/** Slice by slice. */
export async function* matching(
  view: StateView,
  scan: Scan,
  wanted: Wanted,
  yieldTurn: () => Promise<void>,
): AsyncGenerator<readonly SessionHead[]> {
  const { changed } = view;
  const after = wanted.order?.after;
  /** What changed stands between, or behind, what the engine tells. */
  let shard = after?.shard ?? scan.firstShard;
  let waiting = changedIn(changed, shard, wanted);
  let taken = 0;
  for await (const slice of stored(view, scan, wanted, yieldTurn)) {
    const merged: SessionHead[] = [];
    for (const item of slice) {
      while (shard < item.shard) {
        for (const { head } of waiting.slice(taken)) merged.push(head);
        shard += 1;
        waiting = changedIn(changed, shard, wanted);
        taken = 0;
        await yieldTurn();
      }
      for (let first = waiting[taken]; first !== undefined && comparePlaces(first, item) < 0; first = waiting[taken]) {
        merged.push(first.head);
        taken += 1;
      }
      if (item.head !== undefined) merged.push(item.head);
    }
    yield merged;
  }
  for (;;) {
    yield waiting.slice(taken).map(({ head }) => head);
    shard += 1;
    if (shard > scan.lastShard) return;
    waiting = changedIn(changed, shard, wanted);
    taken = 0;
    await yieldTurn();
  }
}

/** Sessions known by name, each as it was found in memory; null: the engine has it. */
export async function* named(
  { snapshot, shards }: StateView,
  sessions: ReadonlyMap<string, StoredRecord | null>,
  { passes, order }: Wanted,
): AsyncGenerator<readonly SessionHead[]> {
  const places = [...sessions]
    .map(([name, record]) => ({ name, record, shard: hashId(name) % shards, id: utf8Copy(name) }))
    .filter((place) => order?.after === undefined || comparePlaces(place, order.after) > 0)
    .sort(comparePlaces);
  for (let i = 0; i < places.length; i += lookupsAtOnce) {
    const found = places
      .slice(i, i + lookupsAtOnce)
      .map(({ name, record }) => record ?? lookUp(snapshot, shards, name));
    yield (await Promise.all(found)).filter((head) => head !== undefined && passes(head)) as SessionHead[];
  }
}

function changedIn(changed: ChangedRecords, shard: number, { passes, prefix, order }: Wanted): readonly PlacedHead[] {
  const after = order?.after?.shard === shard ? order.after.id : undefined;
  return changed.select(shard, prefix, passes, order && { after, limit: order.limit });
}

/** What the engine has and did not change since. */
async function* stored(
  { snapshot, changed, shards, hidesKeys }: StateView,
  scan: Scan,
  { passes, order }: Wanted,
  yieldTurn: () => Promise<void>,
): AsyncGenerator<readonly Scanned[]> {
  const slices = readSlices(
    snapshot,
    { ...rangeBehind(scan, order?.after, hidesKeys), nextWanted: scan.nextWanted },
    yieldTurn,
  );
  // Where the engine has an order of its own, all of a shard must be seen before the first of it is known.
  const sorting = hidesKeys ? order : undefined;
  if (!scan.isIndex) {
    let toldShard = -1;
    const heads = mapSlices(slices, ({ key, value }): Scanned | undefined => {
      const [shard, id] = [sessionKeyShard(key), sessionKeyId(key)];
      if (changed.has(shard, id)) {
        // Of a shard that is sorted only a page is kept, and one more.
        if (sorting !== undefined && shard === toldShard) return undefined;
        toldShard = shard;
        return { shard, id, head: undefined };
      }
      const { head } = decodeSession(textOf(id), shards, value);
      return passes(head) ? { shard, id, head } : undefined;
    });
    yield* inOrder(heads, sorting && { ...sorting, limit: sorting.limit + 1 });
    return;
  }
  const places = mapSlices(slices, ({ key }) => indexKeyPlace(key));
  const sorted = inOrder(places, sorting && { after: sorting.after, limit: Number.POSITIVE_INFINITY });
  for await (const slice of sorted) {
    for (let i = 0; i < slice.length; i += lookupsAtOnce) {
      const found = slice.slice(i, i + lookupsAtOnce).map(async (place) => {
        if (changed.has(place.shard, place.id)) return { ...place, head: undefined };
        const head = await lookUp(snapshot, shards, textOf(place.id));
        return head !== undefined && passes(head) ? { ...place, head } : undefined;
      });
      yield (await Promise.all(found)).filter((item) => item !== undefined);
    }
  }
}

async function lookUp(snapshot: EngineSnapshot, shards: number, id: string): Promise<SessionHead | undefined> {
  const value = await snapshot.get(sessionKey(hashId(id) % shards, id));
  return value === undefined ? undefined : decodeSession(id, shards, value).head;
}

/** Leaves out what becomes undefined. */
async function* mapSlices<In, Out>(
  slices: AsyncIterable<readonly In[]>,
  map: (item: In) => Out | undefined,
): AsyncGenerator<readonly Out[]> {
  for await (const slice of slices) yield slice.map(map).filter((item) => item !== undefined);
}
