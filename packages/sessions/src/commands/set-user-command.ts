import { databaseOf, type Failure, type RequestOf } from '@holdfast/protocol';
import { hashLabels } from '../hash.ts';
import { metadataOf, plain } from '../records/session-record.ts';
import type { Reply } from '../types.ts';
import { type Context, done, getLive, refused } from './context.ts';
import { byCreationTime, enforceUserLimit, mustList } from './user-commands.ts';

const noPolicy: Failure = {
  code: 'VALIDATION',
  problem: 'no policy covers this key, so its next SET would clear the user',
  hint: 'declare which keys are sessions first, with holdfast policy set; holdfast doctor suggests the pattern',
};

export function runSetUser(context: Context, { id, user, userLimit }: RequestOf<'set-user'>): Reply {
  const { state, changes } = context;
  if (user !== null && state.policies.policyOf(id) === undefined) return refused(noPolicy);
  const record = getLive(context, id);
  if (record === undefined) return done('set-user', { outcome: 'missing' });
  if (record.user === user) return done('set-user', { outcome: 'set' });
  const isListed = userLimit === null || context.scope !== undefined || Boolean(userLimit.prefix);
  if (!isListed && user !== null && context.contents.live.userIndexes.hasUntracked(user)) return refused(mustList);
  const database = databaseOf(id);
  const refusal = enforceUserLimit(
    context,
    id,
    record.user,
    user,
    userLimit,
    (other) => databaseOf(other) === database,
    byCreationTime,
  );
  // OVERLOADED makes the node try again, with a list of the user's sessions.
  if (refusal?.ok === false && refusal.failure.code === 'OVERLOADED') return refusal;
  if (refusal !== undefined) {
    // The login fails for the new user, and a previous one loses the session.
    context.history.ended(id, { ...metadataOf(record), user }, 'rejected', context.applied.actor);
    changes.remove(record, record.user === null ? 'rejected' : 'user-removed');
    return done('set-user', { outcome: 'rejected' });
  }
  const after = plain(record);
  after.user = user;
  after.labelsHash = hashLabels(user, record.tags);
  after.revision = state.revision + 1;
  changes.put(record, after);
  return done('set-user', { outcome: 'set' });
}
