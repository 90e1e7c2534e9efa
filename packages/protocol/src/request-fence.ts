/**
 * Fences one request ID. The cluster executes only the first write under a request ID, and answers all
 * others with its result. So a write without effect under that ID stops every delayed copy of the original, and leaves the
 * client's other request IDs valid. That write must fail, or the original's caller would be told of a success.
 */
import type { Failure } from './errors.ts';
import type { RequestOf } from './operations/table.ts';

const MARK = '#holdfast-fence=';
const fenceId = /#holdfast-fence=[0-9a-f]{32}$/;
/** Longer than the prefix of any token's scope, including the mark of its database. */
const HEAD_CHARACTERS = 160;

/**
 * A write that fails with NOT_FOUND in every state machine version. Full disks do not refuse it, because it is a deletion.
 * @param id a session of the original write, whose start keeps the fence within the token's scope
 * @param nonce 32 random hexadecimal digits
 */
export function fenceCommand(id: string, nonce: string): RequestOf<'take'> {
  return { type: 'take', id: [...id].slice(0, HEAD_CHARACTERS).join('') + MARK + nonce };
}

/**
 * Reports the cached result of a fence as an expired request ID. NOT_FOUND would say that the write's session is missing.
 * @param body the encoded write. If it has the fence's nonce, which it could not guess, the missing ID is its own.
 */
export function expiredIfFenced(failure: Failure, body: Uint8Array): Failure {
  const suffix = failure.code === 'NOT_FOUND' ? fenceId.exec(failure.id)?.[0] : undefined;
  return suffix === undefined || Buffer.from(body).includes(suffix)
    ? failure
    : { code: 'CLIENT_EXPIRED', reason: 'fenced' };
}
