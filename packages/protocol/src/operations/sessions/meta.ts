import { boolean, request, text } from '../../bytes/parts.ts';
import { checkId } from '../../limits/check-values.ts';
import { query } from '../definition.ts';
import { metadataAnswer } from '../shared/session-body.ts';

/** What is known of a session, without counting an access. */
export interface MetaQuery {
  readonly type: 'meta';
  readonly id: string;
  /** What the asked node has, perhaps old. */
  readonly stale: boolean;
}

export const meta = query({
  type: 'meta',
  code: 65,
  access: 'read',
  keys: 'named',
  idsOf: ({ id }: MetaQuery) => [id],
  request: request<MetaQuery>('meta', { id: text, stale: boolean }),
  check: ({ id }) => checkId(id),
  answer: metadataAnswer,
  isLinearizable: ({ stale }) => !stale,
  isQuick: true,
});
