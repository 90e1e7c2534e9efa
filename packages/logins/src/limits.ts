/**
 * Applies a user's limit on devices, on behalf of a login record that exists already.
 *
 * This needs no lock. A record counts the older pending records too, so of two logins that return at once, the younger
 * always sees the older. Each eviction requires that the evicting record is unchanged, so one of them always stays.
 * It also requires that the evicted records are unchanged, because one may have come back, or been renamed, meanwhile.
 */
import { Threshold } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import {
  type Answers,
  isStateTag,
  type ListItem,
  limits,
  loginKeyOf,
  loginStateOf,
  pendingLimitIn,
  type RequestOf,
  type SessionMetadata,
  storeCommand,
  type UserLimit,
} from '@holdfast/protocol';
import { writeInBackground } from './background-writes.ts';
import { setTags } from './set-tags.ts';

/** A transaction also stores the evicting record. */
export const evictionsPerWrite = new Threshold('redis.loginEvictionsPerWrite', limits.txnOperationsMax - 1, [1, 2]);
/** A command reads at most this many of a user's records before it replies. */
export const recordsPerReply = new Threshold('redis.loginRecordsPerReply', limits.sessionsPerUserMax, [2, 6]);
/** An attempt fails only if another request has changed the user's records meanwhile. */
const limitAttempts = new Threshold('redis.loginLimitAttempts', 32, [1, 4]);
/** How many records' last accesses are read at once. */
const LOOKUPS_AT_ONCE = 500;

type Store = RequestOf<'store'>;

type Read = typeof fewRecordsOf;

interface Login {
  readonly id: string;
  readonly user: string;
  readonly limit: UserLimit | null;
  /** If such a record is a device by now, another request has applied its limit. */
  readonly wasPending: boolean;
  readonly keepsExpiry?: boolean;
}

/** The record on whose behalf others are evicted. */
interface Own {
  readonly id: string;
  readonly user: string;
  readonly data: Uint8Array;
  readonly metadata: SessionMetadata;
}

/** A record, as it was when it was chosen for eviction. */
interface Surplus {
  readonly id: string;
  readonly revision: number;
}

export const stateOf = ({ id, metadata }: Pick<ListItem, 'id' | 'metadata'>) => loginStateOf(id, metadata.tags);

/** Makes a pending record a device, and applies its limit. Resolves to false if the record is gone. */
export function promote(
  requester: Requester,
  login: Omit<Login, 'limit' | 'wasPending'>,
  tags: readonly string[],
): Promise<boolean> {
  const [sessions, prefix] = [pendingLimitIn(tags), loginKeyOf(login.id)?.kindPrefix ?? login.id];
  const limit = sessions === undefined ? null : ({ sessions, prefix, whenFull: 'drop-oldest' } as const);
  return applyLimit(requester, { ...login, limit, wasPending: true });
}

/** Makes a record a device, and evicts the records that exceed the limit. Resolves to false if the record is gone. */
export async function applyLimit(requester: Requester, login: Login, read: Read = fewRecordsOf): Promise<boolean> {
  const { id, user, limit, wasPending } = login;
  const prefix = limit?.prefix ?? '';
  for (let failures = 0; !limitAttempts.isReachedBy(failures);) {
    const own = await readOwn(requester, id, user);
    if (own === undefined || (wasPending && stateOf(own) !== 'pending')) return own !== undefined;
    const records = limit === null ? [] : await read(requester, user, prefix);
    if (records === undefined) {
      writeInBackground(requester, ['limit', user, prefix], (patient) => applyLimit(patient, login, allRecordsOf));
      return true;
    }
    const counted = records.filter((other) => isCountedBy(own, other));
    const surplus = limit === null ? [] : await surplusAmong(requester, counted, limit);
    // No transaction can change tags and keep the expiry, so such a record evicts first.
    const setsTags = login.keepsExpiry === true;
    if (evictionsPerWrite.isExceededBy(surplus.length) || (setsTags && surplus.length > 0)) {
      if (!(await evictInBatches(requester, own, surplus))) failures += 1;
      continue;
    }
    const [{ revision }, device] = [own.metadata, asDevice(own)];
    if (setsTags && (await setTags(requester, id, revision, device.tags)) === 'set') return true;
    if (!setsTags && (await evict(requester, revision, device, surplus)).succeeded) return true;
    failures += 1;
  }
  return (await readOwn(requester, id, user)) !== undefined;
}

/** The records that must go, so that the limit has room for one more device. Pending ones go first. */
export async function surplusAmong(
  requester: Requester,
  counted: readonly ListItem[],
  limit: UserLimit,
): Promise<Surplus[]> {
  const count = counted.length + 1 - limit.sessions;
  return count <= 0 ? [] : (await inOrderOfEviction(requester, counted)).slice(0, count);
}

/** Undefined if the user has too many records to read before a reply. */
export async function fewRecordsOf(
  requester: Requester,
  user: string,
  prefix: string,
): Promise<ListItem[] | undefined> {
  const records: ListItem[] = [];
  for await (const record of requester.listAll({ user, prefix }, { pageSize: recordsPerReply.value + 1 }))
    if (recordsPerReply.isExceededBy(records.push(record))) return undefined;
  return records;
}

export async function allRecordsOf(requester: Requester, user: string, prefix: string): Promise<ListItem[]> {
  const records: ListItem[] = [];
  for await (const record of requester.listAll({ user, prefix }, { pageSize: limits.listLimitMax }))
    records.push(record);
  return records;
}

function isCountedBy(own: Own, other: ListItem): boolean {
  const state = stateOf(other);
  if (other.id === own.id || state === 'machine') return false;
  return state === undefined || other.metadata.createdAt <= own.metadata.createdAt;
}

/** Records that are gone come first, and then pending ones. Among equal ones, the least recently used comes first. */
export async function inOrderOfEviction(requester: Requester, records: readonly ListItem[]): Promise<Surplus[]> {
  const ranked: (Surplus & { rank: number; usedAtMs: number })[] = [];
  for (let from = 0; from < records.length; from += LOOKUPS_AT_ONCE) {
    // Unlike a list, the metadata includes the accesses that the node has not replicated yet.
    const lookups = records.slice(from, from + LOOKUPS_AT_ONCE).map(async (record) => {
      const metadata = await requester.meta(record.id);
      const rank = metadata === undefined ? -1 : Number(stateOf(record) !== 'pending');
      return { id: record.id, revision: record.metadata.revision, rank, usedAtMs: metadata?.lastAccessedAt ?? 0 };
    });
    ranked.push(...(await Promise.all(lookups)));
  }
  return ranked.sort((left, right) => left.rank - right.rank || left.usedAtMs - right.usedAtMs);
}

/** Spares the records that have changed. Resolves to false if it stopped, because the evicting record has changed or is gone. */
export async function evictInBatches(requester: Requester, own: Own, surplus: readonly Surplus[]): Promise<boolean> {
  const unchanged = storeCommand(own.id, own.data, { user: own.user, keepTtl: true });
  let { revision } = own.metadata;
  for (let from = 0; from < surplus.length; from += evictionsPerWrite.value) {
    for (let batch = surplus.slice(from, from + evictionsPerWrite.value); batch.length > 0;) {
      const stored = (await evict(requester, revision, unchanged, batch)).results.at(-1);
      if (stored?.operation === 'store') {
        revision = stored.answer.revision;
        break;
      }
      const current = await Promise.all(batch.map(({ id }) => requester.meta(id)));
      const left = batch.filter((record, at) => record.revision === current[at]?.revision);
      if (left.length === batch.length) return false;
      batch = left;
    }
  }
  return true;
}

/** Deletes records and stores the evicting one again, if all still have their revisions. So the store undoes no deletion. */
function evict(
  requester: Requester,
  revision: number,
  store: Store,
  surplus: readonly Surplus[],
): Promise<Answers['txn']> {
  const ids = surplus.map(({ id }) => id);
  const guarded = [{ id: store.id, revision }, ...surplus];
  // A limit never refuses a session that its user has already. It only tells the history why the others ended.
  const userLimit = { sessions: limits.sessionsPerUserMax, whenFull: 'reject' } as const;
  return requester.execute<'txn'>({
    type: 'txn',
    guards: guarded.map((record) => ({ type: 'revision', id: record.id, revision: record.revision })),
    thenDo:
      ids.length === 0
        ? [store]
        : [
            { type: 'delete', ids },
            { ...store, userLimit },
          ],
    elseDo: [],
  });
}

/** A store keeps the creation time, and with it the end of the lifetime. It cannot change tags without restarting the TTL. */
function asDevice({ id, user, data, metadata: { ttlMs, lifetimeMs, tags } }: Own): Store {
  return { ...storeCommand(id, data, { user, tags: tags.filter((tag) => !isStateTag(tag)) }), ttlMs, lifetimeMs };
}

export async function readOwn(requester: Requester, id: string, user: string): Promise<Own | undefined> {
  const session = await requester.getRaw(id);
  return session?.metadata.user === user ? { ...session, user } : undefined;
}
