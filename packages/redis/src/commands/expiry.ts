/** EXPIRE, TTL and their variants. */

import { limits } from '@holdfast/protocol';
import type { Keyspace } from '../execution/keyspace.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { Call, KeyCommand } from './call.ts';
import { readsKey, writesKey } from './call.ts';
import { type TimeUnit, timeIn, units } from './expiry-options.ts';
import { integerIn } from './numbers-in-text.ts';

const conditions: readonly string[] = ['NX', 'XX', 'GT', 'LT'];

function expire(unit: TimeUnit): KeyCommand['run'] {
  return (keyspace, call) => {
    const expiresAt = timeIn(call, 2, unit, keyspace.view);
    const words = call.args.slice(3).map((_, i) => call.word(3 + i));
    checkConditions(words, call);
    if (!keyspace.has(call.key) || !words.every((word) => holds(word, keyspace, call.key, expiresAt))) return 0;
    keyspace.expire(call.key, expiresAt);
    return 1;
  };
}

function plainTtl({ ms }: TimeUnit): NonNullable<KeyCommand['plainTtlMs']> {
  return (call) => {
    const ttlMs = call.args.length === 3 ? Number(integerIn(call.bytes(2)) ?? 0) * ms : 0;
    return ttlMs > 0 && ttlMs <= limits.ttlMsMax ? ttlMs : undefined;
  };
}

function checkConditions(words: readonly string[], call: Call): void {
  const unknown = words.findIndex((word) => !conditions.includes(word));
  if (unknown >= 0) throw new ReplyError(`ERR Unsupported option ${call.bytes(3 + unknown).toString('utf8')}`);
  if (words.includes('NX') && words.some((word) => word !== 'NX')) {
    throw new ReplyError('ERR NX and XX, GT or LT options at the same time are not compatible');
  }
  if (words.includes('GT') && words.includes('LT')) {
    throw new ReplyError('ERR GT and LT options at the same time are not compatible');
  }
}

/** A key without a TTL counts as expiring infinitely late. */
function holds(word: string, keyspace: Keyspace, key: string, expiresAt: number): boolean {
  const current = keyspace.expiresAt(key);
  if (word === 'NX') return current === null;
  if (word === 'XX') return current !== null;
  if (word === 'GT') return current !== null && expiresAt > current;
  return current === null || expiresAt < current;
}

function persist(keyspace: Keyspace, { key }: Call): Reply {
  if (!keyspace.has(key) || keyspace.expiresAt(key) === null) return 0;
  keyspace.expire(key, null);
  return 1;
}

/** -2: there is no such key; -1: it does not expire. */
function time({ ms, isAbsolute }: TimeUnit): KeyCommand['run'] {
  return (keyspace, { key }) => {
    if (!keyspace.has(key)) return -2;
    const expiresAt = keyspace.expiresAt(key);
    if (expiresAt === null) return -1;
    const timeMs = isAbsolute ? expiresAt + keyspace.view.wallOffsetMs : Math.max(0, expiresAt - keyspace.nowMs);
    return ms === 1 ? timeMs : Math.floor((timeMs + 500) / 1_000);
  };
}

const changes = { ...writesKey, arity: -3 } as const;
const reads = { ...readsKey, arity: 2 } as const;

export const expiry: readonly KeyCommand[] = [
  { ...changes, name: 'expire', run: expire(units.EX), plainTtlMs: plainTtl(units.EX) },
  { ...changes, name: 'pexpire', run: expire(units.PX), plainTtlMs: plainTtl(units.PX) },
  { ...changes, name: 'expireat', run: expire(units.EXAT) },
  { ...changes, name: 'pexpireat', run: expire(units.PXAT) },
  { ...changes, name: 'persist', arity: 2, run: persist },
  { ...reads, name: 'ttl', run: time(units.EX) },
  { ...reads, name: 'pttl', run: time(units.PX) },
  { ...reads, name: 'expiretime', run: time(units.EXAT) },
  { ...reads, name: 'pexpiretime', run: time(units.PXAT) },
];
