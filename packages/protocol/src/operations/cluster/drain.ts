import { answer, integer, request, text } from '../../bytes/parts.ts';
import { query } from '../definition.ts';

/** That node is about to be stopped: its `/readyz` says no. Any node passes it on. */
export interface DrainQuery {
  readonly type: 'drain';
  readonly nodeId: number;
  /** It comes back by itself after that; 0: at once. */
  readonly forMs: number;
}

export const drain = query({
  type: 'drain',
  code: 85,
  access: 'admin',
  keys: 'none',
  request: request<DrainQuery>('drain', { nodeId: integer, forMs: integer }),
  /** Name of the node. */
  answer: answer<{ readonly node: string }>({ node: text }),
  isLinearizable: () => false,
});
