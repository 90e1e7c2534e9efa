/** Deletions that are no logouts: an import mirrors its source, and a cache frees space. No policy makes them final. */
import { encodeValue } from '../../bytes/encode-value.ts';
import { storeCommand } from '../sessions/store.ts';
import type { TxnOperation } from '../sessions/txn.ts';

/** Marks the session that such a deletion removes, for watchers too. Earlier releases' imports use the same value. */
export const HOUSEKEEPING_TAG = 'redis-import-deletion';

/** The operations of a transaction that deletes a session in this way. */
export function housekeepingDeletion(id: string, ttlMs: number | null): TxnOperation[] {
  return [
    storeCommand(id, encodeValue(null), { ttlMs: ttlMs ?? undefined, tags: [HOUSEKEEPING_TAG] }),
    { type: 'delete', ids: [id] },
  ];
}
