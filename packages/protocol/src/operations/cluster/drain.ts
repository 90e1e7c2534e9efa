import { integer, request, response, text } from '../../bytes/parts.ts';
import { query } from '../definition.ts';

/** Marks node `nodeId` as about to stop, so that its `/readyz` fails. Other nodes forward the request to it. */
export interface DrainQuery {
  readonly type: 'drain';
  readonly nodeId: number;
  /** The drain ends by itself after this time; 0 ends it now. */
  readonly forMs: number;
}

export const drain = query({
  type: 'drain',
  code: 85,
  access: 'admin',
  keys: 'none',
  request: request<DrainQuery>('drain', { nodeId: integer, forMs: integer }),
  answer: response<{ readonly node: string }>({ node: text }),
  isLinearizable: () => false,
});
