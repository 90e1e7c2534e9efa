/** Keys of all types in two databases, the writes that applications make to them, and a comparison of two Redis servers. */

import { Random } from '../../../test-kit/src/random.ts';
import type { RedisServer } from '../../../test-kit/src/redis-server.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';

export type Redis = RedisServer['redis'];
type Command = readonly [name: string, ...args: (string | number | Buffer)[]];

const batchKeys = 5_000;
/** Changes sent at once, and how often. */
const burst = 50;
const burstEveryMs = 100;
/** An import starts a TTL when the cluster applies the write. */
const expiryToleranceMs = 5_000;
/** Key number N has the type at N % 20. All others are strings. */
const collections: Readonly<Record<number, string>> = { 15: 'hash', 16: 'hash', 17: 'set', 18: 'list', 19: 'zset' };

/** Every seventh key is binary, every eleventh is in database 3, and every third has no expiry. */
const fillScript = String.raw`
for n = tonumber(ARGV[1]), ARGV[2] - 1 do
  local key, kind = (n % 7 == 0 and '\255:' or 'sess:') .. n, n % 20
  redis.call('SELECT', n % 11 == 0 and 3 or 0)
  if kind == 0 then redis.call('SET', key, '\0\255' .. n)
  elseif kind < 15 then redis.call('SET', key, cjson.encode({cookie = {}, number = n, filling = ('x'):rep(300)}))
  elseif kind < 17 then redis.call('HSET', key, 'user', n, '\254', '\0\255', 'cart', '[]')
  elseif kind == 17 then redis.call('SADD', key, n, 'a', '\254')
  elseif kind == 18 then redis.call('RPUSH', key, 'b', n, '\254', 'b')
  else redis.call('ZADD', key, n / 7, 'a', '-inf', '\254', 1700000000123, n) end
  if n % 3 ~= 0 then redis.call('EXPIRE', key, 86400 + n % 1000) end
end`;

const largeScript = `
for n = 1, ARGV[1] do
  redis.call('HSET', 'large:hash', n, n * 2)
  redis.call('SADD', 'large:set', 'm' .. n)
  redis.call('RPUSH', 'large:list', n % 1000)
  redis.call('ZADD', 'large:zset', n / 3, n)
end`;

/** Adds four collections that each have a tenth as many members as there are keys. */
export async function fill(redis: Redis, keys: number): Promise<void> {
  for (let first = 0; first < keys; first += batchKeys)
    await redis.eval(fillScript, 0, first, Math.min(keys, first + batchKeys));
  await redis.eval(largeScript, 0, Math.ceil(keys / 10));
}

/** Logins, changes, touches and logouts. Each is idempotent, and repeated until every server has acknowledged it. */
export class Load {
  readonly #servers: readonly Redis[];
  readonly #random: () => number;
  readonly #running: Promise<void>;
  #changes = 0;
  #isStopped = false;

  constructor(servers: readonly Redis[], keys: number, seed: number) {
    this.#servers = servers;
    this.#random = new Random(seed).next;
    this.#running = this.#run(keys);
    // `stop` reports it.
    this.#running.catch(() => {});
  }

  /** Resolves to the number of changes. */
  async stop(): Promise<number> {
    this.#isStopped = true;
    await this.#running;
    return this.#changes;
  }

  async #run(keys: number): Promise<void> {
    while (!this.#isStopped) {
      // Some numbers are new keys.
      const numbers = new Set(Array.from({ length: burst }, () => Math.floor(this.#random() * keys * 1.1)));
      const commands = [...numbers].flatMap((number): Command[] => [
        ['SELECT', number % 11 === 0 ? 3 : 0],
        ...this.#change(number),
      ]);
      for (const server of this.#servers) await send(server, [...commands, ['SELECT', 0]]);
      this.#changes += numbers.size;
      await sleep(burstEveryMs);
    }
  }

  #change(number: number): Command[] {
    const key = Buffer.from(`${number % 7 === 0 ? '\xff:' : 'sess:'}${number}`, 'latin1');
    const [kind, value] = [this.#random(), this.#changes];
    if (kind < 0.1) return [['DEL', key]];
    if (kind < 0.15) return [['PERSIST', key]];
    if (kind < 0.5) return [['PEXPIREAT', key, Date.now() + 90_000_000 + Math.floor(this.#random() * 10_000_000)]];
    switch (collections[number % 20]) {
      case 'hash':
        return [['HSET', key, 'cart', value]];
      case 'set':
        return [['SADD', key, value]];
      case 'list':
        return [
          ['DEL', key],
          ['RPUSH', key, value, 'a', value],
        ];
      case 'zset':
        return [['ZADD', key, value / 3, 'a']];
      default:
        return [['SET', key, `${value}${'y'.repeat(300)}`, 'PXAT', Date.now() + 100_000_000]];
    }
  }
}

async function send(redis: Redis, commands: readonly Command[]): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const pipeline = redis.pipeline();
    for (const [name, ...args] of commands) pipeline.call(name, ...args);
    const error = (await pipeline.exec())?.find(([failure]) => failure !== null)?.[0];
    if (!error) return;
    if (attempt === 100) throw error;
    await sleep(100);
  }
}

const expiryScript =
  "local times = {} for i, key in ipairs(KEYS) do times[i] = redis.call('PEXPIRETIME', key) end return times";

/** Compares type, value and expiry of every key. Both servers must allow DEBUG. */
export async function compare(
  expected: Redis,
  actual: Redis,
): Promise<Record<'keys' | 'missing' | 'different' | 'extra', number>> {
  const result = { keys: 0, missing: 0, different: 0, extra: 0 };
  const read = (redis: Redis, keys: Buffer[]) =>
    Promise.all([
      redis.call('DEBUG', ['DIGEST-VALUE', ...keys]),
      redis.eval(expiryScript, keys.length, ...keys),
    ]) as Promise<[string[], number[]]>;
  for (let database = 0; database < 16; database += 1) {
    await Promise.all([expected.select(database), actual.select(database)]);
    let missing = 0;
    for await (const keys of expected.scanBufferStream({ count: batchKeys })) {
      if (keys.length === 0) continue;
      const [[digests, times], [otherDigests, otherTimes]] = await Promise.all([
        read(expected, keys),
        read(actual, keys),
      ]);
      for (const [i, digest] of digests.entries()) {
        const [time = 0, otherTime = 0] = [times[i], otherTimes[i]];
        if (otherTime === -2) missing += 1;
        else if (digest !== otherDigests[i] || Math.abs(time - otherTime) > expiryToleranceMs) result.different += 1;
      }
    }
    const count = await expected.dbsize();
    result.keys += count;
    result.missing += missing;
    result.extra += (await actual.dbsize()) - (count - missing);
  }
  return result;
}
