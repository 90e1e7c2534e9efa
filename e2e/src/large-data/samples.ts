import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { Redis } from 'ioredis';
import { type RedisNode, redisOf } from '../redis-node.ts';

export const MEBIBYTE = 1_048_576;
export const longText = 'é'.repeat(16_384);

/** The longest keys and the largest values, as text and as bytes. */
export const samples = [
  { database: 0, key: Buffer.from(longText), value: Buffer.from(randomBytes(3 * MEBIBYTE).toString('hex')) },
  { database: 15, key: Buffer.alloc(32_768, 0xff), value: randomBytes(8 * MEBIBYTE) },
  { database: 1, key: randomBytes(32_768), value: Buffer.from('small') },
  { database: 0, key: Buffer.from('large'), value: Buffer.alloc(8 * MEBIBYTE, 'x') },
];

export async function writeSamples(redis: Redis): Promise<void> {
  for (const { database, key, value } of samples) {
    await redis.select(database);
    await redis.set(key, value, 'EX', 3_600);
  }
}

export async function verifySamples(node: RedisNode, step: string): Promise<void> {
  using redis = redisOf(node);
  for (const { database, key, value } of samples) {
    await redis.select(database);
    assert.ok((await redis.getBuffer(key))?.equals(value), `${step}: a value in database ${database} differs`);
    assert.ok(
      (await redis.keysBuffer('*')).some((listed) => listed.equals(key)),
      `${step}: a key is not listed`,
    );
  }
  console.log(`ok: ${step}`);
}
