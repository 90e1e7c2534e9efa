/**
 * Frees the pages of collections in bounded steps, from a replicated queue of jobs. There are two kinds of job:
 * - For a deleted collection, the job's data is a copy of the collection's last root record.
 * - For a live collection with discarded pages, it is: f64 collection ID, u8 255, session ID.
 */

import { copyOf, viewOf } from '@holdfast/base';
import { textOf, utf8Copy } from '../bytes.ts';
import type { SessionRecord } from '../types.ts';
import { encodeHead, hasGarbage, headAt, mayHavePages } from './head.ts';
import type { HiddenRecords } from './hidden-records.ts';
import { openCollection } from './paged-collection.ts';
import { collectionIdOf, isPageId, jobId } from './record-ids.ts';

const LIVE_MARKER = 0xff;

export function namesLiveCollection(job: Uint8Array): boolean {
  return job[headAt.kind] === LIVE_MARKER;
}

export class Reclaimer {
  readonly #records: HiddenRecords;
  /**
   * The collections with pages that the current command has created, deleted or renamed, by collection ID. `balance` is
   * 1, -1 or 0 respectively. `head` is the latest root record.
   */
  readonly #moves = new Map<number, { readonly balance: number; readonly head: Uint8Array }>();

  constructor(records: HiddenRecords) {
    this.#records = records;
  }

  get hasJobs(): boolean {
    const { firstJob, nextJob } = this.#records.counters;
    return firstJob < nextJob;
  }

  /** Call for every change of a session, and call `settle` at the end of the command. */
  replaced(before: SessionRecord | undefined, after: SessionRecord | undefined): void {
    const old = before !== undefined && before.collectionBytes > 0 ? before : undefined;
    const current = after !== undefined && after.collectionBytes > 0 ? after : undefined;
    const isSame = old !== undefined && current !== undefined && collectionIdOf(old) === collectionIdOf(current);
    if (old !== undefined && !isSame) this.#move(old, -1);
    if (current === undefined) return;
    if (!isSame) this.#move(current, 1);
    const isQueued = isSame && hasGarbage(old.data);
    if (hasGarbage(current.data) && !isQueued) this.#enqueue(liveJobOf(current));
  }

  /** Queues deleted collections. This waits for the end of the command, because a rename first looks like a deletion. */
  settle(): void {
    if (this.#moves.size === 0) return;
    for (const { balance, head } of this.#moves.values()) if (balance < 0) this.#enqueue(head);
    this.#moves.clear();
  }

  /** Restores an internal record from a backup: a collection page is stored, and a cleanup job is queued. */
  adopt({ id, data }: SessionRecord): void {
    if (isPageId(id)) this.#records.write(id, data);
    else this.#enqueue(data);
  }

  /** Runs jobs until about `budget` pages were touched. An unfinished job is requeued last, so it delays no other. */
  step(budget: number): void {
    const records = this.#records;
    for (let left = budget; left > 0 && this.hasJobs; left--) {
      const id = jobId(records.counters.firstJob++);
      const stored = records.read(id);
      // The job is missing if a restore or recovery has dropped all sessions, and their jobs with them.
      if (stored === undefined) continue;
      const job = copyOf(stored);
      records.write(id, undefined);
      left -= namesLiveCollection(job) ? this.#reclaimLive(job, left) : this.#reclaimDeleted(job, left);
    }
  }

  #reclaimDeleted(job: Uint8Array, budget: number): number {
    const collection = openCollection(job, this.#records.read);
    const { pager } = collection;
    collection.discardAll();
    const cost = collection.reclaim(budget);
    pager.commit(this.#records.write);
    if (!pager.head.garbage.isEmpty) this.#enqueue(encodeHead(pager.head));
    return cost;
  }

  #reclaimLive(job: Uint8Array, budget: number): number {
    const record = this.#records.get(textOf(job, headAt.kind + 1));
    // If the collection was deleted or renamed since, that queued a newer job, so this one is obsolete.
    if (!record?.collectionBytes || collectionIdOf(record) !== viewOf(job).getFloat64(0)) return 0;
    const collection = openCollection(record.data, this.#records.read);
    const { pager } = collection;
    const cost = collection.reclaim(budget);
    this.#records.rewriteHead(record, encodeHead(pager.head));
    pager.commit(this.#records.write);
    if (!pager.head.garbage.isEmpty) this.#enqueue(job);
    return cost;
  }

  #move(record: SessionRecord, sign: 1 | -1): void {
    if (!mayHavePages(record.data)) return;
    const id = collectionIdOf(record);
    this.#moves.set(id, { balance: (this.#moves.get(id)?.balance ?? 0) + sign, head: copyOf(record.data) });
  }

  #enqueue(job: Uint8Array): void {
    this.#records.write(jobId(this.#records.counters.nextJob++), job);
  }
}

function liveJobOf(record: SessionRecord): Uint8Array {
  const id = utf8Copy(record.id);
  const job = new Uint8Array(headAt.kind + 1 + id.length);
  viewOf(job).setFloat64(0, collectionIdOf(record));
  job[headAt.kind] = LIVE_MARKER;
  job.set(id, headAt.kind + 1);
  return job;
}
