import { boolean, integer, nested, request, response, trailing } from '../../bytes/parts.ts';
import { query } from '../definition.ts';
import { checkFilter, filter, type ListFilter } from '../shared/list-filter.ts';

export interface CountQuery {
  readonly type: 'count';
  readonly filter: ListFilter;
  /** Asks for `awaitsRestore`. A node of 0.11.0 refuses that with VALIDATION. */
  readonly withRestore?: boolean | undefined;
}

export interface CountAnswer {
  readonly count: number;
  /** Whether a restore is running or a salvage awaits one, which can bring further sessions back. */
  readonly awaitsRestore?: boolean | undefined;
}

export const count = query({
  type: 'count',
  code: 67,
  access: 'read',
  keys: 'filter',
  request: request<CountQuery>('count', { filter: nested(filter), withRestore: trailing(boolean) }),
  check: ({ filter }) => checkFilter(filter),
  answer: response<CountAnswer>({ count: integer, awaitsRestore: trailing(boolean) }),
  isLinearizable: () => true,
});
