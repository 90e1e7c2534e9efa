/** Finds the per-user indexes that do not match the kept sessions, and rebuilds them. */

import { viewOf } from '@holdfast/base';
import { decodeArray, encodeArray, Fields, limits } from '@holdfast/protocol';
import { KEY_LENGTH_BYTES } from '@holdfast/tables';
import { textOf, utf8, utf8Copy, utf8OfId } from '../bytes.ts';
import { hashId } from '../hash.ts';
import { ID_LENGTH_BYTES, type UserIndex, userIndexAt } from '../records/user-indexes.ts';
import type { SessionRecord } from '../types.ts';

/** The difference between a user's actual sessions and those in the index. */
interface Balance {
  count: number;
  hashSum: number;
  /** The index omits some IDs, so only the count can be compared. */
  hasUntracked: boolean;
}

interface Rebuilt {
  listedIds: readonly string[];
  /** The revisions at which the sessions were created, by ID. */
  readonly sessions: Map<string, number>;
}

function decodeUserIndexItem(item: Uint8Array): UserIndex & { readonly user: string } {
  const what = 'a per-user index';
  const userEnd = 2 + viewOf(item).getUint16(0);
  const packLimits = { depthMax: 2, itemsMax: limits.sessionsPerUserMax + 8 };
  const fields = new Fields(decodeArray(item.subarray(userEnd), what, packLimits), what);
  const [untracked, list] = [fields.integer('untracked'), fields.list('ids')];
  return { user: textOf(item, 2, userEnd), untracked, ids: Array.from({ length: list.left }, () => list.text('id')) };
}

/** Needs two passes over all kept sessions and indexes: the `count…` methods, then `findBroken`, then `collect…`. */
export class UserIndexRepair {
  /** Whether any broken index had sessions that it counted but did not list. */
  hasUntracked = false;
  readonly #balances = new Map<string, Balance>();
  readonly #broken = new Map<string, Rebuilt>();

  countSession({ user, idHash }: SessionRecord): void {
    if (user !== null) this.#count(user, 1, idHash);
  }

  countIndex(item: Uint8Array): void {
    const { user, ids, untracked } = decodeUserIndexItem(item);
    const hashSum = ids.reduce((sum, id) => sum + hashId(id), 0);
    this.#count(user, -ids.length - untracked, -hashSum).hasUntracked = untracked > 0;
  }

  findBroken(): boolean {
    for (const [user, { count, hashSum, hasUntracked }] of this.#balances) {
      if (count !== 0 || (hashSum !== 0 && !hasUntracked))
        this.#broken.set(user, { listedIds: [], sessions: new Map() });
    }
    this.#balances.clear();
    return this.#broken.size > 0;
  }

  collectSession({ user, id, createdRevision }: SessionRecord): void {
    if (user !== null) this.#broken.get(user)?.sessions.set(id, createdRevision);
  }

  /** @returns whether the index will be replaced */
  collectIndex(item: Uint8Array): boolean {
    const { user, ids, untracked } = decodeUserIndexItem(item);
    const rebuilt = this.#broken.get(user);
    if (rebuilt === undefined) return false;
    rebuilt.listedIds = ids;
    this.hasUntracked ||= untracked > 0;
    return true;
  }

  /** For each broken index: the IDs that it lists, although its user has no such session. */
  missingIds(): Map<string, string[]> {
    const missing = ({ listedIds, sessions }: Rebuilt) => listedIds.filter((id) => !sessions.has(id));
    return new Map([...this.#broken].map(([user, rebuilt]) => [user, missing(rebuilt)]));
  }

  /**
   * The users whose lost index tracked all their sessions, provided that no session is lost. An untracked session takes
   * no space in an index, so the size of the lost row tells whether there was one.
   * @param lostRowBytes the sizes of the lost rows, by key hash
   */
  fullyTrackedUsers(lostRowBytes?: ReadonlyMap<number, number | null>): Set<string> {
    const users = new Set<string>();
    for (const [user, { sessions }] of this.#broken) {
      let sizeBytes = KEY_LENGTH_BYTES + utf8(user).length + userIndexAt.ids;
      for (const id of sessions.keys()) sizeBytes += ID_LENGTH_BYTES + utf8OfId(id).length;
      if (sizeBytes === lostRowBytes?.get(hashId(user))) users.add(user);
    }
    return users;
  }

  /** Yields the rebuilt indexes. Sessions that the old index listed keep their order, and the rest follow by age. */
  *rebuiltItems(): Generator<Uint8Array> {
    for (const [user, { listedIds, sessions }] of this.#broken) {
      if (sessions.size === 0) continue;
      const byAge = [...sessions].sort((left, right) => left[1] - right[1]).map(([id]) => id);
      const ordered = new Set([...listedIds.filter((id) => sessions.has(id)), ...byAge]);
      const ids = [...ordered].slice(0, limits.sessionsPerUserMax);
      const name = utf8Copy(user);
      const length = Uint8Array.of(name.length >> 8, name.length);
      yield Buffer.concat([length, name, encodeArray([sessions.size - ids.length, ids])]);
    }
  }

  #count(user: string, count: number, hashSum: number): Balance {
    const balance = this.#balances.get(user) ?? { count: 0, hashSum: 0, hasUntracked: false };
    this.#balances.set(user, balance);
    balance.count += count;
    balance.hashSum = (balance.hashSum + hashSum) | 0;
    return balance;
  }
}
