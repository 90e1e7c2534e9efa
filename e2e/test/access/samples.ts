/** A sample of every operation and Redis command, for the tests that try them all. */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { Operation, Request } from '../../../packages/protocol/src/index.ts';
import { queries, writes } from '../../../packages/protocol/src/operations/table.ts';
import { command, query } from '../../../packages/protocol/test/arbitraries.ts';
import { commandOf } from '../../../packages/redis/src/commands/table.ts';
import { isValid } from '../../../packages/simulation/src/mix/session-caller.ts';

/** One valid request of every operation. Those that are written out must not wait or disturb the node. */
export function sampleRequests(): readonly Request[] {
  const key = new Uint8Array(32);
  const slowlog = { type: 'slowlog', limit: 1, token: null, reset: false } as const;
  const candidates: Request[] = [
    { type: 'watch', from: null, filter: { prefix: 'elsewhere' }, waitMs: 0 },
    { type: 'list', filter: { prefix: 'elsewhere' }, limit: 1, cursor: null },
    { type: 'count', filter: { prefix: 'elsewhere' } },
    { type: 'history', filter: { user: 'ann', keyPrefix: 'elsewhere' }, limit: 1, cursor: null },
    { type: 'history-since', filter: { keyPrefix: 'elsewhere' }, since: 0, limit: 1, cursor: null },
    { type: 'txn', guards: [{ type: 'exists', id: 'elsewhere' }], thenDo: [], elseDo: [] },
    { type: 'keys', rotate: false },
    slowlog,
    { type: 'drain', nodeId: 1, forMs: 0 },
    { type: 'step-down', to: 1 },
    { type: 'remove-member', nodeId: 99 },
    { type: 'backup-begin', since: { index: 1, term: 99, machineVersion: 1 } },
    {
      type: 'create-token',
      name: 'x',
      role: 'read',
      prefix: null,
      db: null,
      validMs: null,
      storedKey: key,
      serverKey: key,
    },
    { type: 'revoke-token', name: 'x' },
    { type: 'list-tokens' },
    { type: 'set-quota', prefix: 'x', db: 0, sessionsMax: null, sizeBytesMax: null, evictAfterMs: null },
    { type: 'list-quotas' },
    { type: 'time' },
    { type: 'redis-status' },
    // The proxy's own tests check the commands inside these.
    { type: 'redis-read', units: key },
    { type: 'redis-write', units: key },
    { type: 'redis-call', version: 2, args: [] },
    { type: 'redis-set', items: [{ id: 'elsewhere', data: Uint8Array.of(1), ttlMs: null }] },
    { type: 'redis-expire', id: 'elsewhere', ttlMs: 1 },
    { type: 'redis-flush', ids: ['elsewhere'] },
    { type: 'redis-begin-flush', database: 5 },
    { type: 'redis-get', ids: ['elsewhere'], isPipeline: false },
    { type: 'redis-watch', ids: ['elsewhere'] },
    { type: 'redis-changes', from: null, waitMs: 0, removesExpired: false },
    { type: 'redis-stream-update', stream: 1, waitsForPeers: false, changes: [] },
    { type: 'redis-stream-read', stream: 1, waitMs: 0, from: null },
    {
      type: 'redis-publish-batch',
      publisher: key,
      first: 1,
      messages: [{ database: 0, isSharded: false, channel: key, message: key }],
    },
    { type: 'restore-begin', restoreId: 'r', mode: 'merge', deletedAfter: null },
    { type: 'restore-drop', restoreId: 'r' },
    ...(fc.sample(fc.oneof(command, query), { seed: 1, numRuns: 1_500 }) as Request[]),
  ];
  const sampleOf = (type: Operation) =>
    candidates.find((each) => each.type === type && isValid(each)) ?? assert.fail(`add a sample of ${type}`);
  return [
    ...[...writes, ...queries].map(({ type }) => sampleOf(type)),
    { type: 'keys', rotate: true },
    { ...slowlog, reset: true },
  ];
}

/** Every argument is `1`, which is a valid key, number and count of keys. */
export function sampleArguments(name: string): string[] {
  // These name their keys after a keyword.
  if (name === 'xread') return ['streams', '1', '1'];
  if (name === 'xreadgroup') return ['group', '1', '1', 'streams', '1', '1'];
  const { arity } = commandOf(Buffer.from(name))!;
  return Array.from({ length: arity > 0 ? arity - 1 : Math.max(-arity - 1, 4) }, () => '1');
}
