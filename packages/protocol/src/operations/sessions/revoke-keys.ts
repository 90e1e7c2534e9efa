import { integer, request, text, textOrNull } from '../../bytes/parts.ts';
import { prefixOf } from '../../keys/key-ids.ts';
import { checkId, checkText } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';
import { sinceVersion } from '../../machine-versions.ts';
import { checkScope } from '../cluster/tokens.ts';
import { write } from '../definition.ts';
import type { Scope } from '../shared/scope.ts';
import { revokeSessions } from './revoke-sessions.ts';

/** Like `revoke-sessions`, for the keys with a prefix in one Redis database, and with an exception. */
export interface RevokeKeysCommand extends Scope {
  readonly type: 'revoke-keys';
  readonly user: string;
  /** The ID of a session that is kept. */
  readonly exceptId: string | null;
}

export const revokeKeys = write({
  type: 'revoke-keys',
  code: 35,
  access: 'write',
  keys: 'user',
  since: sinceVersion.keyUsers,
  grows: false,
  createdIdsOf: () => [],
  deletedIdsOf: () => [],
  usersOf: ({ user, db, prefix }) => [{ action: 'revoke', user, prefix: prefixOf(db) + prefix }],
  budget: 'deletions',
  isDeletion: true,
  rewrites: false,
  request: request<RevokeKeysCommand>('revoke-keys', { user: text, db: integer, prefix: text, exceptId: textOrNull }),
  check({ user, db, prefix, exceptId }) {
    checkText(user, 'the user', limits.userBytesMax);
    checkScope(prefix === '' ? null : prefix, db);
    if (exceptId !== null) checkId(exceptId);
  },
  answer: revokeSessions.answer,
});
