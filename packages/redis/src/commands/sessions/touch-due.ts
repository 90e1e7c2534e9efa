/** The read behind SESSION.CHECK. */
import type { Requester } from '@holdfast/frontend';
import { type Answers, isRequestError, type RequestOf } from '@holdfast/protocol';

const REFUSAL_KEPT_MS = 60_000;
/** When a node of an earlier release last refused the query's `user` to each proxy. */
const refusedAtMs = new WeakMap<Requester['service'], number>();

/** Undefined if the key does not exist. Nodes of earlier releases also count the access of a wrong user. */
export function readTouchDue(
  requester: Requester,
  query: RequestOf<'touch-due'>,
): Promise<Answers['touch-due'] | undefined> {
  const { service } = requester;
  const sinceMs = refusedAtMs.get(service);
  const isRefused = sinceMs !== undefined && service.clock.monotonicMs() - sinceMs < REFUSAL_KEPT_MS;
  const sent = isRefused ? { ...query, user: undefined } : query;
  return requester.request<Answers['touch-due']>(sent).catch(async (error: unknown) => {
    if (isRequestError(error) && error.code === 'NOT_FOUND') return undefined;
    if (!isRequestError(error) || error.code !== 'VALIDATION' || sent.user === undefined) throw error;
    const found = await readTouchDue(requester, { ...query, user: undefined });
    refusedAtMs.set(service, service.clock.monotonicMs());
    return found;
  });
}
