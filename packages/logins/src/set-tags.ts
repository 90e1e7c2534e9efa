/** The write that changes a login record's tags without moving its expiry. */
import type { Requester } from '@holdfast/frontend';
import { isRequestError } from '@holdfast/protocol';

/** `changed`: the record is gone, or has another revision. So the write undoes no deletion, and no other change. */
export async function setTags(
  requester: Requester,
  id: string,
  ifRevision: number,
  tags: readonly string[],
): Promise<'set' | 'changed'> {
  try {
    await requester.execute({ type: 'set-tags', id, tags, ifRevision });
    return 'set';
  } catch (error) {
    if (isRequestError(error) && error.code === 'CONFLICT') return 'changed';
    throw error;
  }
}
