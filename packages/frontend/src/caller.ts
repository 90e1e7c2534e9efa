/** Who asks at a door of a node other than that of Holdfast's own clients. Roles, should there be some, belong here. */
import { createHash, timingSafeEqual } from 'node:crypto';

/** `unknown`: a token is needed; `wrong`: it gave another; `shut`: there is none, and only this machine is served. */
export type Standing = 'member' | 'unknown' | 'wrong' | 'shut';

/**
 * Whoever runs on the same machine needs no token. Who gives one is told when it is wrong, there too.
 * @param address from where it asks
 * @param token the cluster's secret
 */
export function standingOf(
  address: string | undefined,
  given: Uint8Array | undefined,
  token: Uint8Array | undefined,
): Standing {
  if (given === undefined && isLoopbackAddress(address)) return 'member';
  if (token === undefined) return 'shut';
  if (given === undefined) return 'unknown';
  return isSameSecret(given, token) ? 'member' : 'wrong';
}

export function isLoopbackAddress(address: string | undefined): boolean {
  return address === '::1' || /^(::ffff:)?127\./.test(address ?? '');
}

/** In a time that tells nothing of the secret, nor of its length. */
function isSameSecret(given: Uint8Array, secret: Uint8Array): boolean {
  const digest = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest();
  return timingSafeEqual(digest(given), digest(secret));
}
