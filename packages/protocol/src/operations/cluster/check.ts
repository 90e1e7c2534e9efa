import { boolean, integer, members, request, response, rows, text, textsOrNull } from '../../bytes/parts.ts';
import { query } from '../definition.ts';

/** Every node's per-shard state hashes at one applied index. `shardHashes` is null for a node that did not answer. */
export interface CheckReport {
  readonly appliedIndex: number;
  readonly equal: boolean;
  readonly nodes: readonly { readonly name: string; readonly shardHashes: readonly string[] | null }[];
}

export const check = query({
  type: 'check',
  code: 72,
  access: 'monitor',
  keys: 'all',
  request: request<{ readonly type: 'check' }>('check', {}),
  answer: response<CheckReport>({
    appliedIndex: integer,
    equal: boolean,
    nodes: rows(members({ name: text, shardHashes: textsOrNull })),
  }),
  isLinearizable: () => false,
});
