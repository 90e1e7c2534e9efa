import {
  integer,
  integerOrNull,
  members,
  nested,
  optional,
  request,
  response,
  textOrNull,
  textsOrNull,
} from '../../bytes/parts.ts';
import { invalid } from '../../errors.ts';
import { isTokenName } from '../../frames/token-format.ts';
import { checkCount, checkObject } from '../../limits/check-values.ts';
import { query } from '../definition.ts';
import type { Narrowed } from '../shared/scope.ts';
import { type HistoryFilter, history, type UserHistory } from './history.ts';
import { jsonDocument } from './overview.ts';
import { TOKENS_MAX } from './tokens.ts';

export interface HistorySinceFilter extends Partial<HistoryFilter> {
  /** Only the sessions that one of these tokens ended. */
  readonly by?: readonly string[];
  /** Omits the sessions that one of these tokens ended, and those that expired or that a quota evicted. */
  readonly notBy?: readonly string[];
}

export interface HistorySinceQuery {
  readonly type: 'history-since';
  /** `prefix` and `scope` are not encoded. The node sets one of them for a scoped token. */
  readonly filter: Narrowed<HistorySinceFilter> & { readonly prefix?: string };
  /** In log time. */
  readonly since: number;
  readonly limit: number;
  readonly cursor: string | null;
}

/** One page of the sessions that ended since a time. A page can be empty although others follow. */
export interface RecentHistory extends UserHistory {
  /** False if the history does not reach back to the requested time. */
  readonly isComplete: boolean;
}

const filter = members<HistorySinceFilter>({
  user: optional(textOrNull),
  keyPrefix: optional(textOrNull),
  db: optional(integerOrNull),
  by: optional(textsOrNull),
  notBy: optional(textsOrNull),
});

/** The ended sessions of all users, merged from the histories of all reachable members. */
export const historySince = query({
  type: 'history-since',
  code: 101,
  access: 'read',
  keys: 'filter',
  request: request<HistorySinceQuery>('history-since', {
    filter: nested(filter),
    since: integer,
    limit: integer,
    cursor: textOrNull,
  }),
  check({ filter, since, limit, cursor }) {
    checkObject(filter, 'the filter');
    // The conditions that both queries have follow the same rules, except that the user is optional.
    history.check?.({ type: 'history', filter: { ...filter, user: filter.user ?? '-' }, limit, cursor });
    checkCount(since, 'the time since which to list');
    for (const names of [filter.by, filter.notBy]) if (names !== undefined) checkNames(names);
  },
  answer: response<{ readonly history: RecentHistory }>({ history: jsonDocument<RecentHistory>() }),
  isLinearizable: () => true,
});

function checkNames(names: readonly string[]): void {
  const isList = Array.isArray(names) && names.length > 0 && names.length <= TOKENS_MAX;
  // The error omits the name, which may be the token itself, given by mistake.
  if (!isList || !names.every((name) => typeof name === 'string' && isTokenName(name)))
    throw invalid('the list of tokens is not valid', `specify 1 to ${TOKENS_MAX} names, such as alice or root`);
}
