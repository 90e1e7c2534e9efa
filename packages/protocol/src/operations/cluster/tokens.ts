/** Operations on the replicated token table. The caller generates each token, and nodes get only hashes (a `Verifier`). */

import {
  boolean,
  bytes,
  each,
  integer,
  integerOrNull,
  members,
  nested,
  request,
  response,
  single,
  text,
  textOrNull,
} from '../../bytes/parts.ts';
import { type Failure, invalid } from '../../errors.ts';
import type { Verifier } from '../../frames/handshake-auth.ts';
import { isTokenName } from '../../frames/token-format.ts';
import { checkText } from '../../limits/check-values.ts';
import { decodesVersion, sinceVersion } from '../../machine-versions.ts';
import { administration, query, write } from '../definition.ts';

export const tokenRoles = ['monitor', 'helpdesk', 'read', 'app', 'admin'] as const;
const basicRoles = tokenRoles.filter((role) => role !== 'helpdesk');
export const TOKENS_MAX = 256;
/** How many revoked tokens the cluster remembers. */
export const REVOKED_TOKENS_MAX = 10_000;
/** A token's fingerprint is half of its `storedKey`. That tells tokens apart, and is of no use for authentication. */
export const TOKEN_FINGERPRINT_BYTES = 16;

/** `root` and `local` stand for callers without a named token, and `default` is Redis's default user. */
export const reservedTokenNames: readonly string[] = ['root', 'local', 'default'];
const PREFIX_BYTES_MAX = 128;
const DATABASE_MAX = 15;
const KEY_BYTES = 32;
const VALID_MS_MAX = 3_650 * 86_400_000;

interface TokenRights {
  readonly name: string;
  readonly role: (typeof tokenRoles)[number];
  /** If `prefix` and `db` are null, the token is valid for all keys of all databases. */
  readonly prefix: string | null;
  readonly db: number | null;
}

export interface TokenInfo extends TokenRights {
  /** In milliseconds, by the clock that timestamps log entries. */
  readonly createdAt: number;
  readonly expiresAt: number | null;
}

export interface TokenRecord extends TokenInfo, Verifier {}

export interface CreateTokenCommand extends TokenRights, Verifier {
  readonly type: 'create-token';
  /** How long the token is valid; null for no expiry. */
  readonly validMs: number | null;
}

export interface RevokeTokenCommand {
  readonly type: 'revoke-token';
  readonly name: string;
}

const role = single((from, name) =>
  from.choice(name, decodesVersion(sinceVersion.helpdeskRole) ? tokenRoles : basicRoles),
);
const rights = { name: text, role, prefix: textOrNull, db: integerOrNull };
const info = { ...rights, createdAt: integer, expiresAt: integerOrNull };
const verifier = { storedKey: bytes, serverKey: bytes };

/** A row of the table, as the state machine stores it. */
export const tokenRecordPart = nested(members<TokenRecord>({ ...info, ...verifier }));

export const createToken = write({
  type: 'create-token',
  code: 19,
  access: 'admin',
  keys: 'none',
  since: sinceVersion.tokens,
  sinceOf: ({ role }: CreateTokenCommand) => (role === 'helpdesk' ? sinceVersion.helpdeskRole : sinceVersion.tokens),
  // Allowed while disks are full, so that a leaked token can be replaced. The table is small and bounded.
  grows: false,
  ...administration,
  request: request<CreateTokenCommand>('create-token', { ...rights, validMs: integerOrNull, ...verifier }),
  check(command) {
    const { name, validMs, storedKey, serverKey } = command;
    checkName(name);
    checkRights(command);
    if (validMs !== null && (validMs < 1 || validMs > VALID_MS_MAX)) {
      throw invalid(`a token cannot expire after ${validMs} ms`, 'specify at most 3650d, or omit the expiry');
    }
    if (storedKey.length !== KEY_BYTES || serverKey.length !== KEY_BYTES) {
      throw invalid(`the keys of the verifier are not ${KEY_BYTES} bytes long`, 'use holdfast token create');
    }
  },
  answer: response<TokenInfo>(info),
});

export const revokeToken = write({
  type: 'revoke-token',
  code: 20,
  access: 'admin',
  keys: 'none',
  since: sinceVersion.tokens,
  grows: false,
  ...administration,
  request: request<RevokeTokenCommand>('revoke-token', { name: text }),
  check: ({ name }) => checkName(name),
  answer: response<{ readonly revoked: boolean }>({ revoked: boolean }),
});

export const listTokens = query({
  type: 'list-tokens',
  code: 86,
  access: 'admin',
  keys: 'none',
  isLinearizable: () => true,
  isQuick: true,
  request: request<{ readonly type: 'list-tokens' }>('list-tokens', {}),
  answer: response<{ readonly items: readonly TokenInfo[] }>({ items: each(nested(members<TokenInfo>(info))) }),
});

export function isTokenExpired({ expiresAt }: TokenInfo, nowMs: number): boolean {
  return expiresAt !== null && expiresAt <= nowMs;
}

/** The state machine's refusal to create a token again. Its failures have no `reason`, so clients recognize the text. */
export const revokedToken: Extract<Failure, { code: 'VALIDATION' }> = {
  code: 'VALIDATION',
  problem: 'this token was revoked or has expired, and cannot be created again',
  hint: 'replace it with the output of: holdfast token generate NAME',
};

function checkName(name: string): void {
  // The error omits the name, which may be the token itself, given by mistake.
  if (!isTokenName(name)) {
    throw invalid(
      'the token name is not valid',
      'use 1 to 48 letters, digits, dashes or underscores, starting with a letter or digit',
    );
  }
  if (reservedTokenNames.includes(name.toLowerCase()))
    throw invalid(`the token name ${name} is reserved`, 'use another name');
}

function checkRights({ role, prefix, db }: TokenRights): void {
  if ((prefix !== null || db !== null) && (role === 'admin' || role === 'monitor')) {
    throw invalid(
      `the role ${role} applies to the whole cluster`,
      'omit --prefix and --db, or use the role app, read or helpdesk',
    );
  }
  checkScope(prefix, db);
}

export function checkScope(prefix: string | null, db: number | null): void {
  if (db !== null && (db < 0 || db > DATABASE_MAX))
    throw invalid(`there is no database ${db}`, `use a database from 0 to ${DATABASE_MAX}`);
  if (prefix === null) return;
  checkText(prefix, 'the prefix', PREFIX_BYTES_MAX);
  if (/\p{Cc}/u.test(prefix)) throw invalid('the prefix contains a control character', 'use printable characters');
}
