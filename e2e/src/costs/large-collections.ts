import assert from 'node:assert/strict';
import type { Redis } from 'ioredis';
import { isRedisInstalled, startRedisServer } from '../../../packages/redis/test/redis-server.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { markdownTable } from '../markdown-table.ts';
import { memoryOf } from '../memory-of.ts';
import { assertSpeed, requires } from '../proofs/criteria.ts';
import { print } from '../proofs/telling.ts';
import { addNode, redisOf } from '../redis-node.ts';
import { sleep } from '../waiting.ts';
import { quantile, timed } from './timing.ts';

type Command = readonly [name: string, ...argumentsAfterKey: (string | number)[]];
type Operations = Readonly<Record<'add' | 'read' | 'remove', (member: string, rank: number) => Command>>;

const smallSize = 100;
const rounds = 300;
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
  const ratio = await compare(redis, operations, size);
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
async function compare(redis: Redis, operations: Operations, size: number): Promise<number> {
  const steps = Object.entries(operations).map(([name, commandOf]) => ({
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
        const rank = Math.floor(Math.random() * count);
        const [command, ...args] = step.commandOf(memberOf(step.name === 'read' ? rank : count + round), rank);
        await timed(step[key], async () => assert.ok(await redis.call(command, key, ...args)));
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
