/** Per-user session limits, deletions by user, and `delete-unchanged`. */

import {
  type Failure,
  isInScope,
  type ListedUser,
  prefixOf,
  type RequestOf,
  sinceVersion,
  type UserLimit,
} from '@holdfast/protocol';
import { hashId } from '../hash.ts';
import { logicalBytes } from '../records/session-record.ts';
import type { UserIndex } from '../records/user-indexes.ts';
import type { Reply, SessionRecord } from '../types.ts';
import { type Context, done, notFound, peekLive, refused } from './context.ts';
import { causeOfRevocation } from './end-causes.ts';
import { removeByIds, removeWithinBudget } from './remove-within-budget.ts';
import { LOOKUP_BYTES } from './work-meter.ts';

/**
 * An extra work charge that limits a transaction, like a log entry, to about 30,000 lookups, because each one may read
 * the disk.
 */
const ATOMIC_LOOKUP_SURCHARGE_BYTES = 3 * LOOKUP_BYTES;

/** This refusal is not cached, so the retry carries a new list. */
export const mustList: Failure = {
  code: 'OVERLOADED',
  problem: "the node must list the user's sessions to keep their limit",
};

type Age = Pick<SessionRecord, 'id' | 'createdAt' | 'createdRevision'>;

/**
 * Enforces the limit before a session is assigned to the user `to`, by refusing or by removing the oldest sessions.
 * @param from the session's current user, if any
 * @param isCounted narrows the limit to some of the user's sessions
 * @param order sorts the oldest sessions first
 * @returns the refusal, or undefined if the session may be assigned
 */
export function enforceUserLimit(
  context: Context,
  id: string,
  from: string | null,
  to: string | null,
  limit: UserLimit | null,
  isCounted?: (id: string) => boolean,
  order = context.state.version >= sinceVersion.oldestByTime ? byCreationTime : byRevision,
): Reply | undefined {
  if (limit === null || to === null || from === to) return undefined;
  const { scope, state } = context;
  const limitPrefix = limit.prefix ?? '';
  const exactScope = state.version >= sinceVersion.exactScopedLimits ? scope : undefined;
  const isListed = limitPrefix !== '' || exactScope !== undefined;
  const sessions = isListed ? listedSessions(context, to, limitPrefix) : sessionsOf(context, to);
  if (sessions === undefined) return refused(mustList);
  const { ids, untracked } = sessions;
  // The IDs of untracked sessions are unknown, so any of them may have the limit's prefix.
  if (untracked > 0) return refused(tooMany(to, ids.length + untracked));
  if (isListed || isCounted !== undefined) {
    const prefix = scope?.prefix.startsWith(limitPrefix) ? scope.prefix : limitPrefix;
    const isWithin = (other: string): boolean =>
      exactScope === undefined
        ? other.startsWith(prefix)
        : other.startsWith(limitPrefix) && isInScope(exactScope, other);
    context.admitted?.push({ id, user: to, isCounted: (other) => isWithin(other) && isCounted?.(other) !== false });
  }
  // Keep only IDs and ages, because the records together can be large.
  const live: Age[] = [];
  for (const other of ids) {
    if (!other.startsWith(limitPrefix) || isCounted?.(other) === false) continue;
    if (context.isAtomic === true) context.work.charge(ATOMIC_LOOKUP_SURCHARGE_BYTES);
    const record = other === id ? undefined : peekLive(context, other);
    if (record !== undefined)
      live.push({ id: other, createdAt: record.createdAt, createdRevision: record.createdRevision });
  }
  const surplus = live.length + 1 - limit.sessions;
  if (surplus <= 0) return undefined;
  if (limit.whenFull === 'reject') return refused({ code: 'USER_LIMIT', user: to, sessionsMax: limit.sessions });
  const oldest = live.sort(order).slice(0, surplus);
  removeByIds(
    { ...context, isAtomic: true },
    oldest.map((each) => each.id),
    () => 'user-limit',
  );
  return undefined;
}

/**
 * Indexes the sessions that a command has admitted under limits with a prefix or a scope, even if the user's index is full. A
 * concurrent login's list lacks them, so that login must find them in the index.
 */
export function trackAdmitted({ admitted = [], changes, contents }: Context, reply: Reply): void {
  const { userIndexes } = contents.live;
  for (let login = admitted.shift(); login !== undefined; login = admitted.shift()) {
    const { id, user, isCounted } = login;
    if (reply.ok && userIndexes.hasUntracked(user) && changes.peek(id, hashId(id))?.user === user)
      userIndexes.track(user, id, isCounted);
  }
}

export function runDeleteByUser(context: Context, { user }: RequestOf<'delete-by-user'>): Reply {
  const { ids, untracked } = sessionsOf(context, user);
  const isAtomic = context.state.version >= sinceVersion.atomicRevocation;
  const { deleted, left } = removeByIds({ ...context, isAtomic }, ids, () => 'revoked');
  return done('delete-by-user', { deleted, left: untracked + left });
}

/** Deletes a user's indexed sessions with this ID prefix. It is atomic, so that none escapes by being moved or copied. */
export function runRevokeSessions(context: Context, { user, prefix }: RequestOf<'revoke-sessions'>): Reply {
  const { ids, untracked } = sessionsOf(context, user);
  const matching = ids.filter((id) => id.startsWith(prefix));
  const { deleted } = removeByIds({ ...context, isAtomic: true }, matching, causeOfRevocation(prefix, null));
  return done('revoke-sessions', { deleted, left: untracked });
}

export function runRevokeKeys(context: Context, command: RequestOf<'revoke-keys'>): Reply {
  const { changes, scope } = context;
  const isVisible = (id: string): boolean => scope === undefined || isInScope(scope, id);
  const missing = command.requiredIds?.find((id) => !isVisible(id) || !peekLive(context, id));
  if (missing !== undefined) return notFound(missing);
  const { ids, untracked } = sessionsOf(context, command.user);
  const kept = command.exceptId === null ? [] : [command.exceptId, ...(command.requiredIds ?? [])];
  const isOwn = (id: string): boolean => isVisible(id) && changes.peek(id, hashId(id))?.user === command.user;
  const known = new Set([...ids, ...(command.candidateIds ?? []).filter(isOwn)]);
  const matching = [...known].filter((id) => !kept.includes(id) && isInScope(command, id));
  const causeOf = causeOfRevocation(prefixOf(command.db) + command.prefix, command.exceptId);
  const { deleted } = removeByIds({ ...context, isAtomic: true }, matching, causeOf);
  return done('revoke-keys', { deleted, left: untracked });
}

export function runDeleteUnchanged(context: Context, { sessions }: RequestOf<'delete-unchanged'>): Reply {
  let deleted = 0;
  let changed = 0;
  const left = removeWithinBudget(context, sessions, ({ id, revision }) => {
    const record = peekLive(context, id);
    if (record === undefined) return 0;
    if (record.revision !== revision) {
      changed += 1;
      return 0;
    }
    context.changes.remove(record, 'deleted-by-filter');
    deleted += 1;
    return logicalBytes(record);
  });
  return done('delete-unchanged', { deleted, changed, left });
}

/**
 * The user's sessions within the token's scope. The per-user index is bounded, and may be full of sessions from other
 * scopes. If the index is incomplete, the session IDs that the command carries in `scope.users` are added.
 */
function sessionsOf(
  { changes, scope }: Context,
  user: string,
  listed: ListedUser | undefined = scope?.users.find((each) => each.user === user),
): UserIndex {
  const userIndex = changes.userIndexOf(user);
  if (scope === undefined && listed === undefined) return userIndex;
  const tracked = userIndex.ids.filter((id) => scope === undefined || isInScope(scope, id));
  if (userIndex.untracked === 0) return { ids: tracked, untracked: 0 };
  const current = listed?.ids.filter((id) => changes.peek(id, hashId(id))?.user === user) ?? [];
  return { ids: [...new Set([...tracked, ...current])], untracked: listed?.isComplete === true ? 0 : 1 };
}

/**
 * Like `sessionsOf`, with the list for a limit's prefix, or for the scope if the prefix is empty. Undefined if that list is needed,
 * but is missing or outdated: a listed session that is gone may have moved to an ID that is in neither the list nor the index.
 */
function listedSessions(context: Context, user: string, prefix: string): UserIndex | undefined {
  const { applied, contents, prefixLimits, scope } = context;
  if (!contents.live.userIndexes.hasUntracked(user)) return sessionsOf(context, user);
  const listed =
    prefix === ''
      ? scope?.users.find((each) => each.user === user)
      : prefixLimits?.lists.find((each) => each.user === user && each.prefix === prefix);
  const isCurrent = listed?.ids.every((id) => applied.peek(id, hashId(id))?.user === user);
  return isCurrent ? sessionsOf(context, user, listed) : undefined;
}

/** Sessions created by one transaction share a revision, so their IDs break the tie deterministically. */
function byRevision(left: Age, right: Age): number {
  return left.createdRevision - right.createdRevision || (left.id < right.id ? -1 : 1);
}

/** Unlike the revision, the creation time survives a restore. */
export function byCreationTime(left: Age, right: Age): number {
  return left.createdAt - right.createdAt || byRevision(left, right);
}

function tooMany(user: string, sessions: number) {
  return {
    code: 'VALIDATION',
    problem: `user ${user} has ${sessions} sessions, too many to keep a limit`,
    hint: `delete them first: delete --user ${user}`,
  } as const;
}
