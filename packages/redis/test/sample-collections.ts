import type { Redis } from 'ioredis';

export const collectionTypes = ['hash', 'set', 'list', 'zset'] as const;

/** Adds the members to one collection of each type. Their keys are the prefix and the type. */
export async function addToCollections(
  redis: Redis,
  prefix: string,
  members: readonly (string | Buffer)[],
): Promise<void> {
  await redis.hset(`${prefix}hash`, ...members.flatMap((member) => [member, member]));
  await redis.sadd(`${prefix}set`, ...members);
  await redis.rpush(`${prefix}list`, ...members);
  await redis.zadd(`${prefix}zset`, ...members.flatMap((member, i) => [i / 4, member]));
}

export async function readCollections(redis: Redis, prefix: string): Promise<string[][]> {
  const texts = (items: readonly (Buffer | null)[]): string[] => items.map((item) => item?.toString('latin1') ?? 'nil');
  const fields = (await redis.hkeysBuffer(`${prefix}hash`)).sort(Buffer.compare);
  return [
    texts(fields.length === 0 ? [] : [...fields, ...(await redis.hmgetBuffer(`${prefix}hash`, ...fields))]),
    texts(await redis.smembersBuffer(`${prefix}set`)).sort(),
    texts(await redis.lrangeBuffer(`${prefix}list`, 0, -1)),
    texts(await redis.zrangeBuffer(`${prefix}zset`, 0, -1, 'WITHSCORES')),
  ];
}

export function numbered(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}`);
}
