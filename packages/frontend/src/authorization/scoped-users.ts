/**
 * A user may have sessions outside a token's scope (its key prefix and database). To protect those, a write that
 * affects sessions by user name carries the scope into the Raft log. It also carries a list of the user's sessions, because
 * the per-user index may be full of others. A per-user limit with a prefix can need that list under any token.
 */
import {
  type Answers,
  type ClientCommand,
  databaseOf,
  isDeletion,
  type ListedUser,
  type ListFilter,
  limits,
  narrowToScope,
  type RequestSink,
  responseTo,
  type Scope,
  type ScopedCommand,
  usersOf,
} from '@holdfast/protocol';

/** The scope that a write is confined to, and the sessions that must be listed for it. */
export interface Confinement {
  readonly type: ScopedCommand['type'];
  /** Undefined if the token has none. */
  readonly scope: Scope | undefined;
  /** The prefix is that of a per-user limit. If it is empty, the list covers the scope. */
  readonly lists: readonly { readonly user: string; readonly prefix: string }[];
}

/**
 * Undefined if the command needs no list of sessions.
 */
export function confinementOf(
  command: ClientCommand,
  tokenScope: Scope | undefined,
  mayHaveUntracked: (user: string) => boolean,
): Confinement | undefined {
  const scope = tokenScope ?? databaseToList(command, mayHaveUntracked);
  const lists: Confinement['lists'][number][] = [];
  for (const change of usersOf(command)) {
    if (change.action === 'assign' && change.limit === null) continue;
    const { user } = change;
    const prefix = change.action === 'assign' ? (change.limit?.prefix ?? '') : '';
    if (scope === undefined && (prefix === '' || !mayHaveUntracked(user))) continue;
    if (!lists.some((list) => list.user === user && list.prefix === prefix)) lists.push({ user, prefix });
  }
  if (lists.length === 0) return undefined;
  return { type: isDeletion(command.type) ? 'scoped-delete' : 'scoped-write', scope, lists };
}

/** The limit of `set-user` covers one database, so without a prefix, that database is listed like a token's scope. */
function databaseToList(command: ClientCommand, mayHaveUntracked: (user: string) => boolean): Scope | undefined {
  if (command.type !== 'set-user' || command.user === null || command.userLimit === null || command.userLimit.prefix)
    return undefined;
  const db = databaseOf(command.id);
  return db >= 0 && mayHaveUntracked(command.user) ? { prefix: '', db } : undefined;
}

/**
 * Wraps a command that affects a user's sessions, adding the scope and the IDs of the listed sessions.
 * @throws {RequestError} when the sessions cannot be listed; nothing was written
 */
export async function scopedCommand(
  sink: RequestSink,
  { type, scope, lists: wanted }: Confinement,
  operationCode: number,
  body: Uint8Array,
  timeoutMs: number,
): Promise<ScopedCommand> {
  const listed = await Promise.all(
    wanted.map(async (filter) => {
      const narrowed = scope === undefined ? filter : narrowToScope(scope, filter);
      const { ids, isComplete } = await listIds(sink, narrowed, timeoutMs);
      // A listed session may move to an unindexed ID before a deletion is applied. The caller must then list again.
      const mayEscape = type === 'scoped-delete' && ids.length > 0;
      return { ...filter, ids, isComplete: isComplete && !mayEscape };
    }),
  );
  const users = listed.flatMap(({ prefix, ...list }) => (prefix === '' ? list : []));
  const lists = listed.filter(({ prefix }) => prefix !== '');
  const command = { type, prefix: scope?.prefix ?? '', db: scope?.db ?? 0, users, operationCode, body };
  return lists.length === 0 ? command : { ...command, prefixLimits: { isScoped: scope !== undefined, lists } };
}

/** @param filter undefined if no session can match */
async function listIds(
  sink: RequestSink,
  filter: ListFilter | undefined,
  timeoutMs: number,
): Promise<Omit<ListedUser, 'user'>> {
  if (filter === undefined) return { ids: [], isComplete: true };
  const query = { type: 'list', filter, limit: limits.sessionsPerUserMax, cursor: null } as const;
  const { items, cursor } = await responseTo<Answers['list']>((target) =>
    sink.submitQuery(query, timeoutMs, target, 0),
  );
  return { ids: items.map(({ id }) => id), isComplete: cursor === null };
}
