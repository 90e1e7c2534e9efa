/** Which sessions a request is meant to delete, whether or not the cluster holds them. */
import {
  type ClientCommand,
  databaseOf,
  idsOf,
  type RefreshCommand,
  type Request,
  type Scope,
} from '@holdfast/protocol';
import { idOf } from '@holdfast/redis/values';
import type { Resp } from '../redis/resp-client.ts';
import { isWithin, type Session } from './history.ts';
import type { Unit } from './redis-units.ts';
import { userWriteOf } from './user-commands.ts';

/** Begins the names of the users whose index may have overflowed. It can lack sessions even after most have ended. */
export const CROWDED_USER_PREFIX = 'crowded-';

export type Deletion =
  | { readonly id: string }
  /** Deletes a user's sessions, or everyone's (FLUSHDB, FLUSHALL) if `user` is absent. */
  | {
      readonly user?: string;
      readonly prefix: string;
      readonly scope: Scope | undefined;
      readonly isFlushdb?: boolean;
    };

export function covers(deletion: Deletion, id: string, session: Session): boolean {
  if ('id' in deletion) return deletion.id === id;
  const { user = session.user, prefix, scope } = deletion;
  if (deletion.isFlushdb && isLoginData(id, session)) return false;
  return user === session.user && id.startsWith(prefix) && isWithin(scope, id);
}

/** The simulated clients write no marker, so each key with that name is the server's. */
export function isLoginData(id: string, { user }: Session): boolean {
  return user === null ? id.endsWith(':transition') : /login:[dikt][0-9a-f]{31}$/.test(id);
}

/** The deletions that `result` acknowledges. `result` is undefined if the request failed with NOT_FOUND. */
export function acknowledgedBy(request: Request, result: object | undefined, scope: Scope | undefined): Deletion[] {
  if (request.type === 'take') return [{ id: request.id }];
  if (result === undefined || ('left' in result && result.left !== 0)) return [];
  if (request.type === 'delete') return request.ids.map((id) => ({ id }));
  // With an exception, it counts as a login instead, which spares the session that survives it.
  if (request.type === 'revoke-keys' && request.exceptId !== null) return [];
  if (request.type !== 'txn') return byUser(request, scope);
  const branch = 'succeeded' in result && result.succeeded ? request.thenDo : request.elseDo;
  return branch.flatMap((part) => acknowledgedBy(part, {}, scope));
}

export function acknowledgedByReply(unit: Unit, reply: Resp): Deletion[] {
  const ofUser = userWriteOf(unit);
  if (ofUser !== undefined) return typeof reply === 'number' ? acknowledgedBy(ofUser, {}, unit.principal.scope) : [];
  const replies = unit.isTransaction ? reply : [reply];
  if (!Array.isArray(replies)) return [];
  return unit.commands.flatMap(([name = '', ...keys], at) => {
    if (replies[at] instanceof Error) return [];
    if (!/^(del|unlink|getdel)$/.test(name)) return flushBy(unit, name);
    return keys.map((key) => ({ id: idOf(unit.database, Buffer.from(key, 'latin1')) }));
  });
}

/** The FLUSHALL and FLUSHDB calls in a command or transaction, including those in a script's arguments. */
export function flushesIn(unit: Unit): Deletion[] {
  return unit.commands.flat().flatMap((word) => flushBy(unit, word));
}

function flushBy({ principal, database }: Unit, name: string): Deletion[] {
  if (name !== 'flushall' && name !== 'flushdb') return [];
  const isFlushdb = name === 'flushdb';
  return [{ prefix: '', scope: principal.scope ?? (isFlushdb ? { db: database, prefix: '' } : undefined), isFlushdb }];
}

/**
 * The deletions of all of a user's sessions that a command may cause. A write with a per-user limit of one session
 * counts too, if it drops the user's other sessions.
 */
export function possiblyByUser(command: ClientCommand | RefreshCommand, scope: Scope | undefined): Deletion[] {
  if (command.type === 'txn')
    return [...command.thenDo, ...command.elseDo].flatMap((part) => possiblyByUser(part, scope));
  const labels = command.type === 'save' ? command.labels : 'userLimit' in command ? command : null;
  if (labels === null) return byUser(command, scope);
  const { user, userLimit } = labels;
  const endsOthers = userLimit?.sessions === 1 && userLimit.whenFull === 'drop-oldest';
  const within = command.type === 'set-user' ? (scope ?? { db: databaseOf(command.id), prefix: '' }) : scope;
  return user !== null && endsOthers ? [{ user, prefix: userLimit.prefix ?? '', scope: within }] : [];
}

/** Whether a command that has run ends all of its user's sessions but one. */
export function isLogin(command: ClientCommand | RefreshCommand, hasWritten: boolean): boolean {
  if (command.type === 'revoke-keys') return command.exceptId !== null;
  return hasWritten && ['store', 'save', 'set-user'].includes(command.type);
}

export function idsNamedBy(command: ClientCommand | RefreshCommand): readonly string[] {
  return command.type === 'refresh' ? [command.id] : idsOf(command);
}

function byUser(request: Request | RefreshCommand, scope: Scope | undefined): Deletion[] {
  if (request.type === 'delete-by-user') return [{ user: request.user, prefix: '', scope }];
  if (request.type === 'revoke-keys') {
    const { user, db, prefix } = request;
    const narrower = scope?.prefix.startsWith(prefix) ? scope : { db, prefix };
    const isShared = scope === undefined || (scope.db === db && narrower.prefix.startsWith(scope.prefix));
    return isShared ? [{ user, prefix: '', scope: narrower }] : [];
  }
  return request.type === 'revoke-sessions' ? [{ user: request.user, prefix: request.prefix, scope }] : [];
}
