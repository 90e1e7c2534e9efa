/** The cookie that ties an application's own "remember me" token to the record of the login that issued it. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Cookie } from 'express-session';

interface Remembered {
  readonly secret: string;
  /** The record's TTL, which a shorter session must not replace. */
  readonly ttlMs: number;
}

/** The longest that browsers keep a cookie. The application's token and the record decide how long a login lasts. */
const MAX_AGE_MS = 400 * 86_400_000;

const nameOf = (prefix: string): string => `holdfast.${Buffer.from(prefix).toString('base64url')}`;

export function readRemembered(req: IncomingMessage, prefix: string): Remembered | undefined {
  const opening = `${nameOf(prefix)}=`;
  const pair = req.headers.cookie?.split(/; */).find((one) => one.startsWith(opening));
  const [, secret, ttlMs] = /^([\w-]+)\.(\d{1,15})$/.exec(pair?.slice(opening.length) ?? '') ?? [];
  return secret === undefined ? undefined : { secret, ttlMs: Number(ttlMs) };
}

/** @param like the session's cookie, whose attributes this one gets */
export function writeRemembered(
  res: ServerResponse,
  prefix: string,
  { secret, ttlMs }: Remembered,
  like: Cookie,
): void {
  const { path, domain, secure, sameSite } = like;
  const attributes = { path, domain, secure, sameSite, httpOnly: true, maxAge: MAX_AGE_MS };
  const response = res as ServerResponse & { cookie(name: string, value: string, attributes: object): void };
  response.cookie(nameOf(prefix), `${secret}.${Math.ceil(ttlMs)}`, attributes);
}
