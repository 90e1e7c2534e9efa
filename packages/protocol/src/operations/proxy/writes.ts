/**
 * The writes of a Redis proxy. The node that receives one checks it against the rights of the connection's token, and
 * proposes an internal command in its place, so these operations never appear in the log.
 */
import {
  boolean,
  bytes,
  bytesOrNull,
  choice,
  each,
  integer,
  integerOrNull,
  members,
  request,
  response,
  text,
} from '../../bytes/parts.ts';
import { sinceVersion } from '../../machine-versions.ts';
import { write } from '../definition.ts';
import type { EffectsResult } from '../internal/execute.ts';
import type { RefreshResult } from '../internal/refresh.ts';
import { deleteSessions } from '../sessions/delete.ts';
import { store, storeCommand } from '../sessions/store.ts';
import { touch } from '../sessions/touch.ts';

/** Redis commands, transactions and scripts, which the leader executes in order. */
export interface RedisWriteCommand {
  readonly type: 'redis-write';
  /** The encoded commands (see the client protocol reference). They run with the rights of the connection's token. */
  readonly units: Uint8Array;
}

/** Unconditional `SET` commands, which are applied together. */
export interface RedisSetCommand {
  readonly type: 'redis-set';
  readonly items: readonly { readonly id: string; readonly data: Uint8Array; readonly ttlMs: number | null }[];
}

/** An unconditional `EXPIRE`. */
export interface RedisExpireCommand {
  readonly type: 'redis-expire';
  readonly id: string;
  readonly ttlMs: number;
}

/** Deletes one batch of keys for `FLUSHDB`. Unlike `delete`, it sends no keyspace events, and empties client-side caches. */
export interface RedisFlushCommand {
  readonly type: 'redis-flush';
  readonly ids: readonly string[];
}

/** Precedes the `redis-flush` batches, so that a restore in progress does not bring the keys back. It deletes nothing. */
export interface RedisBeginFlushCommand {
  readonly type: 'redis-begin-flush';
  /** Null for FLUSHALL. The node limits the flush to keys that the caller may access. */
  readonly database: number | null;
}

export type ProxyWrite =
  RedisBeginFlushCommand | RedisWriteCommand | RedisSetCommand | RedisExpireCommand | RedisFlushCommand;

const effectsCodec = response<EffectsResult>({ outcome: choice('applied', 'retry'), output: bytesOrNull });
const SINCE = sinceVersion.proxies;

export function storesOf({ items }: RedisSetCommand): ReturnType<typeof storeCommand>[] {
  return items.map(({ id, data, ttlMs }) => storeCommand(id, data, ttlMs === null ? {} : { ttlMs }));
}

export const proxyWrites = [
  write({
    type: 'redis-write',
    code: 40,
    since: SINCE,
    grows: true,
    // Read access suffices here, since the leader executes some reads too. Each command is authorized separately.
    access: 'read',
    keys: 'none',
    createdIdsOf: () => [],
    deletedIdsOf: () => [],
    usersOf: () => [],
    budget: 'writes',
    isDeletion: false,
    rewrites: false,
    request: request<RedisWriteCommand>('redis-write', { units: bytes }),
    answer: effectsCodec,
  }),
  write({
    type: 'redis-set',
    code: 41,
    since: SINCE,
    grows: true,
    access: 'write',
    keys: 'named',
    idsOf: ({ items }: RedisSetCommand) => items.map(({ id }) => id),
    createdIdsOf: ({ items }) => items.map(({ id }) => id),
    deletedIdsOf: () => [],
    usersOf: () => [],
    budget: 'writes',
    isDeletion: false,
    rewrites: false,
    request: request<RedisSetCommand>(
      'redis-set',
      { items: each(members({ id: text, data: bytes, ttlMs: integerOrNull })) },
      { depthMax: 2, itemsMax: 3 * 1_024 },
    ),
    check(command) {
      for (const each of storesOf(command)) store.check?.(each);
    },
    answer: effectsCodec,
  }),
  write({
    type: 'redis-expire',
    code: 42,
    since: SINCE,
    grows: false,
    access: 'write',
    keys: 'named',
    idsOf: ({ id }: RedisExpireCommand) => [id],
    createdIdsOf: () => [],
    deletedIdsOf: () => [],
    usersOf: () => [],
    budget: 'writes',
    isDeletion: false,
    rewrites: false,
    request: request<RedisExpireCommand>('redis-expire', { id: text, ttlMs: integer }),
    check: ({ id, ttlMs }) => touch.check?.({ type: 'touch', id, ttlMs }),
    answer: response<RefreshResult>({ isFound: boolean }),
  }),
  write({
    type: 'redis-flush',
    code: 43,
    since: SINCE,
    grows: false,
    access: 'write',
    keys: 'named',
    idsOf: ({ ids }: RedisFlushCommand) => ids,
    createdIdsOf: () => [],
    deletedIdsOf: ({ ids }) => ids,
    usersOf: () => [],
    budget: 'writes',
    isDeletion: false,
    rewrites: false,
    request: request<RedisFlushCommand>('redis-flush', { ids: each(text, 'id') }),
    check: ({ ids }) => deleteSessions.check?.({ type: 'delete', ids }),
    answer: effectsCodec,
  }),
  write({
    type: 'redis-begin-flush',
    code: 44,
    since: SINCE,
    grows: false,
    access: 'write',
    keys: 'none',
    createdIdsOf: () => [],
    deletedIdsOf: () => [],
    usersOf: () => [],
    budget: 'writes',
    isDeletion: false,
    rewrites: false,
    request: request<RedisBeginFlushCommand>('redis-begin-flush', { database: integerOrNull }),
    answer: response<Record<never, never>>({}),
  }),
] as const;
