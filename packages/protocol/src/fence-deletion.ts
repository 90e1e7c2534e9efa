import type { RequestOf } from './operations/table.ts';

/**
 * Deletes the sessions of a random user, which changes nothing. Neither a token's scope nor a full disk refuses it, so
 * a client sends it to deliver the watermark that fences its abandoned writes.
 *
 * The user's name marks it, and no field does. A field would let an application keep the deletion of any user out of
 * the audit log.
 * @param nonce 32 random hexadecimal digits
 */
export function fenceDeletion(nonce: string): RequestOf<'delete-by-user'> {
  return { type: 'delete-by-user', user: `fence:${nonce}` };
}

export function isFenceDeletion({ user }: RequestOf<'delete-by-user'>): boolean {
  return /^fence:[0-9a-f]{32}$/.test(user);
}
