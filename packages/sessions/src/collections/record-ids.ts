/** The IDs of the internal records of collections: B+tree pages, and the cleanup jobs that free them. */

import { copyOf, viewOf } from '@holdfast/base';
import { HIDDEN_ID_PREFIX } from '../bytes.ts';
import { type HashBytes, hashId } from '../hash.ts';
import { plain } from '../records/session-record.ts';
import type { SessionRecord } from '../types.ts';

const PAGE_PREFIX = `${HIDDEN_ID_PREFIX}p`;
const JOB_PREFIX = `${HIDDEN_ID_PREFIX}j`;
const RADIX = 36;

/** Part of the replicated state. Jobs form a queue, from `firstJob` up to but excluding `nextJob`. */
export interface CollectionCounters {
  nextId: number;
  firstJob: number;
  nextJob: number;
}

export function newCollectionCounters(): CollectionCounters {
  return { nextId: 0, firstJob: 0, nextJob: 0 };
}

export function pageId(collectionId: number, page: number): string {
  return `${PAGE_PREFIX}${collectionId.toString(RADIX)}.${page.toString(RADIX)}`;
}

export function jobId(job: number): string {
  return JOB_PREFIX + job.toString(RADIX);
}

export function isPageId(id: string): boolean {
  return id.startsWith(PAGE_PREFIX);
}

export function pageNumberOf(id: string): number {
  return Number.parseInt(id.slice(id.indexOf('.') + 1), RADIX);
}

/** The collection ID of a root record, page or cleanup job. A page has it in its ID, the others in their data. */
export function collectionIdOf({ id, data }: Pick<SessionRecord, 'id' | 'data'>): number {
  return isPageId(id) ? Number.parseInt(id.slice(PAGE_PREFIX.length), RADIX) : viewOf(data).getFloat64(0);
}

/** Copies a collection's root record, page or cleanup job, and adds `offset` to its collection ID. */
export function renumbered(record: SessionRecord, offset: number, shards: number, hashBytes: HashBytes): SessionRecord {
  const collectionId = collectionIdOf(record) + offset;
  if (isPageId(record.id)) {
    const id = pageId(collectionId, pageNumberOf(record.id));
    const idHash = hashId(id);
    return { ...plain(record), id, idHash, shard: idHash % shards };
  }
  const data = copyOf(record.data);
  viewOf(data).setFloat64(0, collectionId);
  return { ...plain(record), data, dataHash: hashBytes(data, 0) >>> 0 };
}
