import { integer, request, response } from '../../bytes/parts.ts';
import { systemWrite } from '../definition.ts';

/** Every node keeps its per-shard hashes as of this entry, so that they can be compared. */
export const mark = systemWrite({
  type: 'mark',
  code: 132,
  since: 1,
  request: request<{ readonly type: 'mark' }>('mark', {}),
  /** The log index at which the hashes were recorded. */
  answer: response<{ readonly index: number }>({ index: integer }),
});
