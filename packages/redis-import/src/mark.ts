/**
 * What an import writes on a session as a tag: when it expires in Redis, and a digest of its data. So a later run knows
 * without reading the data what is new in Redis, and whether anybody else has changed the session since.
 */
import { createHash } from 'node:crypto';
import type { SessionMetadata } from '@holdfast/protocol';

export interface Mark {
  /** By the clock of the Redis, ms since 1970; null: never. */
  readonly expiresAt: number | null;
  readonly digest: string;
}

const sign = 'redis-import:';
const digestCharacters = 16;

export function digestOf(data: Uint8Array): string {
  return createHash('sha1').update(data).digest('base64url').slice(0, digestCharacters);
}

export function tagOf({ expiresAt, digest }: Mark): string {
  return `${sign}${expiresAt ?? '-'}:${digest}`;
}

/** Undefined: no import has written the session. */
export function markOf({ tags }: Pick<SessionMetadata, 'tags'>): Mark | undefined {
  const tag = tags.find((each) => each.startsWith(sign));
  const [, expiry, digest] = /^[\w-]+:(-|\d{1,16}):([\w-]+)$/.exec(tag ?? '') ?? [];
  if (expiry === undefined || digest === undefined) return undefined;
  return { expiresAt: expiry === '-' ? null : Number(expiry), digest };
}
