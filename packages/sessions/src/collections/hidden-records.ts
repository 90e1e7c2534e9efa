import type { WorkMeter } from '../commands/work-meter.ts';
import { type HashBytes, hashId } from '../hash.ts';
import type { MachineState } from '../machine-state.ts';
import type { RecordStore } from '../records/record-store.ts';
import { plain } from '../records/session-record.ts';
import type { SessionRecord } from '../types.ts';
import type { ReadPage, WritePage } from './pager.ts';

type Counters = Pick<MachineState, 'counters' | 'collections'>;

/** Stores the B+tree pages of collections: in the applied state, or among the leader's uncommitted changes. */
export interface PageStore {
  readonly read: ReadPage;
  readonly write: WritePage;
  /** Holds the ID of the next collection. */
  readonly counters: { nextId: number };
}

/**
 * Stores collections' pages and the jobs that free them, while an entry or restore is applied. Changes affect the state
 * hashes that replicas compare, but cause no watch event, tombstone or new revision.
 */
export class HiddenRecords implements PageStore {
  readonly #state: Counters;
  readonly #records: RecordStore;
  readonly #hashBytes: HashBytes;
  readonly #work: WorkMeter | undefined;

  constructor(state: Counters, records: RecordStore, hashBytes: HashBytes, work?: WorkMeter) {
    this.#work = work;
    this.#state = state;
    this.#records = records;
    this.#hashBytes = hashBytes;
  }

  get counters(): MachineState['collections'] {
    return this.#state.collections;
  }

  get(id: string): SessionRecord | undefined {
    const record = this.#records.get(id, hashId(id));
    this.#work?.charge(record?.sizeBytes ?? 0);
    return record;
  }

  readonly read: ReadPage = (id) => this.get(id)?.data;

  readonly write: WritePage = (id, data) => {
    const idHash = hashId(id);
    const before = this.#records.get(id, idHash);
    if (data === undefined) {
      if (before === undefined) throw new Error('a page was freed twice');
      this.#state.counters.remove(before);
      this.#records.remove(before);
      return;
    }
    this.#put(before, {
      id,
      shard: idHash % this.#state.counters.shards,
      data,
      sizeBytes: data.length,
      collectionBytes: 0,
      createdAt: 0,
      lastAccessedAt: 0,
      expiresAt: null,
      ttlMs: null,
      lifetimeMs: null,
      accessCount: 0,
      createdRevision: 0,
      revision: 0,
      user: null,
      tags: [],
      fieldsRevision: 0,
      fields: [],
      idHash,
      dataHash: this.#hashBytes(data, 0) >>> 0,
      labelsHash: 0,
      fieldsHash: 0,
    });
  };

  /** Rewrites the head (root record) of a collection whose members have not changed. */
  rewriteHead(before: SessionRecord, data: Uint8Array): void {
    this.#put(before, { ...plain(before), data, sizeBytes: data.length, dataHash: this.#hashBytes(data, 0) >>> 0 });
  }

  #put(before: SessionRecord | undefined, after: SessionRecord): void {
    const { counters } = this.#state;
    this.#work?.charge(after.sizeBytes);
    if (before !== undefined) counters.remove(before);
    counters.add(after);
    this.#records.put(after, before);
  }
}
