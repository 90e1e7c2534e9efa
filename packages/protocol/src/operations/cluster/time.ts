import { answer, integer, request } from '../../bytes/parts.ts';
import { query } from '../definition.ts';

export interface ClusterTime {
  readonly logTimeMs: number;
  /** Wall clock time minus log time. */
  readonly wallOffsetMs: number;
}

export const time = query({
  type: 'time',
  code: 91,
  access: 'monitor',
  keys: 'none',
  request: request<{ readonly type: 'time' }>('time', {}),
  answer: answer<ClusterTime>({ logTimeMs: integer, wallOffsetMs: integer }),
  isLinearizable: () => true,
});
