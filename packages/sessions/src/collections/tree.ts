/**
 * A counted B+tree: entries are found by key or rank, and changed by rank. Pages are part of the replicated state, so a
 * change to the rules for splitting and merging needs a new state machine version.
 */

import { compareBytes } from '@holdfast/base';
import { collectionPageBytes } from '@holdfast/protocol';
import { CHILD_BYTES, type Child, type Entry, FIRST_ENTRY, Page, pageTypes, parts } from './page.ts';
import type { Pager } from './pager.ts';

/** The result of `Tree.bound`. Its leaf and offset are those of the last entry counted, if there is one. */
export interface Bound {
  readonly leaf: Page;
  readonly at: number;
  readonly count: number;
  readonly isEqual: boolean;
}

/** Scratch space for searching a leaf. */
const candidates = new Uint16Array(collectionPageBytes.max / 4);

type Visit = (leaf: Page, at: number) => void;

interface Insertion {
  readonly entry: Entry<Uint8Array | Child>;
  readonly bytes: number;
  /** If a page splits, the share of its bytes that stays in the left page. */
  readonly leftShare: number;
}

export class Tree {
  count: number;
  /** The total size of all names and values. */
  bytes: number;
  readonly #pager: Pager;
  readonly #root: 'members' | 'index';
  readonly #leafType: number;

  constructor(pager: Pager, root: 'members' | 'index', leafType: number) {
    this.#pager = pager;
    this.#root = root;
    this.#leafType = leafType;
    const { count, bytes } = pager.head[root].summary(0);
    this.count = count;
    this.bytes = bytes;
  }

  /** Counts the entries that sort before (`key`, `name`). An undefined `key` or `name` is ignored in comparisons. */
  bound(key: number | undefined, name: Uint8Array | undefined, orEqual: boolean): Bound {
    const limit = orEqual ? 1 : 0;
    let page = this.#pager.head[this.#root];
    let count = 0;
    while (page.isBranch) {
      let low = 0;
      for (let high = (page.end - FIRST_ENTRY) / CHILD_BYTES; high - low > 1;) {
        const middle = (low + high) >>> 1;
        if (this.#compare(page, FIRST_ENTRY + middle * CHILD_BYTES, key, name) < limit) low = middle;
        else high = middle;
      }
      const chosen = FIRST_ENTRY + low * CHILD_BYTES;
      count += page.countBefore(chosen);
      page = this.#pager.get(page.pageAt(chosen));
    }
    let low = 0;
    let isEqual = false;
    for (let high = page.offsetsUpTo(key ?? Number.POSITIVE_INFINITY, candidates); low < high;) {
      const middle = (low + high) >>> 1;
      const order = this.#compare(page, candidates[middle] as number, key, name);
      if (order >= limit) high = middle;
      else {
        low = middle + 1;
        isEqual = order === 0;
      }
    }
    return { leaf: page, at: low === 0 ? 0 : (candidates[low - 1] as number), count: count + low, isEqual };
  }

  /** Yields, by leaf, the offsets of the entries with ranks from `from` up to but excluding `to`, clamped to the tree's size. */
  *range(from: number, to: number, isReverse = false): Generator<{ leaf: Page; offsets: number[] }> {
    let [low, high] = [Math.max(0, from), Math.min(to, this.count)];
    while (low < high) {
      const { leaf, firstRank } = this.#leafOf(isReverse ? high - 1 : low);
      const offsets: number[] = [];
      for (let at = FIRST_ENTRY, rank = firstRank; at < leaf.end && rank < high; at = leaf.next(at), rank++) {
        if (rank >= low) offsets.push(at);
      }
      if (offsets.length === 0) throw new Error('a leaf has fewer entries than its parent counts');
      if (isReverse) high -= offsets.length;
      else low += offsets.length;
      yield { leaf, offsets: isReverse ? offsets.reverse() : offsets };
    }
  }

  /** Visits all entries in order, much faster than `range`. */
  visitAll(visit: Visit, page = this.#pager.head[this.#root]): void {
    for (let at = FIRST_ENTRY; at < page.end; at = page.next(at)) {
      if (page.isBranch) this.visitAll(visit, this.#pager.get(page.pageAt(at)));
      else visit(page, at);
    }
  }

  insert(rank: number, { hash, score, name, value }: Entry): void {
    const pager = this.#pager;
    const entry = { hash, score, name: pager.inlineOrOverflow(name), value: pager.inlineOrOverflow(value) };
    const bytes = name.length + value.length;
    // Appending or prepending splits unevenly, so that the pages left behind are full.
    const leftShare = rank === this.count ? 1 : rank === 0 ? 0 : 0.5;
    const root = pager.head[this.#root];
    const right = this.#insert(root, rank, { entry, bytes, leftShare });
    this.count += 1;
    this.bytes += bytes;
    if (right === undefined) return;
    const parent = Page.empty(pageTypes.branch);
    for (const half of [root, right]) parent.insertChild(parent.end, pager.add(half));
    pager.head[this.#root] = parent;
  }

  /**
   * Removes a range that is not empty. Subtrees within a long range are discarded without being read.
   * @param visit called for each removed entry outside those subtrees
   */
  remove(from: number, to: number, visit?: Visit): void {
    const pager = this.#pager;
    let root = pager.head[this.#root];
    this.bytes -= this.#remove(root, from, to, to - from > pager.head.pageBytes / 16, visit);
    this.count -= to - from;
    while (root.isBranch && root.end === FIRST_ENTRY + CHILD_BYTES) {
      const only = root.pageAt(FIRST_ENTRY);
      root = pager.get(only);
      pager.free(only);
    }
    if (root.isEmpty !== (this.count === 0)) throw new Error('the count of a tree does not match its root');
    pager.head[this.#root] = root.isEmpty ? Page.empty(this.#leafType) : root;
  }

  discardAll(): void {
    const { head } = this.#pager;
    for (const child of head[this.#root].references()) this.#pager.discard(child);
    head[this.#root] = Page.empty(this.#leafType);
    this.count = 0;
    this.bytes = 0;
  }

  /** Compares by key, then by name. Branches omit names, which may be huge, so those are read from the first leaf below. */
  #compare(page: Page, at: number, key: number | undefined, name: Uint8Array | undefined): number {
    const own = page.keyAt(at);
    if (key !== undefined && own !== key) return own < key ? -1 : 1;
    if (name === undefined) return 0;
    if (page.isBranch) return this.#compare(this.#pager.get(page.pageAt(at)), FIRST_ENTRY, undefined, name);
    if (page.overflowOf(at, parts.name) === undefined) return page.compareName(at, name);
    return compareBytes(this.#pager.content(page, at, parts.name), name);
  }

  #leafOf(rank: number): { readonly leaf: Page; readonly firstRank: number } {
    let page = this.#pager.head[this.#root];
    let firstRank = 0;
    while (page.isBranch) {
      const child = page.childWithRank(rank - firstRank);
      firstRank += child.firstRank;
      page = this.#pager.get(page.pageAt(child.at));
    }
    return { leaf: page, firstRank };
  }

  /** Returns the right half if the page was split. */
  #insert(page: Page, rank: number, insertion: Insertion): Page | undefined {
    const pager = this.#pager;
    const isAppended = insertion.leftShare === 1;
    if (page.isBranch) {
      const { at, firstRank } = page.childWithRank(rank - 1);
      const number = page.pageAt(at);
      const child = pager.get(number);
      const right = this.#insert(child, rank - firstRank, insertion);
      if (right === undefined) page.adjustChild(at, child, 1, insertion.bytes);
      else {
        page.setChild(at, child.summary(number));
        page.insertChild(at + CHILD_BYTES, pager.add(right));
      }
    } else page.insertEntry(isAppended ? page.end : page.skip(FIRST_ENTRY, rank), insertion.entry);
    return page.end > pager.head.pageBytes ? split(page, insertion.leftShare) : undefined;
  }

  /** Returns the bytes removed. */
  #remove(page: Page, from: number, to: number, discards: boolean, visit: Visit | undefined): number {
    if (!page.isBranch) return this.#removeEntries(page, from, to, visit);
    const pager = this.#pager;
    const shrunk: number[] = [];
    let removedBytes = 0;
    let { at, firstRank: rank } = page.childWithRank(from);
    while (rank < to) {
      const reference = page.childAt(at);
      const [low, high] = [Math.max(0, from - rank), Math.min(reference.count, to - rank)];
      rank += reference.count;
      if (discards && high - low === reference.count) {
        removedBytes += reference.bytes;
        pager.discard(reference);
        page.remove(at, at + CHILD_BYTES);
        continue;
      }
      const child = pager.get(reference.page);
      const bytes = this.#remove(child, low, high, discards, visit);
      removedBytes += bytes;
      if (child.isEmpty) {
        pager.free(reference.page);
        page.remove(at, at + CHILD_BYTES);
        continue;
      }
      page.adjustChild(at, child, low - high, -bytes);
      if (child.end < pager.head.pageBytes / 3) shrunk.unshift(at);
      at += CHILD_BYTES;
    }
    for (const small of shrunk) if (!this.#merge(page, small)) this.#merge(page, small - CHILD_BYTES);
    return removedBytes;
  }

  #removeEntries(leaf: Page, from: number, to: number, visit: Visit | undefined): number {
    const start = leaf.skip(FIRST_ENTRY, from);
    const end = leaf.skip(start, to - from);
    if (end > leaf.end) throw new Error('a leaf has fewer entries than its parent counts');
    let removedBytes = 0;
    for (let at = start; at < end; at = leaf.next(at)) {
      removedBytes += leaf.bytesAt(at);
      visit?.(leaf, at);
    }
    for (const overflow of leaf.references(start, end)) this.#pager.freeOverflow(overflow);
    leaf.remove(start, end);
    return removedBytes;
  }

  /** Merges a child with the next one, if both exist and fit in one page. */
  #merge(parent: Page, at: number): boolean {
    const pager = this.#pager;
    const nextAt = at + CHILD_BYTES;
    if (at < FIRST_ENTRY || nextAt >= parent.end) return false;
    const [left, right] = [pager.get(parent.pageAt(at)), pager.get(parent.pageAt(nextAt))];
    if (left.type !== right.type) throw new Error('the leaves of a tree are at different depths');
    if (left.end + right.end > pager.head.pageBytes) return false;
    left.takeFrom(right, FIRST_ENTRY);
    parent.adjustChild(at, left, parent.countAt(nextAt), parent.bytesAt(nextAt));
    pager.free(parent.pageAt(nextAt));
    parent.remove(nextAt, nextAt + CHILD_BYTES);
    return true;
  }
}

/**
 * Splits at the entry boundary nearest to `leftShare`, and returns the right page. No entry fills a page, so each half
 * gets at least one.
 */
function split(page: Page, leftShare: number): Page {
  let at = page.next(FIRST_ENTRY);
  while (page.next(at) < page.end && at + page.next(at) < 2 * leftShare * page.end) at = page.next(at);
  const right = Page.empty(page.type);
  right.takeFrom(page, at);
  return right;
}
