/** Lists and deletes a user's keys within one database and prefix. */
import type { RequestOptions } from '@holdfast/client';
import { Requester } from '@holdfast/frontend';
import {
  type Answers,
  filtersOfScope,
  isInScope,
  isRequestError,
  isWrite,
  type ListFilter,
  type ListItem,
  limits,
  type Operation,
  prefixOf,
  type Request,
  type RequestOf,
  type Scope,
} from '@holdfast/protocol';
import { failAsRead, isNoLogin, LoginFailure } from './failures.ts';
import { closeTransition } from './transitions.ts';

/** Bound the memory of a list. */
const LISTED_MAX = 100_000;
const LISTED_VALUE_BYTES_MAX = 16 * 1_048_576;

export interface Reason {
  readonly reason: string | undefined;
}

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

/** Resolves to the number of keys deleted. */
export async function deleteUserKeys(
  requester: Requester,
  command: RequestOf<'revoke-keys'>,
  reason: Reason,
): Promise<number> {
  const [, applicationPrefix] = /^(.*)login:$/s.exec(command.prefix) ?? [];
  const closed =
    applicationPrefix === undefined ? undefined : closeTransition(requester, prefixOf(command.db) + applicationPrefix);
  const { deleted, left } = await requester.execute<'revoke-keys'>(command, reason).catch(failIfNoLogin);
  await closed;
  return left === 0 ? deleted : deleteUnindexed(requester, command, reason, deleted);
}

function failIfNoLogin(error: unknown): never {
  throw isRequestError(error) && error.code === 'NOT_FOUND' ? new LoginFailure('no-login') : error;
}

/** Reads the required keys before each write, so that it deletes only keys that it has listed while those existed. */
class RequiringRequester extends Requester {
  readonly #requester: Requester;
  readonly #requiredIds: readonly string[];

  constructor(requester: Requester, requiredIds: readonly string[]) {
    super(requester.service, requester.principal);
    this.#requester = requester;
    this.#requiredIds = requiredIds;
  }

  override async execute<O extends Operation>(
    request: Extract<Request, { type: O }>,
    options?: RequestOptions,
  ): Promise<Answers[O]> {
    const found = isWrite(request) ? await Promise.all(this.#requiredIds.map((id) => this.#requester.meta(id))) : [];
    if (found.includes(undefined)) throw new LoginFailure('no-login');
    return this.#requester.execute(request, options);
  }
}

/** Deletes the keys of a user who has more than the index lists, and adds their number to that of the `indexed` ones. */
async function deleteUnindexed(
  requester: Requester,
  { user, db, prefix, exceptId, requiredIds = [] }: RequestOf<'revoke-keys'>,
  reason: Reason,
  indexed: number,
): Promise<number> {
  const scope = { db, prefix };
  // Without an exception, the prefix names a record that was listed before the command, and that may be a required one.
  const keptIds = exceptId === null ? [] : requiredIds;
  const deleter = new RequiringRequester(requester, keptIds);
  let deleted = indexed;
  const deleteAt = async (filter: ListFilter): Promise<void> => {
    const isExact = exceptId === null && filter.prefix !== undefined;
    const except = (id: string): boolean => id === exceptId || keptIds.includes(id) || !isInScope(scope, id);
    deleted += await deleter.deleteMatching(filter, isExact ? reason : { ...reason, except });
  };
  const [text = { user }, binary] = filtersOf(user, scope);
  const hasBinaryKeys = async (): Promise<boolean> =>
    binary !== undefined && (await requester.list(binary, { limit: 1 })).items.length > 0;
  try {
    const hadBinaryKeys = await hasBinaryKeys();
    await deleteAt(text);
    if (binary === undefined || !(hadBinaryKeys || (await hasBinaryKeys()))) return deleted;
    await deleteAt(binary);
    // A binary key may have been renamed to a text meanwhile.
    await deleteAt({ user });
    return deleted;
  } catch (error) {
    throw isNoLogin(error) ? error : new LoginFailure('unfinished', error, deleted);
  }
}
