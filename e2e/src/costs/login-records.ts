/** What login records cost: the CPU of a check beside that of a GET, and the memory and disk of records and tombstones. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import type { Redis } from 'ioredis';
import { inParallel } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { cpuUsOf } from '../cpu.ts';
import { memoryOf } from '../memory-of.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { addNode, addThreeNodes, redisOf } from '../redis-node.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';

const VISITORS = 64;
const CHECKED_RECORDS = 5_000;
const TURN_MS = 500;
const RECORDS_PER_USER = 2;
const AGENT =
  'Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36';

const keyOf = (record: number): string =>
  `shop:login:d${createHash('sha256').update(String(record)).digest('hex').slice(0, 31)}`;
const userOf = (record: number): number => Math.floor(record / RECORDS_PER_USER);

function createRecords(redis: Redis, count: number): Promise<unknown> {
  return inParallel(count, 512, async (record) => {
    const value = JSON.stringify({ agent: AGENT, address: `192.0.2.${record % 256}` });
    await redis.call('SESSION.CREATE', keyOf(record), userOf(record), value, 'PX', 14 * 86_400_000, 'AGENT', AGENT);
  });
}

export async function proveCheckCost(turns: number): Promise<void> {
  await using cluster = await ClusterProcess.start(0);
  const nodes = await addThreeNodes(cluster);
  await using proxy = await ProxyProcess.start(cluster.addresses);
  using loader = redisOf(nodes[0]);
  await createRecords(loader, CHECKED_RECORDS);
  const keys = Array.from({ length: CHECKED_RECORDS }, (_, record) => keyOf(record));
  const pids = [...nodes, proxy].map(({ pid }) => pid ?? 0);
  const ratios: number[] = [];
  for (const [route, redisPort] of Object.entries({ node: nodes[0].redisPort, proxy: proxy.port })) {
    const visitors = Array.from({ length: VISITORS }, () => redisOf({ redisPort }));
    const get = (redis: Redis, at: number) => redis.get(keys[at] ?? '');
    const check = (redis: Redis, at: number) => redis.call('SESSION.CHECK', keys[at] ?? '', userOf(at));
    const sums = [get, check].map((send) => ({ send, count: 0, cpuUs: 0 }));
    // The first half of the turns warms the servers up.
    for (let turn = -turns; turn < turns; turn += 1) {
      for (const sum of turn % 2 === 0 ? sums : sums.toReversed()) {
        if (turn === 0) Object.assign(sum, { count: 0, cpuUs: 0 });
        const [beforeUs, endMs] = [cpuUsOf(pids) ?? Number.NaN, performance.now() + TURN_MS];
        const visit = async (redis: Redis): Promise<void> => {
          while (performance.now() < endMs) assert.ok(await sum.send(redis, sum.count++ % CHECKED_RECORDS));
        };
        await Promise.all(visitors.map(visit));
        sum.cpuUs += (cpuUsOf(pids) ?? Number.NaN) - beforeUs;
      }
    }
    for (const redis of visitors) redis.disconnect();
    const [getUs = 0, checkUs = 0] = sums.map(({ count, cpuUs }) => cpuUs / count);
    ratios.push(checkUs / getUs);
    print(
      `${route}: GET ${getUs.toFixed(0)} µs, SESSION.CHECK ${checkUs.toFixed(0)} µs, ratio ${ratios.at(-1)?.toFixed(2)}`,
    );
  }
  assertSpeed(Math.max(...ratios) <= 1.5, 'a check costs too much');
}

export async function proveRecordSizes(count: number): Promise<void> {
  await using cluster = await ClusterProcess.start(0);
  const node = await addNode(cluster);
  /** A restart writes everything to the storage engine. */
  const report = async (what: string): Promise<void> => {
    const running = memoryOf(node.pid ?? 0) / 1e6;
    await node.stop();
    await node.start(['--redis', `127.0.0.1:${node.redisPort}`]);
    await using client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
    const { tombstoneStoredBytes, tombstoneMemoryBytes } = (await client.stats()).backendStats;
    const [engineBytes] = String(execFileSync('du', ['-sb', join(node.dataDirectory, 'engine')])).split('\t');
    const memory = `${running.toFixed(0)} MB resident, and ${(memoryOf(node.pid ?? 0) / 1e6).toFixed(0)} after a restart`;
    const tombstones = `tombstones of ${tombstoneStoredBytes} bytes on disk and ${tombstoneMemoryBytes} in memory`;
    print(`${what}: ${memory}; an engine of ${(Number(engineBytes) / 1e6).toFixed(0)} MB; ${tombstones}`);
  };
  using redis = redisOf(node).on('error', () => {});
  await report('empty');
  await createRecords(redis, count);
  await redis.del('shop:transition');
  assert.equal(await redis.dbsize(), count);
  await report(`${count} records`);
  for (let from = 0; from < count; from += 1_000)
    await redis.del(Array.from({ length: Math.min(1_000, count - from) }, (_, at) => keyOf(from + at)));
  assert.equal(await redis.dbsize(), 0);
  await report('all deleted');
}
