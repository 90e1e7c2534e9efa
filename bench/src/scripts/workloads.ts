/** Applications that use Lua scripts. */
import assert from 'node:assert/strict';
import { type EventEmitter, once } from 'node:events';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { cache } from '../../../e2e/src/applications/install.ts';
import { Program } from '../../../e2e/src/program.ts';
import { runArrivals } from '../realistic/arrivals.ts';

const CALLERS = 16;
const SHARED_CONNECTIONS = 4;
const KEYS = 1_000;
const USERS = 10_000;
const libraries = ['bullmq@6.9.0', 'ioredis@5.11.1', 'rate-limiter-flexible@11.7.1'];
const directory = join(cache, '..', 'bench', libraries.join('+'));
export const load = createRequire(join(directory, 'index.js'));

export interface Workload extends AsyncDisposable {
  /** Resolves to the number of operations, once all have completed. */
  run(seconds: number): Promise<number>;
}

const increment = "return redis.call('incr', KEYS[1])";
const countInWindow =
  "local count = redis.call('incr', KEYS[1]) if count == 1 then redis.call('pexpire', KEYS[1], ARGV[1]) end return count";
const session = 'v'.repeat(512);
const unusedLine = (n: number): string =>
  `  if ARGV[1] == 'case ${n}' then redis.call('hset', KEYS[1], ARGV[2], ARGV[3]) end\n`;
const longIncrement = `if ARGV[1] then\n${Array.from({ length: 480 }, (_, n) => unusedLine(n)).join('')}end\n${increment}`;

export const workloads = {
  short: (address: string) => script(address, increment),
  '40kb': (address: string) => script(address, longIncrement),
  limiter,
  requests,
  bullmq,
};

export async function installLibraries(): Promise<void> {
  if (existsSync(join(directory, 'package-lock.json'))) return;
  await new Program(['npm', 'install', '--prefix', directory, '--ignore-scripts', ...libraries]).succeeded();
}

export function randomKey(): number {
  return Math.floor(Math.random() * KEYS);
}

async function closedLoop(request: () => Promise<unknown>, seconds: number, inFlightMax: number): Promise<number> {
  const { operations, firstError } = await runArrivals(request, { perSecond: undefined, seconds, inFlightMax });
  assert.equal(firstError, undefined);
  return operations;
}

/** By default, each caller has its own connection. */
async function callers(
  address: string,
  prepare: (redis: Redis) => Promise<() => Promise<unknown>>,
  { count, callersEach } = { count: CALLERS, callersEach: 1 },
): Promise<Workload> {
  const connections = Array.from({ length: count }, () => new Redis(address));
  const requests = await Promise.all(connections.map(prepare));
  return {
    async run(seconds) {
      const counts = await Promise.all(requests.map((request) => closedLoop(request, seconds, callersEach)));
      return counts.reduce((sum, count) => sum + count);
    },
    async [Symbol.asyncDispose]() {
      for (const redis of connections) redis.disconnect();
    },
  };
}

function script(address: string, source: string): Promise<Workload> {
  return callers(address, async (redis) => {
    const sha = String(await redis.script('LOAD', source));
    return () => redis.evalsha(sha, 1, `counter:${randomKey()}`);
  });
}

function limiter(address: string): Promise<Workload> {
  const { RateLimiterRedis } = load('rate-limiter-flexible');
  return callers(address, async (storeClient) => {
    const limits = new RateLimiterRedis({ storeClient, points: 1e9, duration: 600 });
    return () => limits.consume(`user:${randomKey()}`);
  });
}

/** An operation is one web request, which passes a rate limiter, and then reads and saves its session. */
function requests(address: string): Promise<Workload> {
  const prepare = async (redis: Redis) => {
    const sha = String(await redis.script('LOAD', countInWindow));
    return async () => {
      const user = Math.floor(Math.random() * USERS);
      await redis.evalsha(sha, 1, `limit:${user}`, 60_000);
      await redis.get(`session:${user}`);
      await redis.set(`session:${user}`, session, 'EX', 600);
    };
  };
  return callers(address, prepare, { count: SHARED_CONNECTIONS, callersEach: CALLERS });
}

/** An operation is one job: it is added, processed, and later removed from the last 100 completed ones. */
async function bullmq(address: string): Promise<Workload> {
  const { Queue, Worker } = load('bullmq');
  const [host, port] = address.split(':');
  const connection = { host, port: Number(port) };
  const queue = new Queue('mail', { connection, defaultJobOptions: { removeOnComplete: 100 } });
  const worker: EventEmitter & { close(): Promise<void> } = new Worker('mail', async () => 'sent', {
    connection,
    concurrency: CALLERS,
  });
  let unfinished = 0;
  worker.on('completed', () => {
    unfinished -= 1;
  });
  await queue.waitUntilReady();
  return {
    async run(seconds) {
      const add = () => queue.add('welcome', { user: randomKey(), text: 'x'.repeat(200) });
      const added = await closedLoop(add, seconds, CALLERS);
      unfinished += added;
      const signal = AbortSignal.timeout(60_000);
      while (unfinished > 0) await once(worker, 'completed', { signal });
      return added;
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([worker.close(), queue.close()]);
    },
  };
}
