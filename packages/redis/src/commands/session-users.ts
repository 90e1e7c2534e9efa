/** Holdfast's own commands, which tie keys to users. They send the native operations, so they run on their own. */
import {
  type Answers,
  invalid,
  isInScope,
  isRequestError,
  limits,
  type RequestOf,
  reasonOf,
  type Scope,
  textOfBytes,
  type UserLimit,
} from '@holdfast/protocol';
import { Refusal } from '../execution/interruptions.ts';
import { replyErrorOf } from '../execution/problems.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import { idOf, keyOf, prefixOf } from '../values/ids.ts';
import { type KeyCommand, readsKey } from './call.ts';
import type { Database, DatabaseCommand } from './definition.ts';
import { SYNTAX_ERROR } from './expiry-options.ts';
import { failAfter } from './many-keys.ts';
import { integerIn } from './numbers-in-text.ts';
import { requireKeys } from './permissions.ts';

/** Bounds the reply of SESSION.LIST. */
const LISTED_MAX = 100_000;
const nothing = Buffer.alloc(0);

/** The options from the position `from` on, by name. @param arities the number of values of each option: 0 or 1 */
function optionsIn(args: readonly Buffer[], from: number, arities: Record<string, number>): Map<string, Buffer> {
  const options = new Map<string, Buffer>();
  for (let at = from; at < args.length; at += 1) {
    const name = args[at]?.toString('latin1', 0, 16).toUpperCase() ?? '';
    const value = arities[name] === 0 ? nothing : args[++at];
    if (arities[name] === undefined || value === undefined || options.has(name)) throw new ReplyError(SYNTAX_ERROR);
    options.set(name, value);
  }
  return options;
}

function textIn(bytes: Buffer | undefined, what: string): string {
  const text = textOfBytes(bytes ?? nothing);
  if (text === undefined) throw new ReplyError(`ERR the ${what} is not UTF-8 text: encode it, for example in hex`);
  return text;
}

function limitIn(options: ReadonlyMap<string, Buffer>, database: number): UserLimit | null {
  const given = options.get('LIMIT');
  if (given === undefined && options.size > 0) throw new ReplyError(`${SYNTAX_ERROR}: REJECT and PREFIX need a LIMIT`);
  if (given === undefined) return null;
  const sessions = Number(integerIn(given) ?? 0);
  if (sessions < 1 || sessions > limits.sessionsPerUserMax)
    throw new ReplyError(`ERR the LIMIT must be a number of sessions from 1 to ${limits.sessionsPerUserMax}`);
  const prefix = prefixOf(database) + textIn(options.get('PREFIX'), 'prefix');
  return { sessions, whenFull: options.has('REJECT') ? 'reject' : 'drop-oldest', ...(prefix !== '' && { prefix }) };
}

async function setUser({ requester, number }: Database, args: readonly Buffer[]): Promise<Reply> {
  const id = idOf(number, args[1] ?? nothing);
  requireKeys(requester, 'session.setuser', [id]);
  const user = textIn(args[2], 'user') || null;
  const limit = limitIn(optionsIn(args, 3, { LIMIT: 1, REJECT: 0, PREFIX: 1 }), number);
  const userLimit = user === null ? null : limit;
  const command: RequestOf<'set-user'> = { type: 'set-user', id, user, userLimit };
  // Applications send this command after every request, and it rarely changes anything. A read then suffices.
  const metadata = await requester.meta(id).catch(failAsRead);
  if (metadata === undefined || metadata.user === user) return Number(metadata !== undefined);
  const { outcome } = await requester.execute<'set-user'>(command).catch(failWithHint);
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

async function list(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const user = textIn(args[1], 'user');
  const scope = scopeIn(optionsIn(args, 2, { PREFIX: 1 }), database, 'session.list');
  const rows: [key: Buffer, createdAt: number, lastAccessedAt: number][] = [];
  try {
    for await (const { id, metadata } of database.requester.listAll({ user }, { pageSize: limits.listLimitMax })) {
      const key = isInScope(scope, id) ? keyOf(scope.db, id) : undefined;
      if (key !== undefined) rows.push([key, metadata.createdAt, metadata.lastAccessedAt]);
      if (rows.length > LISTED_MAX) throw invalid(`the user has over ${LISTED_MAX} sessions`, 'use a longer PREFIX');
    }
  } catch (error) {
    failAsRead(error);
  }
  return rows.sort((left, right) => left[1] - right[1] || Buffer.compare(left[0], right[0]));
}

async function deleteUser(database: Database, args: readonly Buffer[]): Promise<Reply> {
  const { requester, number } = database;
  const user = textIn(args[1], 'user');
  const options = optionsIn(args, 2, { PREFIX: 1, EXCEPT: 1 });
  const scope = scopeIn(options, database, 'session.deluser');
  const kept = options.get('EXCEPT');
  const exceptId = kept === undefined ? null : idOf(number, kept);
  const command: RequestOf<'revoke-keys'> = { type: 'revoke-keys', user, ...scope, exceptId };
  const { deleted, left }: Answers['revoke-keys'] = await requester.execute<'revoke-keys'>(command).catch(failWithHint);
  if (left === 0) return deleted;
  // The user has more sessions than the index lists.
  const except = (id: string): boolean => id === exceptId || !isInScope(scope, id);
  return deleted + (await requester.deleteMatching({ user }, { except }).catch(failAfter(deleted)));
}

/** The outcome of a read cannot be unknown. */
function failAsRead(error: unknown): never {
  throw isRequestError(error) && error.code === 'VALIDATION' ? failWithHint(error) : replyErrorOf(error, true);
}

function failWithHint(error: unknown): never {
  if (isRequestError(error) && reasonOf(error.failure) === 'unknown-operation')
    throw new ReplyError('ERR this needs release 0.9.0 or later: upgrade every member first');
  if (!isRequestError(error) || error.failure.code !== 'VALIDATION') throw error;
  throw new ReplyError(`ERR ${error.failure.problem}: ${error.failure.hint}`);
}

export const sessionUsers: readonly DatabaseCommand[] = [
  { kind: 'database', name: 'session.setuser', access: 'write', arity: -3, run: setUser },
  { kind: 'database', name: 'session.list', access: 'read', arity: -2, run: list },
  { kind: 'database', name: 'session.deluser', access: 'write', arity: -2, run: deleteUser },
];

/** Their stand-ins for scripts and transactions, which abort them. */
export const refusedSessionUsers: readonly KeyCommand[] = sessionUsers.map(({ name, arity }) => ({
  ...readsKey,
  name,
  arity,
  keys: [1, 0, 1],
  run() {
    throw new Refusal(
      `ERR ${name.toUpperCase()} cannot run in a transaction or script, and nothing was written: send it on its own`,
    );
  },
}));
