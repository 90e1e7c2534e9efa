/**
 * Some commands count or delete all sessions of a user: `delete-by-user`, `revoke-sessions`, and writes with a per-user
 * session limit. If a scoped token sends one, the node wraps it in a command from this file, which restricts it to the
 * sessions in the token's scope. The reply is that of the wrapped command. The node also wraps any other token's
 * per-user limit with a prefix if the user's index is incomplete, to add a list of the sessions with that prefix.
 */

import {
  boolean,
  bytes,
  each,
  integer,
  members,
  nested,
  type Part,
  request,
  response,
  text,
  texts,
  trailing,
} from '../../bytes/parts.ts';
import { decodesVersion, sinceVersion } from '../../machine-versions.ts';
import { systemWrite } from '../definition.ts';
import type { Scope } from '../shared/scope.ts';

/**
 * A user's sessions in the token's scope. The node lists them before proposing the command, because the state machine
 * indexes only 1,000 sessions for each user.
 */
export interface ListedUser {
  readonly user: string;
  readonly ids: readonly string[];
  readonly isComplete: boolean;
}

interface PrefixLimits {
  /** If false, the token has no scope, and the command's `prefix` and `db` are ignored. */
  readonly isScoped: boolean;
  /** The sessions that count towards each per-user limit with a prefix. */
  readonly lists: readonly (ListedUser & { readonly prefix: string })[];
}

export interface ScopedCommand<T extends string = 'scoped-write' | 'scoped-delete'> {
  readonly type: T;
  /** `prefix` and `db` are the token's scope. */
  readonly prefix: string;
  readonly db: number;
  /** For deletions by user, and limits without a prefix. */
  readonly users: readonly ListedUser[];
  /** The wrapped command. */
  readonly operationCode: number;
  readonly body: Uint8Array;
  readonly prefixLimits?: PrefixLimits | undefined;
}

/** Undefined if the token has no scope. */
export function scopeOfCommand({ prefix, db, prefixLimits }: ScopedCommand): Scope | undefined {
  return prefixLimits?.isScoped === false ? undefined : { prefix, db };
}

const listedUser = { user: text, ids: texts, isComplete: boolean };
const { write, read } = trailing(
  nested(members<PrefixLimits>({ isScoped: boolean, lists: each(members({ prefix: text, ...listedUser })) })),
);
const prefixLimits: Part<PrefixLimits | undefined> = {
  write,
  read: (from, name) => (decodesVersion(sinceVersion.limitPrefix) ? read(from, name) : undefined),
};

const fields = {
  prefix: text,
  db: integer,
  users: nested(each(members<ListedUser>(listedUser))),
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
  request: request<ScopedCommand<'scoped-write'>>('scoped-write', { ...fields, prefixLimits }),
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
  request: request<Omit<ScopedCommand<'scoped-delete'>, 'prefixLimits'>>('scoped-delete', fields),
  answer: scopedWrite.answer,
});
