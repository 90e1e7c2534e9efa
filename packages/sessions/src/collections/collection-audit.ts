import { problemOf } from '@holdfast/protocol';
import { finish, mix } from '@holdfast/tables';
import { isHiddenId } from '../bytes.ts';
import { foldNumber } from '../hash.ts';
import type { SessionRecord } from '../types.ts';
import { type Child, FIRST_ENTRY, overflowChild, Page, pageTypes } from './page.ts';
import { openCollection } from './paged-collection.ts';
import { namesLiveCollection } from './reclaimer.ts';
import { collectionIdOf, isPageId, pageNumberOf } from './record-ids.ts';

const float = new DataView(new ArrayBuffer(8));

/**
 * Checks that every B+tree page is referenced exactly once, with the right first key, count and size. Each reference
 * and each page is hashed, and the two sums of hashes must be equal. Records can therefore come in any order, and the
 * audit uses constant memory.
 */
export class CollectionAudit {
  /** The first decoding error, if any. Errors are expected, because records may come from an unverified backup. */
  malformed: string | undefined;
  /** The number of references minus the number of pages. */
  #balance = 0;
  #sum = 0;
  #problem: string | undefined;

  /** Ignores records that are not part of a collection. */
  add(record: Pick<SessionRecord, 'id' | 'data' | 'collectionBytes'>): void {
    const { id, collectionBytes } = record;
    if (collectionBytes === 0 && !isHiddenId(id)) return;
    const { data } = record;
    try {
      if (isPageId(id)) this.#addPage(collectionIdOf(record), pageNumberOf(id), data);
      else if (!namesLiveCollection(data)) this.#addHead(data, collectionBytes);
    } catch (error) {
      this.malformed ??= problemOf(error);
    }
  }

  /** If a consistent state is audited in several parts, their checksums add up to 0 modulo 2^32. */
  get checksum(): number {
    return this.#sum >>> 0;
  }

  /** Describes the inconsistency, if any. Call it after the last record. */
  problem(): string | undefined {
    if (this.malformed !== undefined) return `a collection is malformed: ${this.malformed}`;
    if (this.#balance > 0) return `pages of collections are missing (${this.#balance})`;
    if (this.#balance < 0) return `pages belong to no collection (${-this.#balance})`;
    return this.#sum === 0 ? this.#problem : 'pages of collections do not match the references to them';
  }

  #addHead(data: Uint8Array, collectionBytes: number): void {
    const { kind, size, sizeBytes, pager } = openCollection(data, () => undefined);
    const { id, garbage, members, index } = pager.head;
    for (const root of [garbage, members, index]) this.#addEntries(id, root);
    if (collectionBytes > 0 && collectionBytes !== sizeBytes) this.#problem = `collection ${id} has the wrong size`;
    const stale = kind === 'zset' ? index.summary(0).count - size : 0;
    if (stale < 0 || (stale > 0 && garbage.isEmpty)) this.#problem = `the index of collection ${id} is wrong`;
  }

  #addPage(id: number, number: number, data: Uint8Array): void {
    const page = data[0] === pageTypes.overflow ? undefined : new Page(data);
    this.#count(id, page?.summary(number) ?? overflowChild(number, data.length - 1), -1);
    if (page !== undefined) this.#addEntries(id, page);
  }

  #addEntries(id: number, page: Page): void {
    for (const child of page.references()) this.#count(id, child, 1);
    // Check the order of leaves only: branch pages also serve as unsorted lists of subtrees waiting to be freed.
    if (page.isBranch) return;
    for (let at = FIRST_ENTRY, last = Number.NEGATIVE_INFINITY; at < page.end; at = page.next(at)) {
      if (page.keyAt(at) < last) this.#problem = `a page of collection ${id} is out of order`;
      last = page.keyAt(at);
    }
  }

  #count(id: number, { key, page, count, bytes }: Child, sign: 1 | -1): void {
    float.setFloat64(0, key);
    const words = [foldNumber(id), foldNumber(page), float.getInt32(0), float.getInt32(4), count, bytes];
    this.#sum = (this.#sum + sign * finish(words.reduce(mix, 0))) | 0;
    this.#balance += sign;
  }
}
