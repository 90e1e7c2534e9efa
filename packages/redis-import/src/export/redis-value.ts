/** Turns a session into the value that the cluster's own Redis port would return for it. */
import type { CollectionKind, ListItem, SessionMetadata } from '@holdfast/protocol';
import {
  decodeField,
  decodeText,
  decodeValue,
  fieldOf,
  formatDouble,
  ReplyError,
  textIn,
  typeOf,
} from '@holdfast/redis/values';
import type { Argument } from '../redis/connection.ts';
import type { MemberPage, SessionReader } from './session-reader.ts';

export interface RedisValue {
  readonly type: 'string' | Exclude<CollectionKind, 'stream'>;
  /** The arguments after the key in SET, HSET, SADD, RPUSH or ZADD. */
  readonly args: readonly Argument[];
  /** Whether the conversion lost information: a non-string value became text, or an array lost its duplicates. */
  readonly isConverted: boolean;
}

export type Content =
  | { readonly kind: 'value'; readonly value: RedisValue }
  | { readonly kind: 'stream'; readonly rows: MemberPage['items'] }
  /** A collection too large to read in one request. */
  | { readonly kind: 'large'; readonly first: MemberPage }
  | { readonly kind: 'absent'; readonly skipReason?: string };

const empty: Content = { kind: 'absent', skipReason: 'empty object or array' };
const importTag = /^(redis-import|loaded):/;

export async function contentOf(reader: SessionReader, { id, data }: ListItem): Promise<Content> {
  if (data !== null && typeOf(data) === 'string')
    return { kind: 'value', value: { type: 'string', args: [decodeText(data)], isConverted: isNative(data) } };
  if (data !== null && typeOf(data) === 'hash') return hashOf(data);
  // `data` encodes sets, lists, sorted sets and streams alike, as arrays. Read a page of members to learn the type.
  const first = await reader.members(id);
  if (first === undefined) {
    const isGone = (await reader.metadata(id)) === undefined;
    return isGone ? { kind: 'absent' } : { kind: 'absent', skipReason: 'malformed array' };
  }
  if (first.size === 0) return empty;
  const { kind, items, size } = first;
  if (items.length < size) return { kind: 'large', first };
  return kind === 'stream' ? { kind, rows: items } : { kind: 'value', value: valueOfPage(kind, items) };
}

export function valueOfPage(kind: RedisValue['type'], items: MemberPage['items']): RedisValue {
  const args: Argument[] = [];
  let isConverted = false;
  for (const { name, value, score } of items) {
    if (kind === 'zset') args.push(formatDouble(score), Buffer.from(name.buffer, name.byteOffset, name.length));
    else {
      const text = kind === 'set' ? name : value;
      if (kind === 'hash') args.push(decodeField(name));
      args.push(decodeText(text));
      isConverted ||= isNative(text);
    }
  }
  if (kind === 'set') isConverted ||= new Set(args.map((arg) => (arg as Buffer).toString('latin1'))).size < args.length;
  return { type: kind, args, isConverted };
}

/**
 * Whether the session has a user, maximum lifetime or tags, which Redis cannot store. Tags that an import added do not
 * count.
 */
export function hasLabels({ user, tags, lifetimeMs }: SessionMetadata): boolean {
  return user !== null || lifetimeMs !== null || tags.some((tag) => !importTag.test(tag));
}

function hashOf(data: Uint8Array): Content {
  const args: Argument[] = [];
  let isConverted = false;
  try {
    for (const [name, value] of decodeValue(data) as Map<string, Uint8Array>) {
      args.push(fieldOf(name), decodeText(value));
      isConverted ||= isNative(value);
    }
  } catch (error) {
    if (error instanceof ReplyError) return { kind: 'absent', skipReason: 'map with keys that are not strings' };
    throw error;
  }
  return args.length === 0 ? empty : { kind: 'value', value: { type: 'hash', args, isConverted } };
}

function isNative(value: Uint8Array): boolean {
  return textIn(value) === undefined;
}
