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

/** In one write, adds entries, and a group in which two consumers leave all but the first and last of them pending. */
export async function addToStream(
  redis: Redis,
  key: string,
  values: readonly (string | Buffer)[],
  group = 'workers',
): Promise<void> {
  const script = `
    local key, group, ids = KEYS[1], ARGV[1], {}
    redis.call('XGROUP', 'CREATE', key, group, '$', 'MKSTREAM')
    for i = 2, #ARGV do ids[i] = redis.call('XADD', key, '*', 'n', i, 'value', ARGV[i]) end
    redis.call('XREADGROUP', 'GROUP', group, 'ann', 'COUNT', #ARGV - 2, 'STREAMS', key, '>')
    redis.call('XACK', key, group, ids[2])
    redis.call('XCLAIM', key, group, 'bob', 0, ids[3], 'IDLE', 3600000, 'RETRYCOUNT', 7)`;
  await redis.eval(script, 1, key, group, ...values);
}

/** All that a stream holds, as lines. Idle times are rounded to hours. */
export async function readStream(redis: Redis, key: string): Promise<string[]> {
  if ((await redis.exists(key)) === 0) return [];
  const call = async (name: string, ...args: (string | Buffer)[]) => (await redis.callBuffer(name, args)) as Buffer[][];
  const line = (reply: unknown): string =>
    Array.isArray(reply)
      ? reply.map(line).join(' ')
      : Buffer.isBuffer(reply)
        ? reply.toString('latin1')
        : String(reply);
  const head = line((await call('XINFO', 'STREAM', key)).slice(6, 12));
  let lines = [head, ...(await call('XRANGE', key, '-', '+')).map(line)];
  for (const group of await call('XINFO', 'GROUPS', key)) {
    const name = group[1] ?? '';
    const consumers = (await call('XINFO', 'CONSUMERS', key, name)).map((consumer) => line(consumer.slice(0, 4)));
    const pending = (await call('XPENDING', key, name, '-', '+', '1000000')).map(([id, owner, idleMs, count]) =>
      line([id, owner, Math.round(Number(idleMs) / 3_600_000), count]),
    );
    lines = lines.concat(line(group.slice(0, 10)), consumers, pending);
  }
  return lines;
}
