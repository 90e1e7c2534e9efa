/**
 * Checks Redis collections, stored as trees of pages, that come from outside the cluster. Unlike the checksum in
 * `CollectionAudit`, it follows every page reference, so it names the broken collections and finds pages that are
 * shared or misplaced.
 */
import { Threshold } from '@holdfast/base';
import { problemOf } from '@holdfast/protocol';
import { isHiddenId } from '../bytes.ts';
import { decodeHead, leafTypes } from '../collections/head.ts';
import { type Child, pageTypes } from '../collections/page.ts';
import { collectionIdOf, pageNumberOf } from '../collections/record-ids.ts';
import { hasValidMembers, summarizeMembers } from './member-check.ts';
import {
  COUNTER_MAX,
  type CollectionRecord,
  demand,
  type HeadSummary,
  isCounter,
  memberHash,
  type PageSummary,
  summarize,
} from './page-summary.ts';
import { hasValidRows, summarizeStreamPage } from './stream-check.ts';

/** Bounds memory, at about 300 bytes per page. Above this many pages, some collections are postponed to another pass. */
const pagesPerPass = new Threshold('sessions.checkedPagesPerPass', 200_000, [2, 16]);
const DEPTH_MAX = 64;

export interface BrokenCollection {
  readonly problem: string;
  /** The keys that hold the collection, as far as they are known. */
  readonly sessionIds: readonly string[];
}

/** The collections that one pass checks: those with `id % modulus === remainder`. */
interface Share {
  readonly modulus: number;
  readonly remainder: number;
}

interface Parts {
  head?: HeadSummary;
  readonly sessionIds: string[];
  readonly pages: Map<number, PageSummary>;
  problem?: string;
}

/** Call `add` for every record, in any order, then `endPass`. Repeat while that returns true. */
export class CollectionCheck {
  /** By collection ID. Complete after the last pass. */
  readonly broken = new Map<number, BrokenCollection>();
  readonly #collections = new Map<number, Parts>();
  /** A bitset of the collection IDs whose root record was seen. Valid collections without pages are tracked only here. */
  readonly #heads = new Map<number, number>();
  readonly #postponed: Share[] = [];
  #share: Share = { modulus: 1, remainder: 0 };
  #pages = 0;

  /** Adds a record to the check, without retaining its bytes. Records that belong to no collection are ignored. */
  add(record: CollectionRecord): void {
    const isHidden = isHiddenId(record.id);
    if (!isHidden && record.collectionBytes === 0) return;
    const id = idOf(record);
    if (!this.#isInShare(id)) return;
    try {
      demand(!Number.isNaN(id), 'its ID is invalid');
      const summary = summarizeWithContent(record);
      if (summary === undefined) return;
      if (!('kind' in summary)) this.#addPage(id, pageNumberOf(record.id), summary);
      else if (!this.#addHead(id, summary)) return;
    } catch (error) {
      this.#partsOf(id).problem ??= problemOf(error);
    }
    if (!isHidden) this.#partsOf(id).sessionIds.push(record.id);
    while (this.#collections.size > 1 && pagesPerPass.isExceededBy(this.#pages)) this.#postponeHalf();
  }

  /** @returns whether all records must be added again */
  endPass(): boolean {
    for (const [id, parts] of this.#collections) {
      const problem = parts.problem ?? problemIn(parts);
      if (problem !== undefined) this.broken.set(id, { problem, sessionIds: parts.sessionIds });
    }
    this.#collections.clear();
    this.#heads.clear();
    this.#pages = 0;
    const next = this.#postponed.pop();
    if (next !== undefined) this.#share = next;
    return next !== undefined;
  }

  /** Why the record's collection is broken, or undefined if it is not. Call it after the last pass. */
  problemOf(record: CollectionRecord): string | undefined {
    return isHiddenId(record.id) || record.collectionBytes > 0 ? this.broken.get(idOf(record))?.problem : undefined;
  }

  /** Adds a collection's root record. @returns whether it refers to any pages */
  #addHead(id: number, head: HeadSummary): boolean {
    const [word, bit] = [Math.floor(id / 32), 1 << (id % 32)];
    const bits = this.#heads.get(word) ?? 0;
    demand((bits & bit) === 0, 'it has two heads');
    this.#heads.set(word, bits | bit);
    if ([head.garbage, head.members, head.index].every(({ references }) => references.length === 0)) {
      new Walk(head, new Map()).run();
      return false;
    }
    this.#partsOf(id).head = head;
    this.#pages += 1;
    return true;
  }

  #addPage(id: number, number: number, page: PageSummary): void {
    const { pages } = this.#partsOf(id);
    demand(isCounter(number) && !pages.has(number), `page ${number} occurs twice or has an invalid number`);
    pages.set(number, page);
    this.#pages += 1;
  }

  #partsOf(id: number): Parts {
    const parts = this.#collections.get(id) ?? { sessionIds: [], pages: new Map() };
    this.#collections.set(id, parts);
    return parts;
  }

  #isInShare(id: number): boolean {
    return (Number.isNaN(id) ? COUNTER_MAX + 1 : id) % this.#share.modulus === this.#share.remainder;
  }

  #postponeHalf(): void {
    const { modulus, remainder } = this.#share;
    this.#share = { modulus: 2 * modulus, remainder };
    this.#postponed.push({ modulus: 2 * modulus, remainder: remainder + modulus });
    for (const [id, { head, pages }] of this.#collections) {
      if (this.#isInShare(id)) continue;
      this.#pages -= pages.size + (head === undefined ? 0 : 1);
      this.#collections.delete(id);
    }
  }
}

function summarizeWithContent(record: CollectionRecord): PageSummary | HeadSummary | undefined {
  const summary = summarize(record);
  if (summary === undefined) return undefined;
  if (!('kind' in summary)) return withContent(summary, record.data);
  if (record.collectionBytes === 0) return summary;
  demand(summary.kind !== 'stream' || summary.members.key === 0, 'the stream lacks its first row');
  return { ...summary, isLive: true, members: withContent(summary.members, decodeHead(record.data).members.data) };
}

function withContent(page: PageSummary, data: Uint8Array): PageSummary {
  return { ...page, content: summarizeMembers(data), stream: summarizeStreamPage(data) };
}

function idOf(record: CollectionRecord): number {
  try {
    const id = collectionIdOf(record);
    return isCounter(id) ? id : Number.NaN;
  } catch {
    return Number.NaN;
  }
}

function problemIn({ head, pages }: Parts): string | undefined {
  if (head === undefined) return 'its pages have no head';
  try {
    new Walk(head, pages).run();
    return undefined;
  } catch (error) {
    return problemOf(error);
  }
}

/** Checks one collection's trees. Visited pages are removed from the map, so a second reference to a page fails. */
class Walk {
  readonly #head: HeadSummary;
  readonly #pages: Map<number, PageSummary>;
  #tree = { leafType: 0, leafDepth: -1, lastKey: 0, bytes: 0, hash: 0 };

  constructor(head: HeadSummary, pages: Map<number, PageSummary>) {
    this.#head = head;
    this.#pages = pages;
  }

  run(): void {
    const { kind, members, index, garbage } = this.#head;
    const membersHash = this.#walkTree(members, leafTypes[kind]);
    const indexHash = this.#walkTree(index, pageTypes.hashed);
    const isIndexExact = kind === 'zset' && index.count === members.count;
    demand(!isIndexExact || membersHash === indexHash, 'its index does not match its members');
    for (const stack = [garbage]; stack.length > 0;) {
      const page = stack.pop() as PageSummary;
      for (const child of page.references) stack.push(this.#take(child, page));
    }
    demand(this.#pages.size === 0, `${this.#pages.size} of its pages are unreferenced`);
  }

  #walkTree(root: PageSummary, leafType: number): number {
    this.#tree = { leafType, leafDepth: -1, lastKey: Number.NEGATIVE_INFINITY, bytes: 0, hash: 0 };
    this.#visit(root, 0);
    demand(this.#tree.bytes === root.bytes, 'it has the wrong size');
    return this.#tree.hash;
  }

  #visit(page: PageSummary, depth: number): void {
    const isBranch = page.type === pageTypes.branch;
    demand(page.count > 0 || (depth === 0 && !isBranch), 'a page is empty');
    demand(depth < DEPTH_MAX, 'its tree is too deep');
    if (isBranch) for (const child of page.references) this.#visit(this.#take(child, page), depth + 1);
    else this.#visitLeaf(page, depth);
  }

  #visitLeaf(leaf: PageSummary, depth: number): void {
    const tree = this.#tree;
    if (tree.leafDepth < 0) tree.leafDepth = depth;
    demand(leaf.type === tree.leafType && depth === tree.leafDepth, 'a page is misplaced');
    demand(leaf.key >= tree.lastKey, 'its pages are out of order');
    tree.lastKey = leaf.lastKey;
    tree.hash = (tree.hash + leaf.hash) >>> 0;
    tree.bytes += leaf.bytes;
    for (const { page, key, score } of leaf.longNames) {
      const nameHash = this.#pages.get(page)?.hash ?? key;
      demand(leaf.type !== pageTypes.hashed || nameHash === key, 'a member does not match its hash');
      tree.hash = (tree.hash + memberHash(nameHash, score)) >>> 0;
    }
    const isValid = this.#hasValidContent(leaf);
    for (const child of leaf.references) this.#take(child, leaf);
    demand(isValid, `a name or value in the ${this.#head.kind} is malformed`);
  }

  #hasValidContent(leaf: PageSummary): boolean {
    const { kind, isLive } = this.#head;
    if (!isLive || leaf.count === 0) return true;
    if (kind === 'stream') return hasValidRows(leaf.stream, (page) => this.#pages.get(page)?.stream);
    return hasValidMembers(kind, leaf.content, (page) => this.#pages.get(page)?.content);
  }

  #take({ page: number, key, count, bytes }: Child, parent: PageSummary): PageSummary {
    const page = this.#pages.get(number);
    demand(page !== undefined, `page ${number} is missing`);
    this.#pages.delete(number);
    const isPlaced =
      number < this.#head.nextPage && (parent.type === pageTypes.branch || page.type === pageTypes.overflow);
    const isSame = Object.is(page.key, key) && page.count === count && page.bytes === bytes;
    demand(isPlaced && isSame, `page ${number} does not match the reference to it`);
    return page;
  }
}
