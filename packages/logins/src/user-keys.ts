/** Lists and deletes a user's keys within one database and prefix. */
import { Threshold } from '@holdfast/base';
import type { Requester } from '@holdfast/frontend';
import {
  type Answers,
  filtersOfScope,
  isInScope,
  isRequestError,
  type ListFilter,
  type ListItem,
  limits,
  prefixOf,
  RequestError,
  type RequestOf,
  type Scope,
} from '@holdfast/protocol';
import { failAsRead, isNoLogin, LoginFailure } from './failures.ts';
import { closeTransition } from './transitions.ts';

/** Bound the memory of a list. */
const LISTED_MAX = 100_000;
const LISTED_VALUE_BYTES_MAX = 16 * 1_048_576;

/** With the kept keys, a page still fits into one command. */
const pageItems = new Threshold('redis.endingPageItems', limits.idsPerCommandMax - limits.txnOperationsMax - 1, [1, 2]);
const passesMax = new Threshold('redis.endingPasses', 20, [1, 2]);
const OUTRUN = 'the deletion is incomplete, because the user kept getting new login records: repeat the command';

export interface Reason {
  readonly reason: string | undefined;
}

export type Revocation = RequestOf<'revoke-keys'>;

/** Lists and deletes a user's keys once, and counts them as it goes. Resolves to whether it has found any. */
type Pass = (
  requester: Requester,
  command: Revocation,
  reason: Reason,
  count: (keys: number) => void,
) => Promise<boolean>;

/**
 * Filters that together match the user's keys in the scope, without a scan of other prefixes. With a prefix, the second one
 * matches the binary keys, whose IDs begin differently. No filter expresses database 0, so they may match more.
 */
function filtersOf(user: string, scope: Scope): ListFilter[] {
  return filtersOfScope(scope).map(({ prefix }) => (prefix === undefined ? { user } : { user, prefix }));
}

/** The user's keys in any of the scopes, each once, in no order. It counts as no access. */
export async function listUserKeys(
  requester: Requester,
  user: string,
  scopes: readonly Scope[],
  withData: boolean,
): Promise<ListItem[]> {
  const found = new Map<string, ListItem>();
  let valueBytes = 0;
  const listAt = async (scope: Scope, filter: ListFilter): Promise<void> => {
    let cursor: string | null = null;
    do {
      const page: Answers['list'] = await requester
        .list(filter, { limit: limits.listLimitMax, cursor, withData })
        .catch(failAsRead);
      for (const item of page.items) {
        if (!isInScope(scope, item.id) || found.has(item.id)) continue;
        found.set(item.id, item);
        valueBytes += item.data?.length ?? 0;
      }
      if (found.size > LISTED_MAX) throw new LoginFailure('too-many', `${LISTED_MAX} sessions`);
      if (valueBytes > LISTED_VALUE_BYTES_MAX)
        throw new LoginFailure('too-many', `${LISTED_VALUE_BYTES_MAX} bytes of values`);
      cursor = page.cursor;
    } while (cursor !== null);
  };
  await Promise.all(scopes.flatMap((scope) => filtersOf(user, scope).map((filter) => listAt(scope, filter))));
  return [...found.values()];
}

/**
 * Deletes the keys that the user's index lists, and those that the command names as candidates.
 * @throws {LoginFailure} if a required key is gone
 */
export function revokeKeys(requester: Requester, command: Revocation, reason: Reason): Promise<Answers['revoke-keys']> {
  return requester.execute<'revoke-keys'>(command, reason).catch((error: unknown) => {
    throw isRequestError(error) && error.code === 'NOT_FOUND' ? new LoginFailure('no-login') : error;
  });
}

/** Also deletes the keys that the user's index lacks. Resolves to the number of keys deleted. */
export async function deleteUserKeys(requester: Requester, command: Revocation, reason: Reason): Promise<number> {
  const [, applicationPrefix] = /^(.*)login:$/s.exec(command.prefix) ?? [];
  const closed =
    applicationPrefix === undefined ? undefined : closeTransition(requester, prefixOf(command.db) + applicationPrefix);
  const indexed = await revokeKeys(requester, command, reason);
  await closed;
  let { deleted } = indexed;
  if (indexed.left === 0) return deleted;
  const count = (keys: number): void => {
    deleted += keys;
  };
  const runPass = command.requiredIds === undefined ? deleteMatching : revokeListed;
  try {
    // Until its deletion, a login can create records that the list lacks, so the last pass must find nothing.
    for (let pass = 1; !passesMax.isExceededBy(pass); pass += 1) {
      if (!(await runPass(requester, command, reason, count)) || applicationPrefix === undefined) return deleted;
    }
    throw new RequestError({ code: 'CONFLICT', id: '', currentRevision: null, problem: OUTRUN });
  } catch (error) {
    throw isNoLogin(error) ? error : new LoginFailure('unfinished', error, deleted);
  }
}

/** Repeats the command with each page of the user's keys, so that every deletion has its conditions. */
const revokeListed: Pass = async (requester, command, reason, count) => {
  const kept = command.exceptId === null ? [] : [command.exceptId, ...(command.requiredIds ?? [])];
  let hasFound = false;
  for (const filter of filtersOf(command.user, command)) {
    let cursor: string | null = null;
    do {
      // A page has room for more than the kept keys, so a list without others is one page, which shows a single moment.
      const limit = pageItems.value + kept.length;
      const page: Answers['list'] = await requester.list(filter, { limit, cursor });
      const candidateIds = page.items.map(({ id }) => id).filter((id) => !kept.includes(id) && isInScope(command, id));
      if (candidateIds.length > 0) {
        hasFound = true;
        pageItems.isReachedBy(candidateIds.length);
        count((await revokeKeys(requester, { ...command, candidateIds }, reason)).deleted);
      }
      ({ cursor } = page);
    } while (cursor !== null);
  }
  return hasFound;
};

/** Deletes by ID, without conditions. Unlike candidates, that works before state machine version 11. */
const deleteMatching: Pass = async (requester, { user, db, prefix, exceptId }, reason, count) => {
  const scope = { db, prefix };
  let hasFound = false;
  const deleteAt = async (filter: ListFilter): Promise<void> => {
    const isExact = exceptId === null && filter.prefix !== undefined;
    const except = (id: string): boolean => id === exceptId || !isInScope(scope, id);
    const deleted = await requester.deleteMatching(filter, isExact ? reason : { ...reason, except });
    hasFound ||= deleted > 0;
    count(deleted);
  };
  const [text = { user }, binary] = filtersOf(user, scope);
  const hasBinaryKeys = async (): Promise<boolean> =>
    binary !== undefined && (await requester.list(binary, { limit: 1 })).items.length > 0;
  const hadBinaryKeys = await hasBinaryKeys();
  await deleteAt(text);
  if (binary === undefined || !(hadBinaryKeys || (await hasBinaryKeys()))) return hasFound;
  await deleteAt(binary);
  // A binary key may have been renamed to a text meanwhile.
  await deleteAt({ user });
  return hasFound;
};
