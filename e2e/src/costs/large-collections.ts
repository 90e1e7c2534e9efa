import assert from 'node:assert/strict';
import type { Redis } from 'ioredis';
import { isRedisInstalled, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { sleep } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { markdownTable } from '../markdown-table.ts';
import { memoryOf } from '../memory-of.ts';
import { addNode, redisOf } from '../redis-node.ts';
import { assertSpeed, isSmoke, requires } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';
import { drainBacklog } from './stream-backlog.ts';
import { quantile, timed } from './timing.ts';

type Command = readonly [name: string, ...args: (string | number)[]];
/** Commands without their key. */
type Operations = Readonly<Record<'add' | 'read' | 'remove', (member: string, rank: number) => Command>>;
/** A whole command on a key of `size` members. Its reply must not be empty. */
type Step = (key: string, size: number, round: number) => Command;

const smallSize = 100;
const rounds = isSmoke ? 30 : 300;
const loadBatch = 2_000;

const types: Readonly<Record<string, Operations>> = {
  hash: { add: (m) => ['HSET', m, 'value'], read: (m) => ['HGET', m], remove: (m) => ['HDEL', m] },
  set: { add: (m) => ['SADD', m], read: (m) => ['SISMEMBER', m], remove: (m) => ['SREM', m] },
  list: { add: (m) => ['RPUSH', m], read: (_, rank) => ['LINDEX', rank], remove: () => ['LPOP'] },
  zset: { add: (m, rank) => ['ZADD', rank, m], read: (m) => ['ZSCORE', m], remove: (m) => ['ZREM', m] },
};

const memberOf = (index: number): string => `member:${String(index).padStart(13, '0')}`;

export async function proveLargeCollections(size: number): Promise<void> {
  requires(isRedisInstalled, 'redis-server');
  let holds = true;
  const table = [['type', 'Holdfast', 'Redis']];
  for (const [type, operations] of Object.entries(types)) {
    print(`${type} of ${size} members of 20 bytes`);
    const { passes, memberBytes } = await measure(operations, size);
    holds &&= passes;
    table.push([type, ...memberBytes.map((bytes) => `${bytes} B`)]);
  }
  print(`resident memory per member:\n${markdownTable(table, 1)}`);
  assertSpeed(holds, 'a large collection is too slow');
  await proveLargeStreams(size);
  await drainBacklog();
}

/** Entry `n` has the ID `n-0`. Each round adds and delivers one entry, and acknowledges and trims one. */
const streamSteps: Readonly<Record<string, Step>> = {
  add: (key, size, round) => ['XADD', key, size + round + 1, 'field', memberOf(round)],
  read: (key, size, round) => ['XREAD', 'COUNT', 1, 'STREAMS', key, round + Math.floor(Math.random() * size)],
  deliver: (key) => ['XREADGROUP', 'GROUP', 'group', 'consumer', 'COUNT', 1, 'STREAMS', key, '>'],
  acknowledge: (key, size, round) => ['XACK', key, 'group', 1 + round * Math.max(1, Math.floor(size / rounds))],
  trim: (key, size) => ['XTRIM', key, 'MAXLEN', size],
};

async function proveLargeStreams(size: number): Promise<void> {
  print(`stream of ${size} entries, all of them pending`);
  await using cluster = await ClusterProcess.start(0);
  using redis = redisOf(await addNode(cluster));
  for (const [key, count] of Object.entries({ small: smallSize, large: size })) {
    await redis.xgroup('CREATE', key, 'group', 0, 'MKSTREAM');
    for (let from = 0; from < count; from += loadBatch) {
      const batch = redis.pipeline();
      for (let id = from + 1; id <= Math.min(count, from + loadBatch); id += 1)
        batch.xadd(key, id, 'field', memberOf(id));
      await batch.xreadgroup('GROUP', 'group', 'consumer', 'STREAMS', key, '>').exec();
    }
    assert.deepEqual([await redis.xlen(key), (await redis.xpending(key, 'group'))[0]], [count, count]);
  }
  assertSpeed((await compare(redis, Object.entries(streamSteps), size)) <= 3, 'a large stream is too slow');
}

function stepsOf(operations: Operations): [string, Step][] {
  return Object.entries(operations).map(([name, commandOf]) => {
    const step: Step = (key, size, round) => {
      const rank = Math.floor(Math.random() * size);
      const [command, ...args] = commandOf(memberOf(name === 'read' ? rank : size + round), rank);
      return [command, key, ...args];
    };
    return [name, step];
  });
}

/** On one fresh node, so that neither replication nor memory freed earlier hides a cost. */
async function measure(operations: Operations, size: number): Promise<{ passes: boolean; memberBytes: number[] }> {
  await using cluster = await ClusterProcess.start(0);
  await using reference = await startRedisServer();
  const node = await addNode(cluster);
  using redis = redisOf(node);
  using other = redisOf(node);
  const pids = [node.pid ?? 0, Number(/process_id:(\d+)/.exec(await reference.redis.info('server'))?.[1])];
  await fill([redis], 'small', operations, smallSize);
  const before = pids.map((pid) => memoryOf(pid));
  await fill([redis, reference.redis], 'large', operations, size);
  const ratio = await compare(redis, stepsOf(operations), size);
  const memberBytes = pids.map((pid, i) => Math.round((memoryOf(pid) - (before[i] ?? 0)) / size));

  const waitsMs: number[] = [];
  // Pages are freed in the background after the reply.
  const untilMs = performance.now() + 500 + size / 400;
  const deleted = sleep(50).then(() => redis.del('large'));
  while (performance.now() < untilMs) await timed(waitsMs, () => other.incr('other'));
  assert.equal(await deleted, 1);
  print(`  longest wait of another client during deletion: ${quantile(waitsMs, 1).toFixed(1)} ms`);
  return { passes: ratio <= 3 && quantile(waitsMs, 1) < 250, memberBytes };
}

async function fill(clients: readonly Redis[], key: string, { add }: Operations, size: number): Promise<void> {
  for (let from = 0; from < size; from += loadBatch) {
    const batch = Array.from({ length: Math.min(loadBatch, size - from) }, (_, i) => add(memberOf(from + i), from + i));
    const args = batch.flatMap((command) => command.slice(1));
    await Promise.all(clients.map((redis) => redis.call(add('', 0)[0], key, ...args)));
  }
}

/** Alternates between the two keys, so that both see the same background load. Returns the worst ratio. */
async function compare(redis: Redis, named: readonly [string, Step][], size: number): Promise<number> {
  const steps = named.map(([name, commandOf]) => ({
    name,
    commandOf,
    small: [] as number[],
    large: [] as number[],
  }));
  for (let round = 0; round < rounds; round += 1) {
    for (const [key, count] of [
      ['small', smallSize],
      ['large', size],
    ] as const) {
      for (const step of steps) {
        const [command, ...args] = step.commandOf(key, count, round);
        await timed(step[key], async () => assert.ok(await redis.call(command, ...args)));
      }
    }
  }
  const ratios = steps.map(({ name, small, large }) => {
    const [smallMs, largeMs] = [quantile(small, 0.5), quantile(large, 0.5)];
    print(
      `  ${name}: ${largeMs.toFixed(2)} ms; among ${smallSize}: ${smallMs.toFixed(2)} ms; ratio ${(largeMs / smallMs).toFixed(2)}`,
    );
    return largeMs / smallMs;
  });
  return Math.max(...ratios);
}
