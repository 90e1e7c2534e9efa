/** Deletions that are too large for one command. */
import {
  type Answers,
  checkQuery,
  type DeletionReportQuery,
  type FailureCode,
  failureOf,
  invalid,
  isRequestError,
  type ListFilter,
  limits,
  mayBeApplied,
  type Operation,
  type Request,
  RequestError,
} from '@holdfast/protocol';
import type { RequestOptions } from '../options.ts';

export interface DeleteManyOptions extends Omit<RequestOptions, 'requestId'> {
  /** Called after each batch with the number of sessions deleted so far. */
  readonly onProgress?: ((deleted: number) => void) | undefined;
}

export interface DeleteMatchingOptions extends DeleteManyOptions {
  /** Sessions for which this returns true are not deleted. */
  readonly except?: ((id: string) => boolean) | undefined;
}

interface Steps extends DeleteMatchingOptions {
  /** Stops late writes, whose sessions a listing would miss. */
  readonly beforeListing?: (options: RequestOptions) => Promise<void>;
  /** Tells the audit log of a filter that no command has named. It never rejects. */
  readonly report?: (report: DeletionReportQuery) => Promise<void>;
}

interface Executor {
  execute<O extends Operation>(request: Extract<Request, { type: O }>, options?: RequestOptions): Promise<Answers[O]>;
}

/** The maximum number of passes over the list. A session that changed during one pass is retried in the next. */
const PASSES_MAX = 20;
/** The first passes delete a session only if it is unchanged since it was listed. Later passes may skip that check. */
const GUARDED_PASSES = 2;
/** Filter conditions that an ordinary save does not affect, so a session that was saved after listing still matches. */
const labelConditions: readonly string[] = ['prefix', 'shard', 'user', 'tag', 'createdBefore', 'createdAfter'];

/**
 * Deletes sessions, in several commands if they hold more data than one may remove. `requestId` applies to the first
 * command.
 */
export async function deleteIds(client: Executor, ids: readonly string[], options: RequestOptions): Promise<number> {
  const { requestId, ...each } = options;
  let { deleted, left } = await client.execute<'delete'>({ type: 'delete', ids }, options);
  while (left > 0) {
    const response = await client
      .execute<'delete'>({ type: 'delete', ids: ids.slice(-left) }, each)
      .catch(failAfter(deleted));
    deleted += response.deleted;
    left = response.left;
  }
  return deleted;
}

export async function deleteByUser(client: Executor, user: string, options: DeleteManyOptions): Promise<number> {
  const { onProgress, ...each } = options;
  const { deleted, left } = await counted(client.execute<'delete-by-user'>({ type: 'delete-by-user', user }, each));
  onProgress?.(deleted);
  if (left === 0) return deleted;
  return deleteMatching(client, { user }, options, deleted);
}

/**
 * Refuses filters that match far more than their author meant. Only an explicit `{}` means every session.
 * @throws {RequestError} VALIDATION, TOO_LARGE
 */
function checkDeletionFilter(filter: ListFilter): void {
  checkQuery({ type: 'count', filter });
  const conditions = Object.entries(filter);
  // Test the prototype chain's length, because a test runner's sandbox has a different `Object.prototype`.
  const isPlain = Object.getPrototypeOf(Object.getPrototypeOf(filter) ?? filter) === null;
  if (conditions.length === 0 && !isPlain) {
    throw invalid('the filter is not a plain object', 'pass conditions such as { user }; is an await missing?');
  }
  if (conditions.length === 1 && filter.prefix === '') {
    throw invalid('the prefix is empty, which matches every session', 'pass {} to delete every session');
  }
  for (const [name, value] of conditions) {
    if (value === undefined) {
      throw invalid(`the condition ${name} is undefined`, 'set a value, or omit the condition');
    }
    if (/(After|Before)$/.test(name) && value >= 1e9 && value < 1e10) {
      throw invalid(`${name} is ${value}, which looks like seconds`, 'use milliseconds since 1970');
    }
  }
}

/**
 * If the filter has only a user and an optional prefix, one command deletes the sessions. Other filters, and any
 * sessions that the command leaves, are handled by listing and deleting until nothing matches. Sessions created
 * meanwhile are also deleted if a pass lists them.
 * @throws {RequestError} CONFLICT when sessions changed faster than they could be deleted
 */
export async function deleteMatching(
  client: Executor,
  filter: ListFilter,
  options: Steps,
  deletedBefore = 0,
): Promise<number> {
  checkDeletionFilter(filter);
  const { onProgress, report, ...rest } = options;
  let total = deletedBefore;
  const end = async (error: FailureCode | 'ABORTED' | null): Promise<void> => {
    if (isRevocation(filter, rest.except)) return;
    const hasExceptions = rest.except !== undefined;
    await report?.({ type: 'deletion-report', filter, hasExceptions, deleted: total, error });
  };
  await deleteInSteps(client, filter, rest, (deleted) => {
    total += deleted;
    onProgress?.(total);
  }).catch(async (error) => {
    const failure = failureOf(error);
    if (total > 0 || mayBeApplied(failure)) await end(isRequestError(error) ? failure.code : 'ABORTED');
    failAfter(total)(error);
  });
  await end(null);
  return total;
}

/** Whether `revoke-sessions` can express the deletion. */
function isRevocation(filter: ListFilter, except: Steps['except']): filter is ListFilter & { user: string } {
  const { user, prefix: _prefix, ...others } = filter;
  return user !== undefined && except === undefined && Object.keys(others).length === 0;
}

async function deleteInSteps(
  client: Executor,
  filter: ListFilter,
  { except, beforeListing, ...each }: Omit<Steps, 'onProgress' | 'report'>,
  count: (deleted: number) => void,
): Promise<void> {
  if (isRevocation(filter, except)) {
    const { user, prefix = '' } = filter;
    const { deleted, left } = await revoke(client, user, prefix, each);
    if (deleted > 0) count(deleted);
    // If nothing matched, the prefix may be outside the scope of the client's access token. Only `list` reports that
    // (as FORBIDDEN), so continue with the listing below.
    if (left === 0 && (deleted > 0 || prefix === '')) return;
    if (left > 0) await beforeListing?.(each);
  } else await beforeListing?.(each);
  const isByLabels = Object.keys(filter).every((name) => labelConditions.includes(name));
  for (let pass = 0; ; pass += 1) {
    // A guarded pass skips sessions that changed since they were listed, so a constantly saved session would never be
    // deleted. Later passes drop the guard, unless a save could change whether a session matches the filter.
    const isGuarded = pass < GUARDED_PASSES || !isByLabels;
    let missed: string | undefined;
    let cursor: string | null = null;
    do {
      const query = { type: 'list', filter, limit: limits.idsPerCommandMax, cursor } as const;
      const page: Answers['list'] = await client.execute<'list'>(query, each);
      cursor = page.cursor;
      const items = page.items.filter(({ id }) => !except?.(id));
      const sessions = items.map(({ id, metadata }) => ({ id, revision: metadata.revision }));
      for (let left = sessions.length; left > 0; ) {
        const response = await counted(deleteListed(client, sessions.slice(-left), isGuarded, each), 0);
        // A session that was not deleted may have changed or moved to a new ID, so another pass is needed.
        if (response.deleted < left - response.left) missed = sessions[0]?.id;
        left = response.left;
        count(response.deleted);
      }
    } while (cursor !== null);
    if (missed === undefined) return;
    if (pass === PASSES_MAX - 1) throw new RequestError({ code: 'CONFLICT', id: missed, currentRevision: null });
  }
}

function deleteListed(
  client: Executor,
  sessions: readonly { readonly id: string; readonly revision: number }[],
  isGuarded: boolean,
  options: RequestOptions,
): Promise<Answers['delete']> {
  if (isGuarded) return client.execute<'delete-unchanged'>({ type: 'delete-unchanged', sessions }, options);
  return client.execute<'delete'>({ type: 'delete', ids: sessions.map(({ id }) => id) }, options);
}

/**
 * Deletes a user's sessions by prefix. The command needs state machine version 4. On an older cluster this returns
 * `left: 1`, which makes the caller fall back to listing and deleting.
 */
async function revoke(
  client: Executor,
  user: string,
  prefix: string,
  options: RequestOptions,
): Promise<Answers['delete']> {
  try {
    return await counted(client.execute<'revoke-sessions'>({ type: 'revoke-sessions', user, prefix }, options));
  } catch (error) {
    // If a failover left an earlier attempt unanswered, NOT_SUPPORTED arrives as the `cause` of OUTCOME_UNKNOWN.
    const refusal = hasCode(error, 'OUTCOME_UNKNOWN') ? error.cause : error;
    if (!hasCode(refusal, 'NOT_SUPPORTED')) throw error;
    return { deleted: 0, left: 1 };
  }
}

/** Treats RESULT_DROPPED (applied, but the count is lost) as 0 deletions, so that the caller lists what remains. */
async function counted(step: Promise<Answers['delete']>, left = 1): Promise<Answers['delete']> {
  try {
    return await step;
  } catch (error) {
    if (!hasCode(error, 'RESULT_DROPPED')) throw error;
    return { deleted: 0, left };
  }
}

/**
 * Once some sessions are deleted, turns errors that mean "nothing was written", except CONFLICT, into TIMEOUT, which
 * leaves that open and invites a retry.
 */
function failAfter(deleted: number): (error: unknown) => never {
  return (error) => {
    if (deleted === 0 || !isRequestError(error) || error.code === 'CONFLICT' || mayBeApplied(error.failure))
      throw error;
    const problem = `the deletion failed partway (${error.code}); sessions deleted so far: ${deleted}`;
    throw new RequestError({ code: 'TIMEOUT', timeoutMs: 0, problem }, { cause: error });
  };
}

function hasCode(error: unknown, code: FailureCode): error is RequestError {
  return isRequestError(error) && error.code === code;
}
