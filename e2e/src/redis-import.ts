/** Copies a Redis under load into a cluster by the command, and compares every key after the switch. */
import { Client } from '@holdfast/client';
import { type RedisServer, startRedisServer } from '../../packages/redis/test/redis-server.ts';
import { ClusterProcess, command, holdfast } from './cluster-process.ts';
import { memoryOf } from './memory-of.ts';
import { Program } from './program.ts';
import { seededRandom } from './seeded-random.ts';
import { sleep } from './waiting.ts';

type Redis = RedisServer['redis'];

const batchKeys = 1_000;
const valueBytes = 300;
const followedMs = 5_000;
/** Changes sent at once, and how often. */
const burst = 50;
const burstEveryMs = 25;
/** Clocks, and the way of a write to the cluster. */
const expiryToleranceMs = 5_000;

export interface ImportProof {
  /** From the start of the command until it only had changes to bring over. */
  readonly copiedInMs: number;
  /** From the wish to stop to the end. */
  readonly endedInMs: number;
  /** Changes meanwhile that the Redis acknowledged. */
  readonly changes: number;
  readonly keys: number;
  readonly missing: number;
  /** With another value or another expiry. */
  readonly different: number;
  /** Sessions that the Redis no longer had. */
  readonly extra: number;
  /** The most that the command had. */
  readonly memoryBytes: number;
  /** A second run, for which nothing was left. */
  readonly againMs: number;
  readonly again: string;
}

export async function importFromRedis(keys: number, print: (line: string) => void): Promise<ImportProof> {
  await using server = await startRedisServer();
  await fill(server.redis, keys);
  print(`${keys} keys in the Redis`);
  await using cluster = await ClusterProcess.start(3);
  const args = [
    'import',
    `redis://127.0.0.1:${server.port}`,
    '--node',
    cluster.addresses.join(','),
    '--timeout',
    '60s',
  ];
  const beganMs = performance.now();
  await using importer = new Program([process.execPath, command, ...args, '--follow']);
  importer.child.stderr.on('data', (chunk: string) => print(chunk.trimEnd().replace(/^/gm, '  ')));
  let memoryBytes = 0;
  const sampling = setInterval(() => {
    if (!importer.hasEnded) memoryBytes = Math.max(memoryBytes, memoryOf(importer.pid ?? 0));
  }, 500).unref();
  const load = new Load(server.redis, keys);
  await importer.printed(/following:/);
  const copiedInMs = performance.now() - beganMs;
  await sleep(followedMs);
  // The switch: first the application stops, then the import is told to.
  const changes = await load.stop();
  const stoppedMs = performance.now();
  await importer.stop();
  const endedInMs = performance.now() - stoppedMs;
  clearInterval(sampling);
  print('stopped; comparing');
  const differences = await compare(server.redis, cluster.addresses);
  const againMs = performance.now();
  const { stdout, stderr, code } = await holdfast(args);
  const again = code === 0 ? stdout.trim().replaceAll('\n', ', ').replaceAll('\t', ' ') : stderr;
  return {
    copiedInMs,
    endedInMs,
    changes,
    ...differences,
    memoryBytes,
    againMs: performance.now() - againMs,
    again,
  };
}

function keyOf(number: number): string {
  return `sess:${number.toString(36)}`;
}

function sessionOf(number: number, version: number): string {
  return JSON.stringify({ cookie: {}, number, version, filling: 'x'.repeat(valueBytes) });
}

async function fill(redis: Redis, keys: number): Promise<void> {
  for (let first = 0; first < keys; first += batchKeys) {
    const pipeline = redis.pipeline();
    for (let number = first; number < Math.min(keys, first + batchKeys); number += 1) {
      pipeline.set(keyOf(number), sessionOf(number, 0), 'EX', 86_400 + (number % 1_000));
    }
    await pipeline.exec();
  }
}

/** Logins, changes, touches and logouts, as applications make them. */
class Load {
  readonly #redis: Redis;
  readonly #random = seededRandom(1);
  readonly #running: Promise<void>;
  #next: number;
  #changes = 0;
  #isStopped = false;

  constructor(redis: Redis, keys: number) {
    this.#redis = redis;
    this.#next = keys;
    this.#running = this.#run(keys);
  }

  /** Resolves to the changes that were acknowledged. */
  async stop(): Promise<number> {
    this.#isStopped = true;
    await this.#running;
    return this.#changes;
  }

  async #run(keys: number): Promise<void> {
    while (!this.#isStopped) {
      await Promise.all(Array.from({ length: burst }, () => this.#change(Math.floor(this.#random() * keys))));
      this.#changes += burst;
      await sleep(burstEveryMs);
    }
  }

  #change(number: number): Promise<unknown> {
    const kind = this.#random();
    if (kind < 0.1) return this.#redis.del(keyOf(number));
    if (kind < 0.2) return this.#redis.set(keyOf(this.#next++), sessionOf(number, 1), 'EX', 86_400);
    if (kind < 0.6) return this.#redis.expire(keyOf(number), 90_000 + Math.floor(this.#random() * 10_000));
    return this.#redis.set(keyOf(number), sessionOf(number, this.#changes), 'EX', 100_000);
  }
}

async function compare(
  redis: Redis,
  addresses: readonly string[],
): Promise<Pick<ImportProof, 'keys' | 'missing' | 'different' | 'extra'>> {
  await using client = new Client({ nodes: [...addresses], timeoutMs: 60_000 });
  const keys = await redis.dbsize();
  let [found, different, extra] = [0, 0, 0];
  for (let cursor: string | null = null, isFirst = true; isFirst || cursor !== null; isFirst = false) {
    const page: Awaited<ReturnType<Client['list']>> = await client.list(
      { prefix: 'sess:' },
      { limit: batchKeys, cursor, withData: true },
    );
    const pipeline = redis.pipeline();
    for (const { id } of page.items) pipeline.get(id).pexpiretime(id);
    const replies = (await pipeline.exec()) ?? [];
    for (const [i, { data, metadata }] of page.items.entries()) {
      const [value, expiresAt] = [replies[2 * i]?.[1], Number(replies[2 * i + 1]?.[1])];
      if (value === null) extra += 1;
      else found += 1;
      const isSame = data !== null && client.decodeValue(data) === value;
      const isInTime = Math.abs((metadata.expiresAt ?? 0) - expiresAt) < expiryToleranceMs;
      if (value !== null && !(isSame && isInTime)) different += 1;
    }
    cursor = page.cursor;
  }
  return { keys, missing: keys - found, different, extra };
}
