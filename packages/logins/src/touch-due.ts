/** The read behind SESSION.CHECK. */
import type { Requester } from '@holdfast/frontend';
import { type Answers, isRequestError, type RequestOf } from '@holdfast/protocol';

/** Undefined if the key does not exist. */
export function readTouchDue(
  requester: Requester,
  query: RequestOf<'touch-due'>,
): Promise<Answers['touch-due'] | undefined> {
  return requester.request<Answers['touch-due']>(query).catch((error: unknown) => {
    if (isRequestError(error) && error.code === 'NOT_FOUND') return undefined;
    throw error;
  });
}
