import { isSameAuthCode, storedKeyOf, tokenNameOf, type Verifier } from '@holdfast/protocol';

/** A caller's password, or a cryptographic proof that the caller knows it. */
export interface Credential {
  /** Null if the caller claims to have the root secret. */
  readonly tokenName: string | null;
  /** Set if the listener has the secret itself. */
  readonly password?: Uint8Array;
  matches(verifier: Verifier): boolean;
}

/** A token or root secret that the caller has sent, or has proved to know. */
export function passwordCredential(password: Uint8Array): Credential {
  const given = storedKeyOf(password);
  return { tokenName: tokenNameOf(password), password, matches: ({ storedKey }) => isSameAuthCode(given, storedKey) };
}

/** Stands for a credential that a listener has already found invalid, so that the authenticator reports it as usual. */
export const invalidCredential: Credential = { tokenName: null, matches: () => false };
