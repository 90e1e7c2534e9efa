/**
 * A user may have sessions outside a token's scope (its key prefix and database). To protect those, a write that
 * affects sessions by user name carries the scope into the Raft log. It also carries a list of the user's sessions, because
 * the per-user index may be full of others. A per-user limit with a prefix can need that list under any token.
 */
import {
  type Answers,
  affectedUsers,
  type ClientCommand,
  isDeletion,
  type ListedUser,
  type ListFilter,
  limits,
  narrowToScope,
  prefixLimitsOf,
  type RequestSink,
  responseTo,
  type Scope,
  type ScopedCommand,
} from '@holdfast/protocol';

/** The scope that a write is confined to, and the sessions that must be listed for it. */
export interface Confinement {
  readonly type: ScopedCommand['type'];
  readonly scope: Scope;
  readonly filters: readonly (ListFilter & { readonly user: string })[];
}

/**
 * Undefined if the command needs no list of sessions.
 * @param scope that of the token, if it has one
 */
export function confinementOf(
  command: ClientCommand,
  scope: Scope | undefined,
  mayHaveUntracked: (user: string) => boolean,
): Confinement | undefined {
  const limited = prefixLimitsOf(command);
  if (scope === undefined) {
    if (!limited.some(({ user }) => mayHaveUntracked(user))) return undefined;
    return { type: 'scoped-write', scope: { prefix: '', db: 0 }, filters: limited };
  }
  const inScope = (user: string) => ({ ...narrowToScope(scope, {}), user });
  // The scope may hold more of a user's sessions than a list can, so list only those that count towards the limits.
  const filters =
    limited.length > 0
      ? limited.map((filter) => narrowToScope(scope, filter) ?? inScope(filter.user))
      : affectedUsers(command).map(inScope);
  if (filters.length === 0) return undefined;
  return { type: isDeletion(command.type) ? 'scoped-delete' : 'scoped-write', scope, filters };
}

/**
 * Wraps a command that affects a user's sessions, adding the scope and the IDs of the listed sessions.
 * @throws {RequestError} when the sessions cannot be listed; nothing was written
 */
export async function scopedCommand(
  sink: RequestSink,
  { type, scope, filters }: Confinement,
  operationCode: number,
  body: Uint8Array,
  timeoutMs: number,
): Promise<ScopedCommand> {
  const users = new Map<string, ListedUser>();
  const lists = await Promise.all(filters.map((filter) => listUser(sink, filter, timeoutMs)));
  // A transaction can limit one user under several prefixes.
  for (const { user, ids, isComplete } of lists) {
    const earlier = users.get(user) ?? { ids: [], isComplete };
    users.set(user, {
      user,
      ids: [...new Set([...earlier.ids, ...ids])],
      isComplete: isComplete && earlier.isComplete,
    });
  }
  return { type, prefix: scope.prefix, db: scope.db, users: [...users.values()], operationCode, body };
}

async function listUser(
  sink: RequestSink,
  filter: Confinement['filters'][number],
  timeoutMs: number,
): Promise<ListedUser> {
  const query = { type: 'list', filter, limit: limits.sessionsPerUserMax, cursor: null } as const;
  const { items, cursor } = await responseTo<Answers['list']>((target) =>
    sink.submitQuery(query, timeoutMs, target, 0),
  );
  return { user: filter.user, ids: items.map(({ id }) => id), isComplete: cursor === null };
}
