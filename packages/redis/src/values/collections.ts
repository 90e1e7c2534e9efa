/**
 * The four collection types as commands use them, however they are stored. A missing key is an empty collection: the
 * first member creates the key, and removing the last one deletes it, with its TTL. Ranks start at 0, and a range
 * excludes `to`. A collection must not change while it is iterated.
 */

export interface ScanPage<Item> {
  /** The cursor for the next page, valid on every node. 0 after the last page. */
  readonly cursor: number;
  readonly items: readonly Item[];
}

interface Ranked<Item> {
  readonly size: number;
  /** @param rank less than `size` */
  at(rank: number): Item;
  /** Iterates lazily over these ranks, clamped to the collection's size. In reverse, it starts at `to - 1`. */
  range(from: number, to: number, isReverse?: boolean): Iterable<Item>;
}

interface Keyed<Item> extends Ranked<Item> {
  has(name: Buffer): boolean;
  /** Returns whether the member existed. */
  delete(name: Buffer): boolean;
  /** About `count` items, or all of a small collection. A full scan returns every member that was present throughout. */
  scan(cursor: number, count: number): ScanPage<Item>;
}

export interface HashEntry {
  readonly field: Buffer;
  readonly value: Buffer;
}

/** Ranks follow no particular order. */
export interface HashValue extends Keyed<HashEntry> {
  get(field: Buffer): Buffer | undefined;
  /** Returns whether the field is new. */
  set(field: Buffer, value: Buffer): boolean;
  /** Like `set`, for a MessagePack value of any type. */
  setEncoded(field: Buffer, value: Uint8Array): boolean;
  /**
   * Stores the result of an increment, and returns it as `get` would. If a non-Redis client stored the field as a
   * number, it stays a number.
   */
  setSum(field: Buffer, sum: Buffer): Buffer;
  /** In insertion order, unless the hash is large. */
  all(): Iterable<HashEntry>;
}

/** Ranks follow no particular order. */
export interface SetValue extends Keyed<Buffer> {
  /** Returns whether the member is new. If not, nothing is written. */
  add(member: Buffer): boolean;
  /** In insertion order, unless the set is large. */
  all(): Iterable<Buffer>;
}

export interface ListValue extends Ranked<Buffer> {
  /** @param rank the new element's rank, from 0 to `size` */
  insert(rank: number, element: Buffer): void;
  replace(rank: number, element: Buffer): void;
  /** Takes logarithmic time. Both bounds are clamped. Returns the number removed. */
  removeRange(from: number, to: number): number;
}

export interface ScoredMember {
  readonly member: Buffer;
  readonly score: number;
}

/** Ordered by score, then by member. */
export interface SortedSetValue extends Keyed<ScoredMember> {
  score(member: Buffer): number | undefined;
  rank(member: Buffer): number | undefined;
  /** Returns whether the member is new. If it already has this score, nothing is written. The score must not be NaN. */
  set(member: Buffer, score: number): boolean;
  /** The number of members with a lower score. With `orEqual`, equal scores count too. */
  countBelowScore(score: number, orEqual: boolean): number;
  /** Like `countBelowScore`, for lexicographic ranges. As in Redis, it assumes that all scores are equal. */
  countBelowMember(member: Buffer, orEqual: boolean): number;
  /** Takes logarithmic time. Both bounds are clamped. Returns the number removed. */
  removeRange(from: number, to: number): number;
}
