/** Deletions of more sessions than one command may name, or end. */
import {
  type Answers,
  checkQuery,
  invalid,
  type ListFilter,
  limits,
  type Operation,
  type Request,
  RequestError,
} from '@holdfast/protocol';
import type { RequestOptions } from './options.ts';

export interface DeleteManyOptions extends Omit<RequestOptions, 'requestId'> {
  /** Called after each step with the number of sessions deleted so far. */
  readonly onProgress?: (deleted: number) => void;
}

export interface DeleteMatchingOptions extends DeleteManyOptions {
  /** Keeps the matching sessions for which this returns true. */
  readonly except?: ((id: string) => boolean) | undefined;
}

/** The part of a client that is needed here. */
interface Executor {
  execute<O extends Operation>(request: Extract<Request, { type: O }>, options?: RequestOptions): Promise<Answers[O]>;
}

/** Passes over the list at most: sessions that change all the time are met again in the next. */
const passesMax = 20;

/** In one command, unless the sessions have so much data that it takes several. `requestId` is that of the first. */
export async function deleteIds(client: Executor, ids: readonly string[], options: RequestOptions): Promise<number> {
  const { requestId, ...each } = options;
  let { deleted, left } = await client.execute<'delete'>({ type: 'delete', ids }, options);
  while (left > 0) {
    const answer = await client.execute<'delete'>({ type: 'delete', ids: ids.slice(-left) }, each);
    deleted += answer.deleted;
    left = answer.left;
  }
  return deleted;
}

export async function deleteByUser(client: Executor, user: string, options: DeleteManyOptions): Promise<number> {
  const { onProgress, ...each } = options;
  const { deleted, left } = await client.execute<'delete-by-user'>({ type: 'delete-by-user', user }, each);
  onProgress?.(deleted);
  if (left === 0) return deleted;
  return deleteMatching(client, { user }, options, deleted);
}

/**
 * Refuses filters that match far more than their author meant. Only an explicit `{}` means every session.
 * @throws {RequestError} VALIDATION
 */
function checkDeletionFilter(filter: ListFilter): void {
  checkQuery({ type: 'count', filter });
  const conditions = Object.entries(filter);
  // Not compared with Object.prototype: test runners create objects in other realms.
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
 * Goes over the list until it holds nothing more. A session that changed after it was listed may no longer match, so it
 * is looked at again. Sessions that are made meanwhile are deleted too, as far as a pass meets them.
 * @throws {RequestError} CONFLICT when sessions changed faster than they could be deleted
 */
export async function deleteMatching(
  client: Executor,
  filter: ListFilter,
  options: DeleteMatchingOptions,
  deletedBefore = 0,
): Promise<number> {
  checkDeletionFilter(filter);
  const { onProgress, except, ...each } = options;
  let total = deletedBefore;
  for (let pass = 0; pass < passesMax; pass += 1) {
    let changed: string | undefined;
    let cursor: string | null = null;
    do {
      const query = { type: 'list', filter, limit: limits.idsPerCommandMax, cursor } as const;
      const page: Answers['list'] = await client.execute<'list'>(query, each);
      cursor = page.cursor;
      const items = page.items.filter(({ id }) => !except?.(id));
      const [first] = items;
      if (first === undefined) continue;
      const sessions = items.map(({ id, metadata }) => ({ id, revision: metadata.revision }));
      for (let left = sessions.length; left > 0; ) {
        const command = { type: 'delete-unchanged', sessions: sessions.slice(-left) } as const;
        const answer = await client.execute<'delete-unchanged'>(command, each);
        // One that is gone may live on under another id.
        if (answer.deleted < left - answer.left) changed = first.id;
        left = answer.left;
        total += answer.deleted;
        onProgress?.(total);
      }
    } while (cursor !== null);
    if (changed === undefined) return total;
    if (pass === passesMax - 1) throw new RequestError({ code: 'CONFLICT', id: changed, currentRevision: null });
  }
  return total;
}
