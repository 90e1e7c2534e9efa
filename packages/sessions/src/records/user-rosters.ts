/** Which sessions each user has, for decisions within apply, where no index can be scanned. */
import { decodeArray, encodeArray, Fields, limits, problemOf, RequestError } from '@holdfast/protocol';
import type { Engine, EngineWrite } from '@holdfast/storage';
import { readFailure } from '../engine/engine-damage.ts';
import { rosterKey } from '../engine/keys.ts';
import { hashId } from '../hash.ts';
import { WriteBehind } from '../memory/write-behind.ts';
import type { KnownIds } from './known-ids.ts';

/** The sessions of one user, in no particular order. Never changed: a change makes a new one. */
export interface Roster {
  /** At most `limits.sessionsPerUserMax`. */
  readonly ids: readonly string[];
  /** Sessions beyond those, by number only: a limit or a deletion cannot find them. */
  readonly untracked: number;
}

const empty: Roster = { ids: [], untracked: 0 };
/** Of rosters that the engine has: those of users who log in now. */
const memoryBytes = 8 * 1_048_576;

/** Changes reach the engine with everything else of their applied index; see `RecordStore`. */
export class UserRosters {
  readonly #engine: Engine;
  readonly #knownUsers: KnownIds;
  readonly #rosters: WriteBehind;
  /** Those that the running entry of the log changed. Some users get a session with every command of it. */
  readonly #changing = new Map<string, Roster>();

  constructor(engine: Engine, knownUsers: KnownIds) {
    this.#engine = engine;
    this.#knownUsers = knownUsers;
    this.#rosters = new WriteBehind({ engine, keyOf: rosterKey, memoryBytes });
  }

  /** Memory held by changes that the engine does not have yet. */
  get dirtyBytes(): number {
    return this.#rosters.dirtyBytes;
  }

  /** Between two entries of the log. */
  tidy(): void {
    this.#settle();
    this.#rosters.tidy();
  }

  get(user: string): Roster {
    const changing = this.#changing.get(user);
    if (changing !== undefined) return changing;
    const hash = hashId(user);
    // First what costs least and is most often so: a login of a user who has no other session.
    const value = this.#knownUsers.isUnknown(hash) ? undefined : this.#rosters.get(user, hash);
    if (value === undefined) return empty;
    try {
      return decodeRoster(value);
    } catch (error) {
      throw readFailure(this.#engine, error);
    }
  }

  /** A session goes from one user to another; null: it begins, ends, or has none. */
  move(id: string, from: string | null, to: string | null): void {
    if (from === to) return;
    if (from !== null) this.#remove(from, id);
    if (to !== null) this.#add(to, id);
  }

  #add(user: string, id: string): void {
    const { ids, untracked } = this.get(user);
    const isFull = ids.length >= limits.sessionsPerUserMax;
    this.#changing.set(user, isFull ? { ids, untracked: untracked + 1 } : { ids: [...ids, id], untracked });
    this.#knownUsers.add(hashId(user));
  }

  #remove(user: string, id: string): void {
    const { ids, untracked } = this.get(user);
    const rest = ids.filter((known) => known !== id);
    this.#changing.set(user, rest.length < ids.length ? { ids: rest, untracked } : { ids, untracked: untracked - 1 });
  }

  #settle(): void {
    for (const [user, roster] of this.#changing) {
      this.#rosters.set(user, hashId(user), isEmpty(roster) ? undefined : encodeRoster(roster));
    }
    this.#changing.clear();
  }

  /** Hashes of users that the engine may not have yet, in slices. */
  changedHashes(yieldTurn: () => Promise<void>): AsyncGenerator<readonly number[]> {
    this.#settle();
    return this.#rosters.changedHashes(yieldTurn);
  }

  /** Sets the changes up to now apart, to be written. One such set at a time. */
  beginWrite(): Iterable<EngineWrite> {
    this.#settle();
    return this.#rosters.beginWrite();
  }

  endWrite(yieldTurn: () => Promise<void>): Promise<void> {
    return this.#rosters.endWrite(yieldTurn);
  }

  /** Forgets all; the engine holds none any more. */
  reset(): void {
    this.#changing.clear();
    this.#rosters.reset();
  }
}

function isEmpty({ ids, untracked }: Roster): boolean {
  return ids.length === 0 && untracked === 0;
}

function encodeRoster({ ids, untracked }: Roster): Uint8Array {
  return encodeArray([untracked, ids]);
}

/** How many sessions a stored roster tells of. @throws {RequestError} CORRUPT */
export function rosteredCount(value: Uint8Array): number {
  const { ids, untracked } = decodeRoster(value);
  return ids.length + untracked;
}

/** @throws {RequestError} CORRUPT */
export function decodeRoster(value: Uint8Array): Roster {
  try {
    const fields = new Fields(decodeArray(value, 'the per-user session list'), 'the per-user session list');
    const roster = { untracked: fields.integer('untracked'), ids: fields.texts('ids') };
    fields.end();
    return roster;
  } catch (error) {
    throw new RequestError({
      code: 'CORRUPT',
      problem: `the stored list of a user's sessions is damaged: ${problemOf(error)}`,
      hint: 'restart the node if it does not rebuild its state automatically',
    });
  }
}
