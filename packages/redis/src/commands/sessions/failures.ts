/** The replies of the SESSION commands to failures. */
import { LoginFailure } from '@holdfast/logins';
import { isRequestError } from '@holdfast/protocol';
import { PartlyDone, replyErrorOf } from '../../execution/problems.ts';
import { ReplyError } from '../../protocol/reply.ts';
import { failAfter } from '../many-keys.ts';

const TRANSITION_CLOSED =
  'ERR the transition is closed, because it has run or the application has used login records: a transition record could now revive a login that has ended, so let the remaining users log in again';

/** The outcome of a read cannot be unknown. */
export function failAsRead(error: unknown): never {
  throw isRequestError(error) && error.code === 'VALIDATION' ? fail(error) : replyErrorOf(error, true);
}

export function fail(error: unknown): never {
  if (isRequestError(error) && error.failure.code === 'VALIDATION')
    throw new ReplyError(`ERR ${error.failure.problem}: ${error.failure.hint}`);
  if (!(error instanceof LoginFailure)) throw error;
  const { kind, cause, written } = error;
  switch (kind) {
    case 'read':
      return failAsRead(cause);
    case 'no-login':
      throw new ReplyError("NOLOGIN the caller's login has ended: treat its request as logged out");
    case 'just-returned':
      throw new ReplyError(
        'ERR the browser has just returned from this impersonation, and nothing was deleted: repeat its request',
      );
    case 'key-exists':
      throw new ReplyError('ERR the key exists without this user, and nothing was written: use a new key');
    case 'new-key-exists':
      throw new ReplyError('ERR the new key exists, and nothing was written: use a new key');
    case 'transition-closed':
      throw new ReplyError(TRANSITION_CLOSED);
    case 'limit-unapplied': {
      const code = isRequestError(cause) ? cause.code : '';
      throw new PartlyDone(`ERR only the record's creation is certain (${code}): the next login applies the LIMIT`);
    }
    case 'unfinished':
      if (cause instanceof LoginFailure) throw new PartlyDone(`ERR only ${written} keys were processed: use new keys`);
      return failAfter(written)(cause);
    case 'too-many':
      throw new ReplyError(`ERR the user has over ${cause}: use a longer PREFIX`);
  }
}
