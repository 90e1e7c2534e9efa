/** Commands around transactions. What stands between MULTI and EXEC is queued by the connection. */

import { Transaction, Watch } from '../connection/transaction.ts';
import { ok, ReplyError } from '../protocol/reply.ts';
import { idOf } from '../values/ids.ts';
import type { ConnectionCommand } from './definition.ts';
import { requireKeys } from './permissions.ts';

const multi: ConnectionCommand['run'] = (session) => {
  if (session.transaction !== undefined) throw new ReplyError('ERR MULTI calls can not be nested');
  session.transaction = new Transaction(session.requester, session.database);
  return ok;
};

const exec: ConnectionCommand['run'] = (session) => {
  const { transaction, watched } = session;
  if (transaction === undefined) throw new ReplyError('ERR EXEC without MULTI');
  session.transaction = undefined;
  const seen = new Map(watched);
  watched.clear();
  if (transaction.isBroken) {
    session.database = transaction.databaseBefore;
    throw new ReplyError('EXECABORT Transaction discarded because of previous errors.');
  }
  transaction.seal(seen);
  return transaction;
};

const discard: ConnectionCommand['run'] = (session) => {
  if (session.transaction === undefined) throw new ReplyError('ERR DISCARD without MULTI');
  session.database = session.transaction.databaseBefore;
  session.transaction = undefined;
  session.watched.clear();
  return ok;
};

const watch: ConnectionCommand['run'] = (session, args) => {
  if (session.transaction !== undefined) throw new ReplyError('ERR WATCH inside MULTI is not allowed');
  const ids = args.slice(1).map((key) => idOf(session.database, key));
  requireKeys(session.requester, 'watch', ids);
  return new Watch(session.requester, ids, session.watched);
};

const unwatch: ConnectionCommand['run'] = ({ watched }) => {
  watched.clear();
  return ok;
};

export const transactions: readonly ConnectionCommand[] = [
  { kind: 'connection', access: 'monitor', name: 'multi', arity: 1, inTransaction: 'unqueued', run: multi },
  { kind: 'connection', access: 'monitor', name: 'exec', arity: 1, inTransaction: 'unqueued', run: exec },
  { kind: 'connection', access: 'monitor', name: 'discard', arity: 1, inTransaction: 'unqueued', run: discard },
  { kind: 'connection', access: 'read', name: 'watch', arity: -2, inTransaction: 'unqueued', run: watch },
  { kind: 'connection', access: 'monitor', name: 'unwatch', arity: 1, run: unwatch },
];
