import { choice, request, response, text, textOrNull } from '../../bytes/parts.ts';
import { checkLabels } from '../../limits/check-client.ts';
import { checkId } from '../../limits/check-values.ts';
import { sinceVersion } from '../../machine-versions.ts';
import { write } from '../definition.ts';
import { assignmentsOf, type UserLimit, userLimitOrNull } from '../shared/labels.ts';

/** Gives a stored session a user, which needs a policy for its key, or clears the user. Nothing else changes. */
export interface SetUserCommand {
  readonly type: 'set-user';
  readonly id: string;
  readonly user: string | null;
  /** Counts only the user's sessions in the same database. */
  readonly userLimit: UserLimit | null;
}

export interface SetUserResult {
  /** `rejected`: the limit does not admit the session, which was therefore deleted, because it holds a login. */
  readonly outcome: 'set' | 'missing' | 'rejected';
}

export const setUser = write({
  type: 'set-user',
  code: 25,
  access: 'write',
  keys: 'named',
  since: sinceVersion.keyUsers,
  grows: true,
  idsOf: ({ id }: SetUserCommand) => [id],
  createdIdsOf: () => [],
  deletedIdsOf: ({ id, userLimit }) => (userLimit === null ? [] : [id]),
  usersOf: ({ user, userLimit }) => assignmentsOf({ user, tags: [], userLimit }),
  budget: 'writes',
  isDeletion: false,
  rewrites: true,
  request: request<SetUserCommand>('set-user', { id: text, user: textOrNull, userLimit: userLimitOrNull }),
  check({ id, user, userLimit }) {
    checkId(id);
    checkLabels(id, { user, tags: [], userLimit });
  },
  answer: response<SetUserResult>({ outcome: choice('set', 'missing', 'rejected') }),
});
