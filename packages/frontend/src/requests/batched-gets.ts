/** Serves `redis-get`, the GETs of Redis clients. All keys are read from the same state. */
import { Threshold } from '@holdfast/base';
import { type Answers, pooledCopy, type QueryView, type RequestOf, type ViewQuery } from '@holdfast/protocol';

/** The GETs of several clients stop before a value this large. It needs its own query, which the node throttles by size. */
export const LARGE_READ_BYTES = 65_536;
/** A query stops once its values total this many bytes. The sender requests the remaining keys again. */
export const getBatchBytes = new Threshold('redis.getBatchBytes', 524_288, [1, 256]);

export function viewOfGets({ ids, isPipeline, history }: RequestOf<'redis-get'>): ViewQuery {
  const isShared = !isPipeline && ids.length > 1;
  const read = (view: QueryView): Answers['redis-get'] => {
    const values: (Uint8Array | null)[] = [];
    let sizeBytes = 0;
    for (const id of ids) {
      const data = isShared ? view.tryReadValue(id, LARGE_READ_BYTES) : view.readValue(id);
      if (data === undefined) break;
      sizeBytes += data?.length ?? 0;
      const isLast = values.length === ids.length - 1 || getBatchBytes.isReachedBy(sizeBytes);
      // The next read may reuse the value's memory.
      values.push(data === null || isLast ? data : pooledCopy(data));
      if (isLast) break;
    }
    return { values };
  };
  const commands = ids.length;
  return { type: 'view', stale: false, commands, ids, history, hasPriority: isShared, read };
}
