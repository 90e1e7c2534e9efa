/**
 * Implements Redis collections on `Tree`. Hashes and sets are sorted by a hash of the member's name, which doubles as
 * the scan cursor. Lists are ordered by position. A stream's rows (entries and metadata) are members sorted by name,
 * with a score derived from the name.
 *
 * A sorted set has a tree by score and an index by name. Removing a long range detaches whole subtrees from the tree by
 * score, and their members stay in the index until those subtrees are freed. An index entry therefore counts only if
 * the tree by score has it too.
 */
import { copyBytes } from '@holdfast/base';
import {
  type Collection,
  type CollectionKind,
  type CollectionMember,
  invalid,
  type MemberChange,
  pooledBytes,
  pooledCopy,
  STREAM_ROW_OVERHEAD_BYTES,
  streamRowScore,
} from '@holdfast/protocol';
import { murmur3 } from '@holdfast/tables';
import { decodeHead, type Head, leafTypes, newHead } from './head.ts';
import { FIRST_ENTRY, type Page, type Part, pageTypes, parts } from './page.ts';
import { Pager, type ReadPage } from './pager.ts';
import { type Bound, Tree } from './tree.ts';

const none = new Uint8Array(0);
/** The MessagePack overhead of a sorted set's member: an array header, a string header and the score. */
const SCORED_MEMBER_BYTES = 15;

export function openCollection(head: Uint8Array, read: ReadPage): PagedCollection {
  return new PagedCollection(decodeHead(head), read);
}

export function newCollection(kind: CollectionKind, pageBytes: number, id = 0): PagedCollection {
  return new PagedCollection(newHead(id, kind, pageBytes), () => undefined);
}

export class PagedCollection implements Collection {
  readonly kind: CollectionKind;
  readonly pager: Pager;
  readonly members: Tree;
  /** The same tree as `members`, except in a sorted set. */
  readonly #byName: Tree;

  constructor(head: Head, read: ReadPage) {
    this.kind = head.kind;
    this.pager = new Pager(head, read);
    this.members = new Tree(this.pager, 'members', leafTypes[head.kind]);
    this.#byName = head.kind === 'zset' ? new Tree(this.pager, 'index', pageTypes.hashed) : this.members;
  }

  get size(): number {
    return this.members.count;
  }

  /** The collection's size when encoded as one MessagePack value. For a stream, it is an upper bound. */
  get sizeBytes(): number {
    const { count, bytes } = this.members;
    const headerBytes = count <= 0x0f ? 1 : count <= 0xffff ? 3 : 5;
    if (this.kind === 'stream') return headerBytes + bytes + count * STREAM_ROW_OVERHEAD_BYTES;
    return headerBytes + bytes + (this.kind === 'zset' ? count * SCORED_MEMBER_BYTES : 0);
  }

  has(name: Uint8Array): boolean {
    const found = this.#lookUp(name);
    return found.isEqual && !this.#isStale(found.leaf.scoreAt(found.at), name);
  }

  find(name: Uint8Array): CollectionMember | undefined {
    const { isEqual, leaf, at } = this.#lookUp(name);
    if (!isEqual || this.#isStale(leaf.scoreAt(at), name)) return undefined;
    return { name, value: this.#copy(leaf, at, parts.value), score: leaf.scoreAt(at) };
  }

  *range(from: number, to: number, isReverse = false): Generator<CollectionMember> {
    for (const { leaf, offsets } of this.members.range(from, to, isReverse))
      for (const at of offsets) yield this.#memberAt(leaf, at);
  }

  countBelow(score: number | undefined, name: Uint8Array | undefined, orEqual: boolean): number {
    return this.members.bound(score, name, orEqual).count;
  }

  scan(cursor: number, count: number): ReturnType<Collection['scan']> {
    const tree = this.#byName;
    const items: CollectionMember[] = [];
    let left = Math.max(1, count);
    let lastHash = -1;
    for (const { leaf, offsets } of tree.range(tree.bound(cursor, undefined, false).count, tree.count)) {
      for (const at of offsets) {
        const hash = leaf.keyAt(at);
        // The cursor is a hash, so all members with the same hash must be returned in one call.
        if (left <= 0 && hash !== lastHash) return { cursor: hash, items };
        const member = this.#memberAt(leaf, at);
        if (!this.#isStale(member.score, member.name)) items.push(member);
        lastHash = hash;
        left -= 1;
      }
    }
    return { cursor: 0, items };
  }

  /** @throws {RequestError} VALIDATION */
  apply(change: MemberChange): void {
    if (!this.#accepts(change)) {
      throw invalid(`this ${change.type} does not fit a ${this.kind} of ${this.size} members`, 'read the key again');
    }
    if (change.type === 'put') this.#put(change);
    else if (change.type === 'delete') this.#delete(this.#lookUp(change.name), change.name);
    else if (change.type === 'remove') this.#removeRange(change.from, change.to);
    else this.members.insert(change.rank, { hash: 0, score: 0, name: none, value: change.value });
  }

  discardAll(): void {
    this.members.discardAll();
    this.#byName.discardAll();
  }

  /** Frees discarded pages until about `budget` pages have been touched. Returns how much of the budget was used. */
  reclaim(budget: number): number {
    const { head } = this.pager;
    let cost = 0;
    while (cost < budget && !head.garbage.isEmpty) {
      const page = this.pager.freeDiscarded();
      cost += typeof page === 'number' ? Math.ceil(page / head.pageBytes) : 1;
      if (typeof page === 'number' || page.type !== pageTypes.scored) continue;
      for (let at = FIRST_ENTRY; at < page.end && this.#byName.count > this.size; at = page.next(at)) {
        const name = this.#copy(page, at, parts.name);
        const found = this.#lookUp(name);
        if (found.isEqual && this.#isStale(found.leaf.scoreAt(found.at), name)) removeFound(this.#byName, found);
        cost += 1;
      }
    }
    if (head.garbage.isEmpty && this.#byName.count !== this.size) {
      throw new Error('the index of a sorted set does not match its members');
    }
    return cost;
  }

  #accepts(change: MemberChange): boolean {
    const { kind, size } = this;
    switch (change.type) {
      case 'put':
        if (kind === 'stream') return true;
        return kind !== 'list' && !Number.isNaN(change.score) && (kind === 'hash') === change.value.length > 0;
      case 'delete':
        return kind !== 'list';
      case 'insert':
        return kind === 'list' && change.rank >= 0 && change.rank <= size;
      case 'remove':
        return change.from >= 0 && change.from < change.to && change.to <= size;
    }
  }

  #put(member: CollectionMember): void {
    const { name, value } = member;
    const key = this.#keyOf(name);
    const found = this.#byName.bound(key, name, true);
    let { score } = member;
    if (this.kind === 'stream') score = key;
    else if (this.kind !== 'zset')
      score = found.isEqual ? found.leaf.scoreAt(found.at) : this.pager.head.nextSequence++;
    this.#delete(found, name);
    const entry = { hash: key, score, name, value };
    this.#byName.insert(found.isEqual ? found.count - 1 : found.count, entry);
    if (this.kind === 'zset') this.members.insert(this.countBelow(score, name, false), entry);
  }

  #delete(found: Bound, name: Uint8Array): void {
    if (!found.isEqual) return;
    if (this.kind === 'zset') removeFound(this.members, this.members.bound(found.leaf.scoreAt(found.at), name, true));
    removeFound(this.#byName, found);
  }

  #removeRange(from: number, to: number): void {
    const unindex = (leaf: Page, at: number): void =>
      removeFound(this.#byName, this.#lookUp(this.#copy(leaf, at, parts.name)));
    this.members.remove(from, to, this.kind === 'zset' ? unindex : undefined);
  }

  #lookUp(name: Uint8Array): Bound {
    return this.#byName.bound(this.#keyOf(name), name, true);
  }

  #keyOf(name: Uint8Array): number {
    return this.kind === 'stream' ? streamRowScore(name) : hashOf(name);
  }

  #isStale(score: number, name: Uint8Array): boolean {
    return this.#byName.count > this.size && !this.members.bound(score, name, true).isEqual;
  }

  #memberAt(leaf: Page, at: number): CollectionMember {
    const name = this.#copy(leaf, at, parts.name);
    return { name, value: this.#copy(leaf, at, parts.value), score: leaf.scoreAt(at) };
  }

  #copy(leaf: Page, at: number, part: Part): Uint8Array {
    const length = leaf.lengthOf(at, part);
    if (length === 0) return none;
    if (leaf.overflowOf(at, part) !== undefined) return pooledCopy(this.pager.content(leaf, at, part));
    const [copy, start] = [pooledBytes(length), leaf.startOf(at, part)];
    copyBytes(leaf.buffer, start, start + length, copy, 0);
    return copy;
  }
}

function removeFound(tree: Tree, { isEqual, count }: Bound): void {
  if (isEqual) tree.remove(count - 1, count);
}

function hashOf(name: Uint8Array): number {
  return murmur3(name, name.length, 0);
}
