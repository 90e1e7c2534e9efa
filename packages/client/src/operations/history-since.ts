import { type HistorySinceQuery, isRequestError, RequestError } from '@holdfast/protocol';
import type { HistoryOptions } from './history.ts';

export interface HistorySinceOptions extends HistoryOptions {
  /** Only this user's sessions. Default: all users. */
  readonly user?: string | undefined;
  /** Only the sessions that one of the tokens with these names ended. */
  readonly by?: readonly string[] | undefined;
  /** Omits the sessions that one of these tokens ended, and those that expired or that a quota evicted. */
  readonly notBy?: readonly string[] | undefined;
}

export function historySinceQuery(since: number, options: HistorySinceOptions): HistorySinceQuery {
  const { user, prefix: keyPrefix, db, by, notBy, limit = 50, cursor = null } = options;
  const conditions = Object.entries({ user, keyPrefix, db, by, notBy }).filter(([, value]) => value !== undefined);
  return { type: 'history-since', filter: Object.fromEntries(conditions), since, limit, cursor };
}

/** Rewords the error of an older node, which names only the unknown operation code. */
export function failWithoutHistorySince(error: unknown): never {
  if (!isRequestError(error) || error.code !== 'NOT_SUPPORTED') throw error;
  const problem = 'the queried node lists the history only by user: query a node of a release after 0.10.0';
  throw new RequestError({ code: 'NOT_SUPPORTED', problem, reason: 'unknown-operation' }, { cause: error });
}
