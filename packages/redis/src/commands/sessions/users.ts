/** The commands that tie existing keys to users, and list and delete a user's keys. */
import type { Requester } from '@holdfast/frontend';
import {
  type Answers,
  addressesIn,
  deviceIn,
  filtersOfScope,
  isInScope,
  type ListFilter,
  limits,
  loginStateOf,
  type RequestOf,
  type Scope,
  type UserLimit,
} from '@holdfast/protocol';
import { type Reply, ReplyError } from '../../protocol/reply.ts';
import { idOf, keyOf, prefixOf } from '../../values/ids.ts';
import { textIn as bytesIn } from '../../values/text-value.ts';
import type { Database } from '../definition.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { failAfter } from '../many-keys.ts';
import { requireKeys } from '../permissions.ts';
import { failAsRead, failWithHint, idIn, optionsIn, reasonIn, sessionsIn, textIn } from './arguments.ts';
import { closeTransition } from './transitions.ts';

/** Bound the reply of SESSION.LIST. */
const LISTED_MAX = 100_000;
const LISTED_VALUE_BYTES_MAX = 16 * 1_048_576;

type Row = [key: Buffer, createdAt: number, lastAccessedAt: number, ...details: (Buffer | Buffer[] | null)[]];

function limitIn(options: ReadonlyMap<string, Buffer>, database: number): UserLimit | null {
  const given = options.get('LIMIT');
  if (given === undefined && options.size > 0) throw new ReplyError(`${SYNTAX_ERROR}: REJECT and PREFIX need a LIMIT`);
  if (given === undefined) return null;
  const sessions = sessionsIn(given);
  const prefix = prefixOf(database) + textIn(options.get('PREFIX'), 'prefix');
  return { sessions, whenFull: options.has('REJECT') ? 'reject' : 'drop-oldest', ...(prefix !== '' && { prefix }) };
}

function setUserIn(database: Database, args: readonly Buffer[]): RequestOf<'set-user'> {
  const id = idIn(args[1], database, 'session.setuser');
  const user = textIn(args[2], 'user') || null;
  const limit = limitIn(optionsIn(args, 3, { LIMIT: 1, REJECT: 0, PREFIX: 1 }), database.number);
  return { type: 'set-user', id, user, userLimit: user === null ? null : limit };
}

/** Applications send SESSION.SETUSER after every request, and it rarely changes anything. A read then suffices. */
export async function replyIfUnchanged(database: Database, args: readonly Buffer[]): Promise<Reply | undefined> {
  const { id, user } = setUserIn(database, args);
  const metadata = await database.requester.meta(id).catch(failAsRead);
  return metadata === undefined || metadata.user === user ? Number(metadata !== undefined) : undefined;
}

export async function setUser(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const command = setUserIn(database, args);
  const { userLimit: limit } = command;
  database.noteWrite();
  const { outcome } = await database.requester.execute<'set-user'>(command).catch(failWithHint);
  if (outcome !== 'rejected') return Number(outcome === 'set');
  const problem =
    limit?.whenFull === 'reject'
      ? `has reached the limit of ${limit.sessions} sessions`
      : `has over ${limits.sessionsPerUserMax} sessions, too many to keep a limit until SESSION.DELUSER deletes them`;
  throw new ReplyError(`USERLIMIT the user ${problem}: this one was deleted`);
}

/** The keys that a command covers: those with the PREFIX in the selected database, as far as the token may use them. */
function scopeIn(options: ReadonlyMap<string, Buffer>, { requester, number: db }: Database, command: string): Scope {
  const prefix = textIn(options.get('PREFIX'), 'prefix');
  const allowed = requester.principal.scope?.prefix ?? '';
  if (allowed.startsWith(prefix)) return { prefix: allowed, db };
  requireKeys(requester, command, [prefixOf(db) + prefix]);
  return { prefix, db };
}

/**
 * Filters that together match the user's keys in the scope, without a scan of other prefixes. With a prefix, the second one
 * matches the binary keys, whose IDs begin differently. No filter expresses database 0, so they may match more.
 */
function filtersOf(user: string, scope: Scope): ListFilter[] {
  return filtersOfScope(scope).map(({ prefix }) => (prefix === undefined ? { user } : { user, prefix }));
}

export async function list(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const user = textIn(args[1], 'user');
  const options = optionsIn(args, 2, { PREFIX: 1, WITHVALUES: 0, WITHSTATE: 0, WITHADDRESSES: 0 });
  const scope = scopeIn(options, database, 'session.list');
  const withData = options.has('WITHVALUES');
  const rows: Row[] = [];
  let valueBytes = 0;
  const listAt = async (filter: ListFilter): Promise<void> => {
    let cursor: string | null = null;
    do {
      const page: Answers['list'] = await database.requester
        .list(filter, { limit: limits.listLimitMax, cursor, withData })
        .catch(failAsRead);
      for (const { id, data, metadata } of page.items) {
        const key = isInScope(scope, id) ? keyOf(scope.db, id) : undefined;
        if (key === undefined) continue;
        const details = withData ? [data && bytesIn(data), deviceIn(metadata.tags)] : [];
        if (options.has('WITHSTATE')) details.push(loginStateOf(id, metadata.tags));
        const row: Row = [key, metadata.createdAt, metadata.lastAccessedAt, ...details.map(bulkOf)];
        if (options.has('WITHADDRESSES')) row.push(addressesIn(metadata.tags).map((address) => Buffer.from(address)));
        rows.push(row);
        valueBytes += data?.length ?? 0;
      }
      if (rows.length > LISTED_MAX) throw tooMany(`over ${LISTED_MAX} sessions`);
      if (valueBytes > LISTED_VALUE_BYTES_MAX) throw tooMany(`over ${LISTED_VALUE_BYTES_MAX} bytes of values`);
      cursor = page.cursor;
    } while (cursor !== null);
  };
  await Promise.all(filtersOf(user, scope).map(listAt));
  return rows.sort((left, right) => left[1] - right[1] || Buffer.compare(left[0], right[0]));
}

function bulkOf(value: Uint8Array | string | null | undefined): Buffer | null {
  return value === null || value === undefined ? null : Buffer.from(value);
}

function tooMany(what: string): ReplyError {
  return new ReplyError(`ERR the user has ${what}: use a longer PREFIX`);
}

export async function deleteUser(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const { requester, number } = database;
  const user = textIn(args[1], 'user');
  const options = optionsIn(args, 2, { PREFIX: 1, EXCEPT: 1, REASON: 1 });
  const scope = scopeIn(options, database, 'session.deluser');
  const kept = options.get('EXCEPT');
  const exceptId = kept === undefined ? null : idOf(number, kept);
  const command: RequestOf<'revoke-keys'> = { type: 'revoke-keys', user, ...scope, exceptId };
  const reason = reasonIn(options);
  const [, applicationPrefix] = /^(.*)login:$/s.exec(scope.prefix) ?? [];
  const closed =
    applicationPrefix === undefined ? undefined : closeTransition(requester, prefixOf(number) + applicationPrefix);
  database.noteWrite();
  const { deleted, left } = await requester.execute<'revoke-keys'>(command, reason).catch(failWithHint);
  await closed;
  if (left === 0) return deleted;
  return deleted + (await deleteUnindexed(requester, user, scope, exceptId, reason).catch(failAfter(deleted)));
}

/** Deletes the keys of a user who has more than the index lists. */
async function deleteUnindexed(
  requester: Requester,
  user: string,
  scope: Scope,
  exceptId: string | null,
  reason: ReturnType<typeof reasonIn>,
): Promise<number> {
  let deleted = 0;
  const deleteAt = async (filter: ListFilter): Promise<void> => {
    const isExact = exceptId === null && filter.prefix !== undefined;
    const except = (id: string): boolean => id === exceptId || !isInScope(scope, id);
    deleted += await requester
      .deleteMatching(filter, isExact ? reason : { ...reason, except })
      .catch(failAfter(deleted));
  };
  const [text = { user }, binary] = filtersOf(user, scope);
  const hasBinaryKeys = async (): Promise<boolean> =>
    binary !== undefined && (await requester.list(binary, { limit: 1 }).catch(failAfter(deleted))).items.length > 0;
  const hadBinaryKeys = await hasBinaryKeys();
  await deleteAt(text);
  if (binary === undefined || !(hadBinaryKeys || (await hasBinaryKeys()))) return deleted;
  await deleteAt(binary);
  // A binary key may have been renamed to a text meanwhile.
  await deleteAt({ user });
  return deleted;
}
