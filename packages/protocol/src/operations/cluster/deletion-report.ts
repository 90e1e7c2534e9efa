import { boolean, integer, nested, request, response, textOrNull } from '../../bytes/parts.ts';
import { invalid } from '../../errors.ts';
import { query } from '../definition.ts';
import { checkFilter, filter, type ListFilter } from '../shared/list-filter.ts';

/** Describes a deletion by filter for the audit log. Its writes do not reveal the filter, because they name only IDs. */
export interface DeletionReportQuery {
  readonly type: 'deletion-report';
  readonly filter: ListFilter;
  /** Whether the caller may have spared some of the matches. */
  readonly hasExceptions: boolean;
  readonly deleted: number;
  /** The code of the error that stopped the deletion, or null. */
  readonly error: string | null;
}

export const deletionReport = query({
  type: 'deletion-report',
  code: 100,
  access: 'write',
  keys: 'none',
  request: request<DeletionReportQuery>('deletion-report', {
    filter: nested(filter),
    hasExceptions: boolean,
    deleted: integer,
    error: textOrNull,
  }),
  check({ filter, error }) {
    checkFilter(filter);
    if (error !== null && !/^[A-Z_]{1,32}$/.test(error))
      throw invalid('the error is not an error code', 'pass a code such as TIMEOUT, or null');
  },
  answer: response<Record<never, never>>({}),
  isLinearizable: () => false,
  isAlwaysServed: true,
});
