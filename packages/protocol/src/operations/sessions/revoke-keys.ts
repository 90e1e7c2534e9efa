import { integer, type Part, request, text, textOrNull, texts, trailing } from '../../bytes/parts.ts';
import { invalid } from '../../errors.ts';
import { prefixOf } from '../../keys/key-ids.ts';
import { DEVICE_ID_LENGTH, loginKeyOf } from '../../keys/login-records.ts';
import { checkHowMany, checkId, checkText } from '../../limits/check-values.ts';
import { limits } from '../../limits/limits.ts';
import { decodesVersion, sinceVersion } from '../../machine-versions.ts';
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
  /**
   * Unless all of these sessions exist, within the token's scope, the command fails with NOT_FOUND and deletes nothing. With an
   * `exceptId`, they are kept too.
   */
  readonly requiredIds?: readonly string[] | undefined;
  /**
   * Sessions that the user's index may lack. Each is treated like an indexed one, if it has this user. The encoding needs
   * `requiredIds` before them.
   */
  readonly candidateIds?: readonly string[] | undefined;
}

const trailingIds = trailing(texts);
const newerIds: Part<readonly string[] | undefined> = {
  write: trailingIds.write,
  read: (from, name) => (decodesVersion(sinceVersion.requiredIds) ? trailingIds.read(from, name) : undefined),
};

export const revokeKeys = write({
  type: 'revoke-keys',
  code: 35,
  access: 'write',
  keys: 'user',
  since: sinceVersion.keyUsers,
  sinceOf: ({ requiredIds }: RevokeKeysCommand) => (requiredIds ? sinceVersion.requiredIds : sinceVersion.keyUsers),
  grows: false,
  createdIdsOf: () => [],
  deletedIdsOf: () => [],
  usersOf: ({ user, db, prefix }) => [{ action: 'revoke', user, prefix: prefixOf(db) + prefix }],
  budget: 'deletions',
  isDeletion: true,
  rewrites: false,
  request: request<RevokeKeysCommand>('revoke-keys', {
    user: text,
    db: integer,
    prefix: text,
    exceptId: textOrNull,
    requiredIds: newerIds,
    candidateIds: newerIds,
  }),
  check({ user, db, prefix, exceptId, requiredIds, candidateIds }) {
    checkText(user, 'the user', limits.userBytesMax);
    // To end one device, the prefix is a whole key, which may exceed the limit of prefixes by the device's ID.
    const start = requiredIds && loginKeyOf(prefix) ? prefix.slice(0, -DEVICE_ID_LENGTH) : prefix;
    checkScope(start === '' ? null : start, db);
    if (exceptId !== null) checkId(exceptId);
    if (requiredIds?.length)
      checkHowMany(requiredIds.length, 'the list of required sessions', 'id', limits.txnOperationsMax);
    if (candidateIds !== undefined && requiredIds === undefined)
      throw invalid('the candidates need a list of required sessions', 'give an empty one');
    if (candidateIds?.length) checkHowMany(candidateIds.length, 'the list of candidates', 'id');
    for (const id of [...(requiredIds ?? []), ...(candidateIds ?? [])]) checkId(id);
  },
  answer: revokeSessions.answer,
});
