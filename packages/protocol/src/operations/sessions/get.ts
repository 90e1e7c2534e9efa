import { idRequest } from '../../bytes/id-request.ts';
import { boolean, request, text, trailing } from '../../bytes/parts.ts';
import { checkId } from '../../limits/check-values.ts';
import { query } from '../definition.ts';
import { sessionCodec } from '../shared/session-body.ts';

/** Reads a session, and counts an access. */
export interface GetQuery {
  readonly type: 'get';
  readonly id: string;
  /** Read the node's local copy, which may be outdated. */
  readonly stale: boolean;
  /** Counts no access, as with Redis's `CLIENT NO-TOUCH`. The response's `lastAccessedAt` is still the time of this read. */
  readonly noTouch?: boolean | undefined;
}

const general = request<GetQuery>('get', {
  id: text,
  stale: boolean,
  noTouch: trailing(boolean),
});
const fast = idRequest(
  general,
  ({ stale }) => stale,
  (id, stale): GetQuery | undefined => (typeof stale === 'boolean' ? { type: 'get', id, stale } : undefined),
);

export const get = query({
  type: 'get',
  code: 64,
  access: 'read',
  keys: 'named',
  idsOf: ({ id }: GetQuery) => [id],
  request: { ...fast, encode: (read: GetQuery) => (read.noTouch === undefined ? fast : general).encode(read) },
  check: ({ id }) => checkId(id),
  answer: sessionCodec,
  isLinearizable: ({ stale }) => !stale,
  isQuick: true,
});
