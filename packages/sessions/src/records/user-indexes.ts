/**
 * An index of each user's sessions, for applying per-user limits and deletions. It is edited in place, without being
 * decoded. Its value is a u32 count of untracked sessions, a u16 count of IDs, and each ID as a u16 length and UTF-8.
 */

import { copyBytes, invariant } from '@holdfast/base';
import { limits } from '@holdfast/protocol';
import { type Address, hashIdAt, type Key, type Table } from '@holdfast/tables';
import { textOf, utf8, utf8OfId } from '../bytes.ts';

/** The sessions of one user, in the order in which they were added. */
export interface UserIndex {
  /** At most `limits.sessionsPerUserMax`. */
  readonly ids: readonly string[];
  /** The number of sessions that did not fit into `ids`. Finding them takes a scan. */
  readonly untracked: number;
}

export const userIndexAt = { untracked: 0, count: 4, ids: 6 } as const;
export const ID_LENGTH_BYTES = 2;
const RETAINED_BYTES_PER_REMOVAL = 1_024;
/**
 * Limits the blocks that `expectRemovals` keeps cached, as a multiple of this table's own cache size. The limit comes
 * to a quarter of the whole session cache.
 */
const RETAINED_FACTOR_MAX = 4;
const empty: UserIndex = { ids: [], untracked: 0 };

/** The number of sessions in an encoded index, tracked or not. */
export function indexedCount(view: DataView, start: number): number {
  return view.getUint32(start + userIndexAt.untracked) + view.getUint16(start + userIndexAt.count);
}

function hasKeyAt(view: DataView, from: number, key: Key): boolean {
  let at = 0;
  while (at + 4 <= key.length && view.getInt32(from + at, true) === key.view.getInt32(at, true)) at += 4;
  while (at < key.length && view.getUint8(from + at) === key.bytes[at]) at += 1;
  return at === key.length;
}

export class UserIndexes {
  /** A restore swaps in a new table. */
  table: Table;

  constructor(table: Table) {
    this.table = table;
  }

  freeMemory(): void {
    this.table.entries.freeMemory();
  }

  /**
   * Keeps more disk blocks cached until the next checkpoint, so that an expiry sweep or a flush, which visits users in
   * random order, reads each block only once.
   */
  expectRemovals(sessions: number): void {
    const { stored, entries } = this.table;
    const wantedBytes = stored.retainedBytesMax + sessions * RETAINED_BYTES_PER_REMOVAL;
    stored.retainedBytesMax = Math.min(wantedBytes, RETAINED_FACTOR_MAX * entries.memoryBytes);
  }

  get(user: string): UserIndex {
    const address = this.#find(user);
    if (address === 0) return empty;
    const { bytes, view } = this.table.entries.slabOf(address);
    const start = this.table.entries.valueAt(address);
    const ids: string[] = [];
    for (let at = start + userIndexAt.ids, left = view.getUint16(start + userIndexAt.count); left > 0; left -= 1) {
      const from = at + ID_LENGTH_BYTES;
      at = from + view.getUint16(at);
      ids.push(textOf(bytes, from, at));
    }
    return { ids, untracked: view.getUint32(start + userIndexAt.untracked) };
  }

  sizeBytesOf(user: string): number {
    const address = this.#find(user);
    return address === 0 ? 0 : this.table.entries.valueBytesOf(address);
  }

  hasUntracked(user: string): boolean {
    const address = this.#find(user);
    const { entries } = this.table;
    return (
      address !== 0 && entries.slabOf(address).view.getUint32(entries.valueAt(address) + userIndexAt.untracked) > 0
    );
  }

  /** Tracks one of a user's untracked sessions, in place of the earliest that a limit does not count. */
  track(user: string, id: string, isCounted: (id: string) => boolean): void {
    const { ids } = this.get(user);
    const displaced = ids.find((other) => !isCounted(other));
    if (displaced === undefined || ids.includes(id)) return;
    this.#remove(user, displaced);
    this.#add(user, id);
  }

  /** Moves a session between users. Null means no user, or that the session does not exist. */
  move(id: string, from: string | null, to: string | null): void {
    if (from === to) return;
    if (from !== null) this.#remove(from, id);
    if (to !== null) this.#add(to, id);
  }

  #add(user: string, id: string): void {
    const { entries } = this.table;
    const old = this.#find(user);
    const count = old === 0 ? 0 : entries.slabOf(old).view.getUint16(entries.valueAt(old) + userIndexAt.count);
    if (count >= limits.sessionsPerUserMax) {
      this.#countUntracked(old, 1);
      return;
    }
    const key = utf8OfId(id);
    invariant(key.length <= 0xffff, 'the length of an ID fits into 16 bits');
    const oldBytes = old === 0 ? userIndexAt.ids : entries.valueBytesOf(old);
    const sizeBytes = oldBytes + ID_LENGTH_BYTES + key.length;
    const address = old === 0 ? this.#create(user, sizeBytes) : this.table.edit(old, sizeBytes);
    const { bytes, view } = entries.slabOf(address);
    const start = entries.valueAt(address);
    view.setUint16(start + userIndexAt.count, count + 1);
    view.setUint16(start + oldBytes, key.length);
    copyBytes(key.bytes, 0, key.length, bytes, start + oldBytes + ID_LENGTH_BYTES);
  }

  #remove(user: string, id: string): void {
    const { entries } = this.table;
    const old = this.#find(user);
    invariant(old !== 0, "a session is in its user's index");
    if (indexedCount(entries.slabOf(old).view, entries.valueAt(old)) === 1) {
      this.table.set(utf8(user), undefined);
      return;
    }
    const address = this.table.edit(old);
    const { bytes, view } = entries.slabOf(address);
    const start = entries.valueAt(address);
    const end = start + entries.valueBytesOf(address);
    const key = utf8OfId(id);
    for (let at = start + userIndexAt.ids, next = at; at < end; at = next) {
      next = at + ID_LENGTH_BYTES + view.getUint16(at);
      // IDs tend to share a prefix, so the last byte is compared first.
      if (bytes[next - 1] !== key.bytes[key.length - 1]) continue;
      if (next - at - ID_LENGTH_BYTES !== key.length || !hasKeyAt(view, at + ID_LENGTH_BYTES, key)) continue;
      bytes.copyWithin(at, next, end);
      view.setUint16(start + userIndexAt.count, view.getUint16(start + userIndexAt.count) - 1);
      this.table.edit(address, end - start - (next - at));
      return;
    }
    this.#countUntracked(address, -1);
  }

  #countUntracked(old: Address, change: 1 | -1): void {
    const address = this.table.edit(old);
    const { view } = this.table.entries.slabOf(address);
    const at = this.table.entries.valueAt(address) + userIndexAt.untracked;
    invariant(view.getUint32(at) + change >= 0, "a session is in its user's index");
    view.setUint32(at, view.getUint32(at) + change);
  }

  #create(user: string, sizeBytes: number): Address {
    const { entries } = this.table;
    const { bytes, view, length } = utf8(user);
    const hash = hashIdAt(view, 0, length);
    const address = this.table.make(hash, bytes, length, sizeBytes);
    entries.slabOf(address).view.setUint32(entries.valueAt(address) + userIndexAt.untracked, 0);
    this.table.insert(address, entries.find(hash, view, length));
    return address;
  }

  #find(user: string): Address {
    const { bytes, view, length } = utf8(user);
    return this.table.find(hashIdAt(view, 0, length), bytes, view, 0, length);
  }
}
