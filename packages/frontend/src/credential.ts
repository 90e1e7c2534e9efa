import { isSameProof, storedKeyOf, tokenNameOf, type Verifier } from '@holdfast/protocol';

/** What a caller presents: a password, or a proof that it knows one. */
export interface Credential {
  /** Null: it claims to be the root secret. */
  readonly tokenName: string | null;
  /** Set if the caller has sent the secret itself. */
  readonly password?: Uint8Array;
  matches(verifier: Verifier): boolean;
}

/** A token or root secret that was sent as it is, over HTTP or the Redis protocol. */
export function passwordCredential(password: Uint8Array): Credential {
  const given = storedKeyOf(password);
  return { tokenName: tokenNameOf(password), password, matches: ({ storedKey }) => isSameProof(given, storedKey) };
}

/** One that a listener has found wrong by itself; the authenticator refuses and reports it like any other. */
export const invalidCredential: Credential = { tokenName: null, matches: () => false };
