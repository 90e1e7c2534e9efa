/** The write that changes a login record's tags without moving its expiry. */
import type { Requester } from '@holdfast/frontend';
import { isRequestError, reasonOf } from '@holdfast/protocol';

const REFUSAL_KEPT_MS = 60_000;
/** When a cluster with an earlier state machine version last refused the write to each node or proxy. */
const refusedAtMs = new WeakMap<Requester['service'], number>();

/** False for a while after the cluster has refused the write, so that not every check tries it. */
export function canSetTags({ service }: Requester): boolean {
  const sinceMs = refusedAtMs.get(service);
  return sinceMs === undefined || service.clock.monotonicMs() - sinceMs >= REFUSAL_KEPT_MS;
}

/** `changed`: the record is gone, or has another revision. So the write undoes no deletion, and no other change. */
export async function setTags(
  requester: Requester,
  id: string,
  ifRevision: number,
  tags: readonly string[],
): Promise<'set' | 'changed' | 'unsupported'> {
  try {
    await requester.execute({ type: 'set-tags', id, tags, ifRevision });
    return 'set';
  } catch (error) {
    if (!isRequestError(error)) throw error;
    if (error.code === 'CONFLICT') return 'changed';
    if (error.code !== 'NOT_SUPPORTED' && reasonOf(error.failure) !== 'unknown-operation') throw error;
    refusedAtMs.set(requester.service, requester.service.clock.monotonicMs());
    return 'unsupported';
  }
}
