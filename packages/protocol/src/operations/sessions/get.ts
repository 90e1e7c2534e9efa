import { idRequest } from '../../bytes/id-request.ts';
import { boolean, request, text } from '../../bytes/parts.ts';
import { checkId } from '../../limits/check-values.ts';
import { query } from '../definition.ts';
import { sessionCodec } from '../shared/session-body.ts';

/** Reads a session, and counts an access. */
export interface GetQuery {
  readonly type: 'get';
  readonly id: string;
  /** Read the node's local copy, which may be outdated. */
  readonly stale: boolean;
  /** Not encoded. If true, a Redis collection is returned as an empty map, without reading its members. */
  readonly skipsCollection?: boolean;
}

export const get = query({
  type: 'get',
  code: 64,
  access: 'read',
  keys: 'named',
  idsOf: ({ id }: GetQuery) => [id],
  request: idRequest(
    request<Omit<GetQuery, 'skipsCollection'>>('get', { id: text, stale: boolean }),
    ({ stale }) => stale,
    (id, stale): GetQuery | undefined => (typeof stale === 'boolean' ? { type: 'get', id, stale } : undefined),
  ),
  check: ({ id }) => checkId(id),
  answer: sessionCodec,
  isLinearizable: ({ stale }) => !stale,
  isQuick: true,
});
