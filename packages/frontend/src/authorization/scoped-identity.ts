import { createHash } from 'node:crypto';
import { CLIENT_ID_BYTES, type RequestIdentity, type Scope } from '@holdfast/protocol';

/** Caches derived IDs by the original client ID: a connection passes the same array with every write. */
const derived = new WeakMap<Uint8Array, { readonly scope: Scope; readonly clientId: Uint8Array }>();

/**
 * Derives separate client IDs for each scope (the keys that a token may access). Otherwise a client could choose the ID
 * of a client in another scope, and read its cached replies or use up its sequence numbers. The hash omits the token's
 * name, so that a retry is still recognized after the token is replaced.
 */
export function scopedIdentity(scope: Scope, identity: RequestIdentity): RequestIdentity {
  let known = derived.get(identity.clientId);
  if (known?.scope.db !== scope.db || known.scope.prefix !== scope.prefix) {
    const digest = createHash('sha256').update(identity.clientId).update(`${scope.db}:${scope.prefix}`).digest();
    known = { scope, clientId: new Uint8Array(digest.subarray(0, CLIENT_ID_BYTES)) };
    derived.set(identity.clientId, known);
  }
  return { ...identity, clientId: known.clientId };
}
