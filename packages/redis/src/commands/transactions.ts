/** MULTI, EXEC and WATCH. `CommandRouter` queues the commands between MULTI and EXEC. */

import type { Answers, StateView } from '@holdfast/protocol';
import type { ClientSession } from '../connection/client-session.ts';
import { Transaction } from '../connection/transaction.ts';
import { KEY_BYTES_MAX } from '../protocol/limits.ts';
import { nullList, ok, ReplyError } from '../protocol/reply.ts';
import { idOf } from '../values/ids.ts';
import type { ConnectionCommand } from './definition.ts';
import { requireKeys } from './permissions.ts';

/** Limited because EXEC checks every watched key on the leader. */
export const WATCHED_KEYS_MAX = 100_000;
/** Marks a failed WATCH among a connection's watched keys. No key has an empty ID. */
const FAILED_ID = '';

/**
 * Makes the next EXEC abort, after a WATCH failed for a reason that Redis does not have. A client that has pipelined
 * its transaction would otherwise run it without its condition.
 */
export function failWatch({ watched }: Pick<ClientSession, 'watched'>): void {
  watched.set(FAILED_ID, { id: FAILED_ID, revision: 0, expiresAt: null });
}

const multi: ConnectionCommand['run'] = (session) => {
  if (session.transaction !== undefined) throw new ReplyError('ERR MULTI calls can not be nested');
  session.transaction = new Transaction(session.database);
  return ok;
};

const exec: ConnectionCommand['run'] = (session) => {
  const { transaction, watched } = session;
  if (transaction === undefined) throw new ReplyError('ERR EXEC without MULTI');
  session.transaction = undefined;
  transaction.watched = [...watched.values()];
  const hasFailedWatch = watched.has(FAILED_ID);
  watched.clear();
  if (!transaction.isBroken && !hasFailedWatch) return transaction;
  session.database = transaction.databaseBefore;
  if (transaction.isBroken) throw new ReplyError('EXECABORT Transaction discarded because of previous errors.');
  return nullList;
};

const discard: ConnectionCommand['run'] = (session) => {
  if (session.transaction === undefined) throw new ReplyError('ERR DISCARD without MULTI');
  session.database = session.transaction.databaseBefore;
  session.transaction = undefined;
  session.watched.clear();
  return ok;
};

/** The state that WATCH records. It is the same on every node, so it stays valid when a proxy switches nodes. */
export function watchedIn(view: StateView, ids: readonly string[]): Answers['redis-watch'] {
  const expiries = ids.map((id) => {
    const found = view.read(id, false);
    return found === null ? 0 : found.metadata.expiresAt;
  });
  return { revision: view.revision, expiries };
}

const watch: ConnectionCommand['run'] = async (session, args) => {
  if (session.transaction !== undefined) throw new ReplyError('ERR WATCH inside MULTI is not allowed');
  // `idOf` refuses a key that is too long. Watch the other keys first, so that a pipelined EXEC keeps its condition.
  const validArgs = args.filter(({ length }) => length <= KEY_BYTES_MAX);
  if (validArgs.length > 1 && validArgs.length < args.length) await watch(session, validArgs);
  const ids = [...new Set(args.slice(1).map((key) => idOf(session.database, key)))];
  requireKeys(session.requester, 'watch', ids);
  const { watched } = session;
  if (watched.size + ids.filter((id) => !watched.has(id)).length > WATCHED_KEYS_MAX) {
    failWatch(session);
    throw new ReplyError(`ERR a connection can watch at most ${WATCHED_KEYS_MAX} keys: send UNWATCH, and watch fewer`);
  }
  const { revision, expiries } = await session.server.cluster.watch(session.requester, ids).catch((error) => {
    failWatch(session);
    throw error;
  });
  for (const [at, id] of ids.entries())
    if (!watched.has(id)) watched.set(id, { id, revision, expiresAt: expiries[at] ?? null });
  return ok;
};

const unwatch: ConnectionCommand['run'] = ({ watched }) => {
  watched.clear();
  return ok;
};

const unqueued = { kind: 'connection', access: 'monitor', inTransaction: 'unqueued' } as const;

export const transactions: readonly ConnectionCommand[] = [
  { ...unqueued, name: 'multi', arity: 1, run: multi },
  { ...unqueued, name: 'exec', arity: 1, run: exec },
  { ...unqueued, name: 'discard', arity: 1, run: discard },
  { ...unqueued, name: 'watch', access: 'read', arity: -2, isAlone: true, run: watch },
  { kind: 'connection', access: 'monitor', name: 'unwatch', arity: 1, run: unwatch },
];
