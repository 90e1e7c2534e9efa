import { boolean, request, text } from '../../bytes/parts.ts';
import { checkId } from '../../limits/check-values.ts';
import { query } from '../definition.ts';
import { metadataCodec } from '../shared/session-body.ts';

/** Reads a session's metadata without counting an access. */
export interface MetaQuery {
  readonly type: 'meta';
  readonly id: string;
  /** Read the node's local copy, which may be outdated. */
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
  answer: metadataCodec,
  isLinearizable: ({ stale }) => !stale,
  isQuick: true,
});
