/**
 * Some commands count or delete all sessions of a user: `delete-by-user`, `revoke-sessions`, and writes with a per-user
 * session limit. If a scoped token sends one, the node wraps it in a command from this file, which restricts it to the
 * sessions in the token's scope. The reply is that of the wrapped command. The node also wraps a per-user limit with a
 * prefix if the user's index is incomplete, and then lists only the sessions with that prefix.
 */

import { boolean, bytes, each, integer, members, nested, request, response, text, texts } from '../../bytes/parts.ts';
import { sinceVersion } from '../../machine-versions.ts';
import { systemWrite } from '../definition.ts';

/**
 * A user's sessions in the token's scope. The node lists them before proposing the command, because the state machine
 * indexes only 1,000 sessions for each user.
 */
export interface ListedUser {
  readonly user: string;
  readonly ids: readonly string[];
  readonly isComplete: boolean;
}

export interface ScopedCommand<T extends string = 'scoped-write' | 'scoped-delete'> {
  readonly type: T;
  /** `prefix` and `db` are the token's scope. */
  readonly prefix: string;
  readonly db: number;
  readonly users: readonly ListedUser[];
  /** The wrapped command. */
  readonly operationCode: number;
  readonly body: Uint8Array;
}

const fields = {
  prefix: text,
  db: integer,
  users: nested(each(members({ user: text, ids: texts, isComplete: boolean }))),
  operationCode: integer,
  body: bytes,
};

export const scopedWrite = systemWrite({
  type: 'scoped-write',
  code: 140,
  since: sinceVersion.tokens,
  grows: true,
  usersOf: () => [],
  budget: 'writes',
  isDeletion: false,
  rewrites: false,
  request: request<ScopedCommand<'scoped-write'>>('scoped-write', fields),
  answer: response<Record<never, never>>({}),
});

/** Unlike `scoped-write`, it is accepted while disks are nearly full. */
export const scopedDelete = systemWrite({
  type: 'scoped-delete',
  code: 141,
  since: sinceVersion.tokens,
  usersOf: () => [],
  budget: 'deletions',
  isDeletion: true,
  rewrites: false,
  request: request<ScopedCommand<'scoped-delete'>>('scoped-delete', fields),
  answer: scopedWrite.answer,
});
