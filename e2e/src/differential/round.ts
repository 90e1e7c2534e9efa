/** One round of the differential test: a new cluster of the built command, and a redis-server that gets the same writes. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { Random } from '../../../packages/simulation/src/world/random.ts';
import { startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { type Resp, RespClient } from '../../../test-kit/src/resp-client.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { commandJson } from '../backup-commands.ts';
import { ClusterProcess } from '../cluster-process.ts';
import { addNode, type RedisNode } from '../redis-node.ts';
import { isThroughProxy, startProxies } from '../redis-route.ts';
import { dumpKeys } from './key-dump.ts';
import { runRedisWorkload } from './redis-workload.ts';
import type { RoundContext, Totals } from './round-context.ts';
import { httpApi, nativeApi, TIMEOUT_MS } from './session-api.ts';
import { SessionWorkload } from './session-workload.ts';
import { SharedCounters } from './shared-counters.ts';

interface RoundOptions {
  readonly seed: number;
  readonly kills: number;
  /** Load without a fault, before and after each of them. */
  readonly pauseMs: number;
}

/** Odd seeds encrypt. @throws {AssertionError} at the first difference */
export async function runRound({ seed, kills, pauseMs }: RoundOptions): Promise<Totals> {
  await using cluster = await ClusterProcess.start(0);
  await using reference = await startRedisServer();
  const [keyFile, backup] = [join(cluster.directory, 'keys'), join(cluster.directory, 'backup')];
  const keys = seed % 2 === 1 ? ['--encryption-key-file', keyFile] : [];
  if (keys.length > 0) await commandJson(['key', 'create', keyFile]);
  const flags = [...keys, '--session-memory', '1M', '--log-keep-size', '1M'];
  const nodes: RedisNode[] = [];
  const origins: string[] = [];
  const add = async (): Promise<void> => {
    const node = await addNode(cluster, flags);
    nodes.push(node);
    origins.push(await node.httpOrigin());
  };
  while (nodes.length < 3) await add();
  await using proxies = await startProxies(cluster.addresses);
  const redisPorts = () => (isThroughProxy ? proxies.map(({ port }) => port) : nodes.map(({ redisPort }) => redisPort));

  const random = new Random(seed, 'faults');
  const totals = { redis: 0, native: 0, http: 0, increments: 0, largeWrites: 0, refused: 0, interrupted: 0, kills };
  let isOver = false;
  const injectFaults = async (): Promise<void> => {
    for (let kill = 0; kill < kills && !isOver; kill += 1) {
      await sleep(pauseMs);
      const victim = (kill % 2 === 0 ? await cluster.leader() : undefined) ?? random.pick(nodes);
      await victim.kill();
      await victim.start();
      if (kill === 0) await add().then(() => cluster.run('backup', 'create', backup, ...keys));
    }
    await sleep(pauseMs);
  };
  const isBefore72 = /redis_version:7\.0/.test(await reference.redis.info('server'));
  const context = { random, redisPorts, referencePort: reference.port, isBefore72, totals, isOver: () => isOver };
  await using client = new Client({ nodes: cluster.addresses, leaderWrites: false, timeoutMs: TIMEOUT_MS });
  const tasks = [injectFaults(), ...startClients(context, client, origins)];
  await Promise.race(tasks).catch(() => {});
  isOver = true;
  const results = await Promise.allSettled(tasks);
  for (const { name, hasEnded, stderr } of nodes) assert.ok(!hasEnded, `${name} has stopped:\n${stderr}`);
  for (const result of results) if (result.status === 'rejected') throw result.reason;

  const expected = await dumpOf(reference.port);
  await cluster.run('check');
  for (const node of nodes) assert.deepEqual(await dumpOf(node.redisPort), expected, `the keys of ${node.name} differ`);
  for (const { port } of proxies) assert.deepEqual(await dumpOf(port), expected, 'the keys differ through a proxy');
  await cluster.run('backup', 'create', backup, ...(kills > 0 ? ['--incremental'] : []), ...keys);
  await Promise.all(nodes.map((node) => node.kill()));
  assert.deepEqual(await restoredDump(backup, keys, flags), expected, 'the restored keys differ');
  return totals;
}

function startClients(context: RoundContext, client: Client, origins: readonly string[]): Promise<void>[] {
  return [
    ...['a', 'b', 'c'].map((name) => runRedisWorkload(context, name)),
    new SessionWorkload(context, 'native', nativeApi(client)).run(),
    new SessionWorkload(context, 'http', httpApi(origins, context.random.stream('routes'))).run(),
    new SharedCounters(context).run(nativeApi(client)),
  ];
}

/** The keys of a new node, after a restore and a crash. */
async function restoredDump(backup: string, keys: readonly string[], flags: readonly string[]): Promise<object> {
  await commandJson(['backup', 'verify', backup, ...keys]);
  await using cluster = await ClusterProcess.start(0);
  const node = await addNode(cluster, flags);
  await commandJson(['restore', backup, '--node', node.address, ...keys]);
  await node.kill();
  await node.start();
  return await dumpOf(node.redisPort);
}

function dumpOf(port: number): Promise<Record<string, Resp>> {
  return until('a node serves reads', async () => {
    using connection = new RespClient(port);
    return await dumpKeys(connection).catch(
      (error: Error) => void assert.match(error.message, /-LOADING|nothing was written by this command/),
    );
  });
}
