import { integer, nested, request, response } from '../../bytes/parts.ts';
import { query } from '../definition.ts';
import { checkFilter, filter, type ListFilter } from '../shared/list-filter.ts';

export interface CountQuery {
  readonly type: 'count';
  readonly filter: ListFilter;
}

export const count = query({
  type: 'count',
  code: 67,
  access: 'read',
  keys: 'filter',
  request: request<CountQuery>('count', { filter: nested(filter) }),
  check: ({ filter }) => checkFilter(filter),
  answer: response<{ readonly count: number }>({ count: integer }),
  isLinearizable: () => true,
});
