/** The commands that tie existing keys to users, and list and delete a user's keys. */
import { deleteUserKeys, listUserKeys } from '@holdfast/logins';
import { addressesIn, deviceIn, limits, loginStateOf, type RequestOf, type UserLimit } from '@holdfast/protocol';
import { type Reply, ReplyError } from '../../protocol/reply.ts';
import { idOf, keyOf, prefixOf } from '../../values/ids.ts';
import { textIn as bytesIn } from '../../values/text-value.ts';
import type { Database } from '../definition.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { idIn, Options, reasonIn, scopeIn, sessionsIn, textIn } from './arguments.ts';
import { fail, failAsRead } from './failures.ts';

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
  const limit = limitIn(new Options(args, 3, { LIMIT: 1, REJECT: 0, PREFIX: 1 }), database.number);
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
  const { outcome } = await database.requester.execute<'set-user'>(command).catch(fail);
  if (outcome !== 'rejected') return Number(outcome === 'set');
  const problem =
    limit?.whenFull === 'reject'
      ? `has reached the limit of ${limit.sessions} sessions`
      : `has over ${limits.sessionsPerUserMax} sessions, too many to keep a limit until SESSION.DELUSER deletes them`;
  throw new ReplyError(`USERLIMIT the user ${problem}: this one was deleted`);
}

export async function list(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const user = textIn(args[1], 'user');
  const options = new Options(args, 2, { PREFIX: 1, WITHVALUES: 0, WITHSTATE: 0, WITHADDRESSES: 0 });
  const scope = scopeIn(options.get('PREFIX'), database, 'session.list');
  const withData = options.has('WITHVALUES');
  const rows: Row[] = [];
  for (const { id, data, metadata } of await listUserKeys(database.requester, user, [scope], withData).catch(fail)) {
    const key = keyOf(scope.db, id);
    if (key === undefined) continue;
    const details = withData ? [data && bytesIn(data), deviceIn(metadata.tags)] : [];
    if (options.has('WITHSTATE')) details.push(loginStateOf(id, metadata.tags));
    const row: Row = [key, metadata.createdAt, metadata.lastAccessedAt, ...details.map(bulkOf)];
    if (options.has('WITHADDRESSES')) row.push(addressesIn(metadata.tags).map((address) => Buffer.from(address)));
    rows.push(row);
  }
  return rows.sort((left, right) => left[1] - right[1] || Buffer.compare(left[0], right[0]));
}

function bulkOf(value: Uint8Array | string | null | undefined): Buffer | null {
  return value === null || value === undefined ? null : Buffer.from(value);
}

export async function deleteUser(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const user = textIn(args[1], 'user');
  const options = new Options(args, 2, { PREFIX: 1, EXCEPT: 1, REASON: 1 });
  const scope = scopeIn(options.get('PREFIX'), database, 'session.deluser');
  const kept = options.get('EXCEPT');
  const exceptId = kept === undefined ? null : idOf(database.number, kept);
  database.noteWrite();
  return await deleteUserKeys(
    database.requester,
    { type: 'revoke-keys', user, ...scope, exceptId },
    reasonIn(options),
  ).catch(fail);
}
