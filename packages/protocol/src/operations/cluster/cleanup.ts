import { integer, request, response } from '../../bytes/parts.ts';
import { query } from '../definition.ts';

export interface Cleanup {
  readonly removed: number;
  readonly removedSinceLastCleanup: number;
}

/**
 * Removes all expired sessions. It is a query because the request is not logged: the receiving node proposes separate
 * removal commands.
 */
export const cleanup = query({
  type: 'cleanup',
  code: 69,
  access: 'write',
  keys: 'all',
  request: request<{ readonly type: 'cleanup' }>('cleanup', {}),
  answer: response<Cleanup>({ removed: integer, removedSinceLastCleanup: integer }),
  isLinearizable: () => true,
});
