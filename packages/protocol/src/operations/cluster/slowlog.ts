import { boolean, integer, request, response, textOrNull } from '../../bytes/parts.ts';
import type { SlowLogPage } from '../../overview/slow-log.ts';
import { query } from '../definition.ts';
import { jsonDocument } from './overview.ts';

export interface SlowLogQuery {
  readonly type: 'slowlog';
  /** The number of entries to return for each `SlowReason`: execution time, size and latency. */
  readonly limit: number;
  /** Selects only requests made with the access token of this name. */
  readonly token: string | null;
  /** Empties the slow log of every reachable node, after reading it. */
  readonly reset: boolean;
}

/** The slow log of all reachable nodes. */
export const slowlog = query({
  type: 'slowlog',
  code: 87,
  access: ({ reset }: SlowLogQuery) => (reset ? 'admin' : 'monitor'),
  keys: 'token',
  request: request<SlowLogQuery>('slowlog', { limit: integer, token: textOrNull, reset: boolean }),
  answer: response<{ readonly page: SlowLogPage }>({ page: jsonDocument<SlowLogPage>() }),
  isLinearizable: () => false,
  isAlwaysServed: true,
});
