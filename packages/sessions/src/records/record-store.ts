/** Sessions in memory as bytes, with the engine behind them. */
import type { Engine, EngineWrite } from '@holdfast/storage';
import { textOf, utf8OfId } from '../bytes.ts';
import { readFailure } from '../engine/engine-damage.ts';
import { dataKey, expiryKey, sessionKey, sessionKeyOfBytes } from '../engine/keys.ts';
import type { HashBytes } from '../hash.ts';
import { Changes } from '../memory/changes.ts';
import { type Entries, marks } from '../memory/entries.ts';
import type { Place, Slab } from '../memory/heap.ts';
import { PlaceList } from '../memory/place-list.ts';
import type { SessionRecord } from '../types.ts';
import { ChangedRecords } from './changed-records.ts';
import { EngineKnowledge } from './engine-knowledge.ts';
import { pushDataWrites, pushIndexWrites } from './engine-writes.ts';
import type { KnownIds } from './known-ids.ts';
import { decodeSession, headAt, headBytesOf, isApart, joinSession, writeHead } from './record-codec.ts';
import { recordHeadAt, StoredRecord, writePreface } from './stored-record.ts';

export interface RecordStoreOptions {
  readonly engine: Engine;
  readonly shards: number;
  readonly hashBytes: HashBytes;
  /** Of sessions in memory. Those that the engine does not have yet stay beyond it. */
  readonly memoryBytes: number;
  readonly knownIds: KnownIds;
}

const prefetchedMin = 4;
/** Sessions that are best fetched together: more have left the processor's nearest cache before their turn. */
export const groupLength = 24;
/** More would push each other out of the cache. */
const prefetched = new Uint32Array(1_024);

/** When a session ends; its id is made only for who asks. */
export interface ChangedExpiry {
  readonly expiresAt: number;
  readonly id: () => string;
}

/**
 * What was applied is visible here at once and reaches the engine later, in one batch with everything else of the same
 * applied index. Until then, and for as long as there is memory, a session is read here.
 */
export class RecordStore {
  readonly #engine: Engine;
  readonly #shards: number;
  readonly #hashBytes: HashBytes;
  readonly #knownIds: KnownIds;
  readonly #memoryBytes: number;
  #changes: Changes;
  #entries: Entries;
  #writesDone = 0;
  #known: EngineKnowledge;
  /** By id: keys of the expiry index whose sessions are gone for long. */
  #unindexed = new Map<string, Uint8Array>();

  constructor({ engine, shards, hashBytes, memoryBytes, knownIds }: RecordStoreOptions) {
    this.#engine = engine;
    this.#shards = shards;
    this.#hashBytes = hashBytes;
    this.#knownIds = knownIds;
    this.#memoryBytes = memoryBytes;
    this.#changes = new Changes(memoryBytes, shards);
    this.#entries = this.#changes.entries;
    this.#known = new EngineKnowledge(this.#entries);
  }

  /** How often the engine was written since the start. */
  get writesDone(): number {
    return this.#writesDone;
  }

  /** Memory held by changes that the engine does not have yet. */
  get dirtyBytes(): number {
    return this.#changes.sizeBytes;
  }

  get memory(): { readonly usedBytes: number; readonly budgetBytes: number } {
    return { usedBytes: this.#entries.currentBytes, budgetBytes: this.#memoryBytes };
  }

  get hasChanges(): boolean {
    return this.#changes.count > 0;
  }

  /** Not within an entry of the log: nobody reads a session any more that was handed out before. */
  tidy(): void {
    this.#entries.tidy();
  }

  /** The session as applied, also past its expiry until it is removed. Good until the next `tidy`. */
  get(id: string, idHash: number): StoredRecord | undefined {
    const place = this.#find(id, idHash);
    if (place === 0) return this.#knownIds.isUnknown(idHash) ? undefined : this.#read(id, idHash);
    return this.#use(place, id, idHash);
  }

  /** As `get`, by an id that stands among other bytes. The record may not tell its id: no text is made of it. */
  getByBytes(
    { bytes, view }: Pick<Slab, 'bytes' | 'view'>,
    from: number,
    to: number,
    idHash: number,
  ): StoredRecord | undefined {
    const place = this.#entries.find(idHash, view, to - from, from);
    return place === 0 ? this.get(textOf(bytes, from, to), idHash) : this.#use(place, '', idHash);
  }

  #use(place: Place, id: string, idHash: number): StoredRecord | undefined {
    if (this.#entries.hasMark(place, marks.gone)) return undefined;
    this.#entries.mark(place, marks.used);
    return this.#recordAt(place, id, idHash);
  }

  /** Sessions with these hashes of ids will be looked up next. It changes nothing but how long that takes. */
  prefetch(idHashes: readonly number[]): void {
    if (idHashes.length < prefetchedMin) return;
    const hashes = prefetched.subarray(0, idHashes.length);
    for (let i = 0; i < hashes.length; i += 1) hashes[i] = idHashes[i] as number;
    this.#entries.prefetch(hashes);
  }

  /** As `get`, between two entries of the log. Where nothing is written, too, reads must not fill memory without end. */
  look(id: string, idHash: number): StoredRecord | undefined {
    if (this.#entries.hasNew) this.tidy();
    return this.get(id, idHash);
  }

  /** Puts a session in, or in the place of what has its id. @param before what `get` gave in this entry */
  put(record: SessionRecord, before?: SessionRecord): void {
    const { id, idHash, data } = record;
    const isFound = before instanceof StoredRecord && before.id === id && this.#entries.isCurrent(before.place);
    const old = isFound ? before.place : this.#find(id, idHash);
    const place = this.#make(record);
    if (old === 0) {
      this.#known.setNone(place);
      this.#entries.add(place);
      this.#changes.add(place);
      this.#knownIds.add(idHash);
    } else {
      const isGone = this.#entries.hasMark(old, marks.gone);
      this.#replace(old, place, !isGone && isApart(record) && this.#recordAt(old, id, idHash).isData(data));
    }
  }

  /** @param id of a session that `get` gave */
  remove({ id, idHash }: SessionRecord): void {
    const old = this.#find(id, idHash);
    const { bytes, length } = utf8OfId(id);
    const gone = this.#entries.make(idHash, bytes, length, recordHeadAt);
    this.#entries.mark(gone, marks.gone);
    this.#replace(old, gone, false);
    this.#dropUnknown(gone);
  }

  /** Notes a counted read. They are too many to make a session anew for each. */
  countAccess(record: StoredRecord, lastAccessedAt: number, accessCount: number): void {
    const place = this.#owned(record);
    const { view } = this.#entries.slabOf(place);
    const head = this.#entries.valueAt(place) + recordHeadAt;
    view.setFloat64(head + headAt.lastAccessedAt, lastAccessedAt);
    view.setFloat64(head + headAt.accessCount, accessCount);
  }

  /**
   * When a session ends of which the expiry index tells that its time has come; null: it does not, or is not there. What
   * the index tells wrongly is put right with the next write.
   */
  expiryOf(id: string, idHash: number, indexedMs: number, nowMs: number): number | null {
    const place = this.#find(id, idHash);
    if (place !== 0 && this.#entries.hasMark(place, marks.gone)) return null;
    const record = this.look(id, idHash);
    if (record === undefined) {
      this.#unindexed.set(id, expiryKey(indexedMs, id));
      return null;
    }
    const { expiresAt } = record;
    if (expiresAt === null || expiresAt > nowMs) this.#known.setIndexedTooEarly(this.#owned(record), indexedMs);
    return expiresAt;
  }

  /** The place of a session that may be changed where it is: no view sees it, and the engine does not have it yet. */
  #owned({ place, idHash }: StoredRecord): Place {
    const entries = this.#entries;
    const isSeen = entries.isSeen(place);
    if (!isSeen && this.#changes.isFresh(place)) return place;
    if (!isSeen && !entries.hasMark(place, marks.changed)) {
      // It becomes its own successor, of which the engine has all but what changes next.
      this.#known.inherit(place, place, true, true);
      this.#changes.add(place);
      return place;
    }
    const owned = entries.make(idHash, entries.keyOf(place), entries.keyBytesOf(place), entries.valueBytesOf(place));
    entries.slabOf(owned).bytes.set(entries.valueOf(place), entries.valueAt(owned));
    this.#replace(place, owned, true);
    return owned;
  }

  /** Forgets all sessions; the engine holds none any more. Who reads what was there before goes on. */
  reset(): void {
    if (this.#changes.isWriting) throw new Error('changes are being written');
    this.#changes = new Changes(this.#memoryBytes, this.#shards);
    this.#entries = this.#changes.entries;
    this.#known = new EngineKnowledge(this.#entries);
    this.#unindexed.clear();
  }

  /** When the sessions end that the engine does not have as they are, in slices. */
  async *changedExpiries(yieldTurn: () => Promise<void>): AsyncGenerator<readonly ChangedExpiry[]> {
    const entries = this.#entries;
    for await (const places of this.#changes.slices(yieldTurn)) {
      const slice: ChangedExpiry[] = [];
      for (const place of places) {
        if (entries.hasMark(place, marks.gone)) continue;
        const { expiresAt } = recordIn(entries, place, '', 0, 0);
        if (expiresAt !== null) slice.push({ expiresAt, id: () => textOf(entries.keyOf(place)) });
      }
      yield slice;
    }
  }

  /** Hashes of ids that the engine may not have yet, in slices. */
  changedHashes(yieldTurn: () => Promise<void>): AsyncGenerator<readonly number[]> {
    return this.#changes.hashes(yieldTurn);
  }

  /** The changes up to now, frozen until they are closed. */
  openChanges(): ChangedRecords {
    return new ChangedRecords(this.#entries, this.#changes.open());
  }

  /** Keeps sessions that were looked up as they are, until it is closed. It tells of no change, and costs nothing. */
  openView(): ChangedRecords {
    return new ChangedRecords(this.#entries, { lists: [], view: this.#entries.openView() });
  }

  /** A session, as long as it need not be read from the engine. Null: it must. */
  getFromMemory(id: string, idHash: number): StoredRecord | undefined | null {
    const place = this.#find(id, idHash);
    if (place === 0) return this.#knownIds.isUnknown(idHash) ? undefined : null;
    return this.#entries.hasMark(place, marks.gone) ? undefined : this.#recordAt(place, id, idHash);
  }

  /** Sets the changes up to now apart, to be written. One such set at a time. */
  beginWrite(): Iterable<EngineWrite> {
    const unindexed = this.#unindexed;
    this.#unindexed = new Map();
    return this.#changes.begin((runs) => this.#writes(runs, unindexed.values()));
  }

  /**
   * Made as they are drawn: all at once would take their memory again. Sessions, large data and indexes come one after the
   * other, as the engine orders them: it then merges each of its files with few others.
   */
  *#writes(runs: Iterable<Uint32Array>, unindexed: Iterable<Uint8Array>): Generator<EngineWrite> {
    const entries = this.#entries;
    const [withData, withIndexes] = [new PlaceList(), new PlaceList()];
    for (const run of runs) {
      for (const place of run) {
        const key = sessionKeyOfBytes(entries.hashOf(place) % this.#shards, entries.keyOf(place));
        const record = entries.hasMark(place, marks.gone) ? undefined : this.#recordAt(place, '', 0);
        if (!this.#known.hasDataOf(place, record)) withData.push(place);
        if (!this.#known.hasIndexesOf(place, record)) withIndexes.push(place);
        yield record === undefined ? { type: 'del', key } : { type: 'put', key, value: record.value };
      }
    }
    yield* this.#furtherWrites(withData, pushDataWrites);
    // Before the other keys of the index: such a session may have come again since, with the same key.
    for (const key of unindexed) yield { type: 'del', key };
    yield* this.#furtherWrites(withIndexes, pushIndexWrites);
  }

  *#furtherWrites(places: PlaceList, push: typeof pushDataWrites): Generator<EngineWrite> {
    for (let i = 0; i < places.length; i += 1) {
      const place = places.at(i);
      const record = this.#namedRecordAt(place);
      const writes: EngineWrite[] = [];
      push(writes, record, this.#entries.hasMark(place, marks.gone) ? undefined : record, this.#known.read(place));
      yield* writes;
    }
  }

  /** The changes set apart are in the engine. */
  endWrite(yieldTurn: () => Promise<void>): Promise<void> {
    this.#writesDone += 1;
    return this.#changes.end(yieldTurn, (place) => this.#known.setWritten(place));
  }

  #replace(old: Place, by: Place, hasSameData: boolean): void {
    this.#known.inherit(by, old, !this.#changes.isFresh(old), hasSameData);
    this.#changes.replace(old, by);
  }

  /** What is gone, and the engine never had, leaves nothing to be done. */
  #dropUnknown(place: Place): void {
    if (!this.#entries.hasMark(place, marks.gone) || this.#known.isStored(place)) return;
    this.#entries.remove(place);
    this.#changes.drop(place);
  }

  #find(id: string, idHash: number): Place {
    const { view, length } = utf8OfId(id);
    return this.#entries.find(idHash, view, length);
  }

  /** An entry for a session, in no table yet. */
  #make(record: SessionRecord): Place {
    const headBytes = headBytesOf(record);
    const { bytes, length } = utf8OfId(record.id);
    const place = this.#entries.make(record.idHash, bytes, length, recordHeadAt + headBytes + record.sizeBytes);
    const slab = this.#entries.slabOf(place);
    const start = this.#entries.valueAt(place);
    writePreface(slab, start, record, headBytes);
    writeHead(record, slab, start + recordHeadAt);
    slab.bytes.set(record.data, start + recordHeadAt + headBytes);
    return place;
  }

  #recordAt(place: Place, id: string, idHash: number): StoredRecord {
    return recordIn(this.#entries, place, id, idHash, idHash % this.#shards);
  }

  #namedRecordAt(place: Place): StoredRecord {
    return this.#recordAt(place, textOf(this.#entries.keyOf(place)), this.#entries.hashOf(place));
  }

  #read(id: string, idHash: number): StoredRecord | undefined {
    const shard = idHash % this.#shards;
    const value = this.#engine.get(sessionKey(shard, id));
    if (value === undefined) return undefined;
    try {
      const { head, data } = decodeSession(id, this.#shards, value);
      const place = this.#make(joinSession(head, data ?? this.#engine.get(dataKey(shard, id)), this.#hashBytes));
      this.#known.setRead(place, head.expiresAt);
      this.#entries.add(place);
      return this.#recordAt(place, id, idHash);
    } catch (error) {
      throw readFailure(this.#engine, error);
    }
  }
}

function recordIn(entries: Entries, place: Place, id: string, idHash: number, shard: number): StoredRecord {
  return new StoredRecord(id, idHash, shard, place, entries.slabOf(place), entries.valueAt(place));
}
