/** Reads keys over the Redis protocol, in a form that is equal on two servers with the same data. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { comparable } from '../../../packages/redis/test/comparable-reply.ts';
import type { Resp, RespClient } from '../../../test-kit/src/resp-client.ts';

/** Those that the random commands select. */
const DATABASES = ['0', '1'];
const readers: Readonly<Record<string, readonly string[]>> = {
  '+string': ['GET', 'key'],
  '+hash': ['HGETALL', 'key'],
  '+set': ['SMEMBERS', 'key'],
  '+list': ['LRANGE', 'key', '0', '-1'],
  '+zset': ['ZRANGE', 'key', '0', '-1', 'WITHSCORES'],
  '+stream': ['XINFO', 'STREAM', 'key', 'FULL', 'COUNT', '0'],
};

/** A long text becomes its ends, its length and a hash, so that a difference can be printed. */
export function abridged(reply: Resp): Resp {
  if (typeof reply !== 'string') return reply.map(abridged);
  if (reply.length <= 100) return reply;
  const hash = createHash('sha256').update(reply).digest('hex').slice(0, 16);
  return `${reply.slice(0, 24)}…${reply.slice(-12)} (${reply.length}, ${hash})`;
}

/**
 * @param connection speaks RESP2
 * @param keys default: all
 * @throws {Error} if the server cannot answer
 */
export async function dumpKeys(connection: RespClient, keys?: readonly string[]): Promise<Record<string, Resp>> {
  const dump: Record<string, Resp> = {};
  for (const database of DATABASES) {
    await call(connection, ['SELECT', database]);
    for (const key of keys ?? (await allKeys(connection))) {
      const type = await call(connection, ['TYPE', key]);
      if (type === '+none' && keys !== undefined) continue;
      const reader = readers[String(type)] ?? assert.fail(`a listed key has the type ${type}`);
      const args = reader.with(reader.indexOf('key'), key);
      const value = comparable(await call(connection, args), { args });
      const expires = (await call(connection, ['TTL', key])) !== ':-1';
      dump[`${database} ${abridged(key)}`] = [type, expires ? 'expires' : 'persists', abridged(value)];
    }
  }
  await call(connection, ['SELECT', '0']);
  return dump;
}

async function allKeys(connection: RespClient): Promise<string[]> {
  const [, ...keys] = await call(connection, ['KEYS', '*']);
  return keys.map((key) => String(key).slice(1));
}

/** @throws {Error} for an error reply */
export async function call(connection: RespClient, args: readonly string[]): Promise<Resp> {
  const [reply = ''] = await connection.send([args]);
  if (typeof reply === 'string' && reply.startsWith('-')) throw new Error(`${args[0]}: ${reply}`);
  return reply;
}
