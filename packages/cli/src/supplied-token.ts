/** Helpers for `token create --from-file`, which must be idempotent because configuration management repeats it. */
import {
  type CreateTokenCommand,
  isRequestError,
  isTokenExpired,
  revokedToken,
  type TokenInfo,
  tokenNameOf,
} from '@holdfast/protocol';
import { type ClusterOptions, nodesOf, warningsOf } from './command.ts';
import type { Io, SessionClient } from './io.ts';
import { usageError } from './parse.ts';
import { scopeOf } from './quota-options.ts';
import { readToken } from './token-file.ts';

/** Accepts only the format of `token generate`, because a handpicked secret could be guessed offline from its hash. */
export async function readSuppliedToken(path: string, name: string, warn: (text: string) => void): Promise<Uint8Array> {
  const hint = 'write one into it with: holdfast token generate NAME';
  const token = await readToken(path, warn, hint);
  const ownName = tokenNameOf(token);
  if (ownName === null) throw usageError(`${path} does not contain a generated token`, hint);
  if (ownName !== name)
    throw usageError(`${path} contains a token named ${ownName}`, 'use that name, or generate another token');
  return token;
}

/**
 * Returns the existing token named `wanted.name`, if any.
 * @throws {RequestError} VALIDATION if it has different rights or, unless expired, a different secret; that failure is
 *   `revokedToken` if the supplied token was revoked
 */
export async function findSuppliedToken(
  io: Io,
  options: ClusterOptions,
  client: SessionClient,
  wanted: CreateTokenCommand,
  token: Uint8Array,
): Promise<TokenInfo | undefined> {
  const { name } = wanted;
  const { items } = await client.execute<'list-tokens'>({ type: 'list-tokens' });
  const listed = items.find((item) => item.name === name);
  if (listed === undefined) return undefined;
  const hint = `generate a new token, and give it another name, or first run: holdfast token revoke ${name}`;
  const isExpired = isTokenExpired(listed, client.clusterNowMs() ?? io.nowMs());
  if (!isExpired && !(await isAccepted(io, options, token))) {
    // The name may have got a new secret after this one was revoked. Only the refusal to create it shows that.
    return client.execute<'create-token'>(wanted).catch((error: unknown) => {
      if (isRevokedToken(error) || !isRequestError(error) || error.code !== 'VALIDATION') throw error;
      throw usageError(
        `the token ${name} exists with another secret`,
        `use another name, or first run: holdfast token revoke ${name}`,
      );
    });
  }
  if (rightsOf(listed) !== rightsOf(wanted))
    throw usageError(`the token ${name} exists with other rights: ${rightsOf(listed)}`, hint);
  const warn = warningsOf(io, options);
  if (isExpired) warn(`the token ${name} has expired; ${hint}`);
  else if (listed.expiresAt !== (wanted.validMs === null ? null : listed.createdAt + wanted.validMs))
    warn(`the token ${name} keeps the expiry with which it was created`);
  return listed;
}

export function isRevokedToken(error: unknown): boolean {
  return isRequestError(error) && error.message === revokedToken.problem;
}

function rightsOf(token: TokenInfo | CreateTokenCommand): string {
  const scope = scopeOf(token);
  const keys = scope === undefined ? 'all keys' : `prefix ${JSON.stringify(scope.prefix)} in database ${scope.db}`;
  return `role ${token.role}, ${keys}`;
}

/** Tests a token by logging in with it, because nodes never disclose the stored hashes of secrets. */
async function isAccepted(io: Io, options: ClusterOptions, token: Uint8Array): Promise<boolean> {
  const client = await io.connect({ nodes: nodesOf(io, options), timeoutMs: options.timeout, token: () => [token] });
  try {
    await client.execute<'time'>({ type: 'time' });
    return true;
  } catch (error) {
    if (isRequestError(error) && error.code === 'NOT_AUTHORISED') return false;
    throw error;
  } finally {
    await client.close();
  }
}
