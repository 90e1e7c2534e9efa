/**
 * A user may have sessions outside a token's scope (its key prefix and database). To protect those, a write that
 * affects sessions by user name carries the scope into the Raft log.
 */
import {
  type Answers,
  affectedUsers,
  type ClientCommand,
  isDeletion,
  type ListedUser,
  limits,
  narrowToScope,
  operationCodes,
  type RequestSink,
  responseTo,
  type Scope,
  type ScopedCommand,
} from '@holdfast/protocol';

/**
 * Wraps a command that affects a user's sessions, adding the scope and the IDs of that user's sessions within it.
 * @throws {RequestError} when the sessions cannot be listed; nothing was written
 */
export async function scopedCommand(
  sink: RequestSink,
  scope: Scope,
  command: ClientCommand,
  body: Uint8Array,
  timeoutMs: number,
): Promise<ScopedCommand> {
  const users = await Promise.all(affectedUsers(command).map((user) => listUser(sink, scope, user, timeoutMs)));
  const type = isDeletion(command.type) ? 'scoped-delete' : 'scoped-write';
  return { type, prefix: scope.prefix, db: scope.db, users, operationCode: operationCodes[command.type], body };
}

async function listUser(sink: RequestSink, scope: Scope, user: string, timeoutMs: number): Promise<ListedUser> {
  const filter = { ...narrowToScope(scope, {}), user };
  const query = { type: 'list', filter, limit: limits.sessionsPerUserMax, cursor: null } as const;
  const { items, cursor } = await responseTo<Answers['list']>((target) =>
    sink.submitQuery(query, timeoutMs, target, 0),
  );
  return { user, ids: items.map(({ id }) => id), isComplete: cursor === null };
}
