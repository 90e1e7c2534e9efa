/** A token is `hft.NAME.SECRET`: safe in URLs, headers and shells, and recognizable by secret scanners. */

export const TOKEN_SECRET_BYTES = 32;

export function isTokenName(name: string): boolean {
  return /^[A-Za-z0-9][\w-]{0,47}$/.test(name);
}

export function formatToken(name: string, secret: Uint8Array): string {
  return `hft.${name}.${Buffer.from(secret).toString('hex')}`;
}

/** Null for anything that is not a token, such as the cluster's shared secret. */
export function tokenNameOf(credential: Uint8Array): string | null {
  const text = Buffer.from(credential.subarray(0, 256)).toString('latin1');
  const name = /^hft\.([^.]+)\.[0-9a-f]{64}$/.exec(text)?.[1];
  return name !== undefined && isTokenName(name) ? name : null;
}
