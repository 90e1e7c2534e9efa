/** User names are shared by all scopes, so a write that affects a user's other sessions carries its scope into the log. */
import {
  type Answers,
  affectedUsers,
  type ClientCommand,
  type ListedUser,
  limits,
  narrowToScope,
  operationCodes,
  RequestError,
  type RequestSink,
  type Scope,
  type ScopedCommand,
} from '@holdfast/protocol';

/**
 * Wraps a command for which `affectedUsers` is not empty.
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
  const isDeletion = command.type === 'delete-by-user' || command.type === 'revoke-sessions';
  const type = isDeletion ? 'scoped-delete' : 'scoped-write';
  return { type, prefix: scope.prefix, db: scope.db, users, operationCode: operationCodes[command.type], body };
}

function listUser(sink: RequestSink, scope: Scope, user: string, timeoutMs: number): Promise<ListedUser> {
  const filter = { ...narrowToScope(scope, {}), user };
  return new Promise((resolve, reject) => {
    sink.submitQuery(
      { type: 'list', filter, limit: limits.sessionsPerUserMax, cursor: null },
      timeoutMs,
      {
        reply(_number, _operation, answer) {
          const { items, cursor } = answer as Answers['list'];
          resolve({ user, ids: items.map(({ id }) => id), isComplete: cursor === null });
        },
        fail: (_number, failure) => reject(new RequestError(failure)),
      },
      0,
    );
  });
}
