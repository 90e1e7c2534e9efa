/** Serves `redis-get`, a batch of GETs from a Redis proxy. All keys are read from the same state. */
import { Threshold } from '@holdfast/base';
import { type Answers, pooledCopy, type QueryView, type RequestOf, type ViewQuery } from '@holdfast/protocol';

/** A batch stops before a value this large. That value needs a separate request, which the node throttles by size. */
export const LARGE_READ_BYTES = 65_536;
/** A batch stops once its values total this many bytes. The proxy requests the remaining keys again. */
export const getBatchBytes = new Threshold('redis.getBatchBytes', 524_288, [1, 256]);

export function viewOfGets({ ids, isPipeline }: RequestOf<'redis-get'>): ViewQuery {
  const read = (view: QueryView): Answers['redis-get'] => {
    const values: (Uint8Array | null)[] = [];
    let sizeBytes = 0;
    for (const id of ids) {
      const data = view.tryReadValue(id, LARGE_READ_BYTES);
      if (data === undefined) break;
      values.push(data && pooledCopy(data));
      sizeBytes += data?.length ?? 0;
      if (getBatchBytes.isReachedBy(sizeBytes)) break;
    }
    return { values };
  };
  return { type: 'view', stale: false, commands: ids.length, ids, hasPriority: !isPipeline, read };
}
