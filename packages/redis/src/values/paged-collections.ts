/** Collections that are stored in pages instead of as one value. */
import type { Collection, CollectionMember, MemberChange } from '@holdfast/protocol';
import type {
  HashEntry,
  HashValue,
  ListValue,
  ScanPage,
  ScoredMember,
  SetValue,
  SortedSetValue,
} from './collections.ts';
import { encodeSum } from './numbers.ts';
import type { PagedValue } from './paged-value.ts';
import { decodeText, encodeText } from './text-value.ts';
import { decodeField, encodeField, noValue } from './value.ts';

/** As in Redis, a scan returns a collection within these limits in a single reply. */
const scannedAtOnceMax = { members: 128, bytes: 65_536 };

export interface PagedKey {
  readonly value: PagedValue;
  readonly apply: (change: MemberChange) => void;
  /** Called with the size of each member that is read. */
  readonly onRead: (sizeBytes: number) => void;
}

abstract class Paged<Item> {
  protected readonly key: PagedKey;
  protected readonly collection: Collection;

  constructor(key: PagedKey) {
    this.key = key;
    this.collection = key.value.collection;
  }

  get size(): number {
    return this.collection.size;
  }

  at(rank: number): Item {
    const [member] = this.collection.range(rank, rank + 1);
    if (member === undefined) throw new RangeError(`no member has rank ${rank}`);
    return this.read(member);
  }

  *range(from: number, to: number, isReverse = false): Generator<Item> {
    for (const member of this.collection.range(from, to, isReverse)) yield this.read(member);
  }

  removeRange(from: number, to: number): number {
    const [low, high] = [Math.max(0, from), Math.min(to, this.size)];
    if (low >= high) return 0;
    this.key.apply({ type: 'remove', from: low, to: high });
    return high - low;
  }

  protected read(member: CollectionMember): Item {
    this.key.onRead(member.name.length + member.value.length);
    return this.itemOf(member);
  }

  protected abstract itemOf(member: CollectionMember): Item;
}

abstract class PagedByName<Item> extends Paged<Item> {
  has(name: Buffer): boolean {
    return this.collection.has(this.nameOf(name));
  }

  delete(bytes: Buffer): boolean {
    const name = this.nameOf(bytes);
    const exists = this.collection.has(name);
    if (exists) this.key.apply({ type: 'delete', name });
    return exists;
  }

  *all(): Generator<Item> {
    for (const member of this.key.value.members()) yield this.read(member);
  }

  scan(cursor: number, count: number): ScanPage<Item> {
    const { size, sizeBytes } = this.collection;
    if (size <= scannedAtOnceMax.members && sizeBytes <= scannedAtOnceMax.bytes) {
      return { cursor: 0, items: [...this.all()] };
    }
    const page = this.collection.scan(cursor, count);
    return { cursor: page.cursor, items: page.items.map((member) => this.read(member)) };
  }

  protected abstract nameOf(bytes: Buffer): Uint8Array;
}

export class PagedHash extends PagedByName<HashEntry> implements HashValue {
  get(field: Buffer): Buffer | undefined {
    const value = this.collection.find(this.nameOf(field))?.value;
    this.key.onRead(value?.length ?? 0);
    return value && decodeText(value);
  }

  set(field: Buffer, value: Buffer): boolean {
    return this.setEncoded(field, encodeText(value));
  }

  setEncoded(field: Buffer, value: Uint8Array): boolean {
    const { size } = this;
    this.key.apply({ type: 'put', name: this.nameOf(field), value, score: 0 });
    return this.size > size;
  }

  setSum(field: Buffer, sum: Buffer): Buffer {
    const name = this.nameOf(field);
    const value = encodeSum(sum, this.collection.find(name)?.value);
    this.key.apply({ type: 'put', name, value, score: 0 });
    return decodeText(value);
  }

  protected nameOf(field: Buffer): Uint8Array {
    return encodeField(field, this.collection);
  }

  protected itemOf({ name, value }: CollectionMember): HashEntry {
    return { field: decodeField(name), value: decodeText(value) };
  }
}

export class PagedSet extends PagedByName<Buffer> implements SetValue {
  add(member: Buffer): boolean {
    const name = encodeText(member);
    const isNew = !this.collection.has(name);
    if (isNew) this.key.apply({ type: 'put', name, value: noValue, score: 0 });
    return isNew;
  }

  protected nameOf(member: Buffer): Uint8Array {
    return encodeText(member);
  }

  protected itemOf({ name }: CollectionMember): Buffer {
    return decodeText(name);
  }
}

export class PagedList extends Paged<Buffer> implements ListValue {
  insert(rank: number, element: Buffer): void {
    this.key.apply({ type: 'insert', rank, value: encodeText(element) });
  }

  /** Inserts before it removes. Otherwise a list of one element would become empty, and lose its TTL. */
  replace(rank: number, element: Buffer): void {
    this.insert(rank + 1, element);
    this.removeRange(rank, rank + 1);
  }

  protected itemOf({ value }: CollectionMember): Buffer {
    return decodeText(value);
  }
}

export class PagedSortedSet extends PagedByName<ScoredMember> implements SortedSetValue {
  score(member: Buffer): number | undefined {
    return this.collection.find(member)?.score;
  }

  rank(member: Buffer): number | undefined {
    const score = this.score(member);
    return score === undefined ? undefined : this.collection.countBelow(score, member, false);
  }

  set(member: Buffer, score: number): boolean {
    const before = this.score(member);
    if (before !== score) this.key.apply({ type: 'put', name: member, value: noValue, score });
    return before === undefined;
  }

  countBelowScore(score: number, orEqual: boolean): number {
    return this.collection.countBelow(score, undefined, orEqual);
  }

  countBelowMember(member: Buffer, orEqual: boolean): number {
    return this.collection.countBelow(undefined, member, orEqual);
  }

  protected nameOf(member: Buffer): Uint8Array {
    return member;
  }

  protected itemOf({ name, score }: CollectionMember): ScoredMember {
    return { member: Buffer.from(name.buffer, name.byteOffset, name.length), score };
  }
}
