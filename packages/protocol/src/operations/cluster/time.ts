import { integer, request, response } from '../../bytes/parts.ts';
import { query } from '../definition.ts';

export interface ClusterTime {
  readonly logTimeMs: number;
  /** Wall clock time minus log time, the clock that timestamps log entries. */
  readonly wallOffsetMs: number;
}

export const time = query({
  type: 'time',
  code: 91,
  access: 'monitor',
  keys: 'none',
  request: request<{ readonly type: 'time' }>('time', {}),
  answer: response<ClusterTime>({ logTimeMs: integer, wallOffsetMs: integer }),
  isLinearizable: () => true,
});
