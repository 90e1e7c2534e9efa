import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { freePort } from '../../../bench/src/free-port.ts';
import { ClusterProcess, holdfast, type NodeProcess } from '../cluster-process.ts';
import { clientCommands, missingPackages } from '../sentinel/clients.ts';
import { Writer } from '../sentinel/writer.ts';
import { until } from '../waiting.ts';
import { print, seconds } from './telling.ts';

interface SentinelNode {
  readonly node: NodeProcess;
  readonly redis: number;
  readonly sentinel: number;
}

export async function proveSentinel(rounds: number): Promise<boolean> {
  const missing = missingPackages();
  if (missing.length > 0) {
    print(`first run: apt-get install --no-install-recommends ${missing.join(' ')}`);
    return false;
  }
  const jedis = process.env.JEDIS_CLASSPATH;
  if (jedis === undefined)
    print('Java is NOT tested: Debian 12 packages no client. Set JEDIS_CLASSPATH to test Jedis.');
  await using cluster = await ClusterProcess.start(0);
  const commands = Object.entries(clientCommands(cluster.directory, jedis));
  const first = await addNode(cluster);
  const nodes = [first, await addNode(cluster), await addNode(cluster)];

  await drain(first.node);
  const ports = nodes.map(({ sentinel }) => String(sentinel));
  const writers = commands.map(([name, command]) => new Writer(name, [...command, ...ports]));
  try {
    await Promise.all(writers.map((writer) => writer.progress(first.redis)));
    print('every client connected while the first Sentinel was drained');
    await first.node.stop();
    await first.node.start();
    for (let round = 0; round < rounds; round += 1) {
      for (const fault of ['kill', 'drain'] as const) await failOverAll(fault, nodes, writers);
    }
    // It hangs for good when its master freezes, as the manual says.
    await writers.find(({ name }) => name === 'node-redis-5')?.stop();
    const running = writers.filter(({ hasEnded }) => !hasEnded);
    for (let round = 0; round < rounds; round += 1) await failOverAll('freeze', nodes, running);
  } finally {
    await Promise.all(writers.map((writer) => writer.stop()));
  }
  return (await countLost(first.redis, writers)) === 0;
}

async function addNode(cluster: ClusterProcess): Promise<SentinelNode> {
  const [redis, sentinel] = [await freePort(), await freePort()];
  const node = await cluster.add(['--redis', `127.0.0.1:${redis}`, '--redis-sentinel', `127.0.0.1:${sentinel}`]);
  return { node, redis, sentinel };
}

/** The command refuses until the other nodes can keep the quorum. */
async function drain({ name, address }: NodeProcess): Promise<void> {
  await until(`${name} is drained`, async () => (await holdfast(['drain', name, '--node', address])).code === 0);
}

/** Takes each node out in turn, until every client has lost the node that it was using. */
async function failOverAll(
  fault: 'kill' | 'drain' | 'freeze',
  nodes: readonly SentinelNode[],
  writers: readonly Writer[],
): Promise<void> {
  const unaffected = new Set(writers);
  for (let pass = 0; unaffected.size > 0; pass += 1) {
    assert.ok(pass < 3, `never affected by a ${fault}: ${[...unaffected].map(({ name }) => name)}`);
    for (const { node, redis } of nodes) {
      await Promise.all(writers.map((writer) => writer.progress()));
      const affected = writers.filter(({ port }) => port === redis);
      for (const writer of affected) unaffected.delete(writer);
      await (fault === 'drain' ? drain(node) : node[fault]());
      const startMs = performance.now();
      const recoveries = writers.map(async (writer) => {
        await writer.progress(redis);
        return affected.includes(writer) ? [`${writer.name} ${seconds(performance.now() - startMs)}`] : [];
      });
      print(`${fault} ${node.name}: ${(await Promise.all(recoveries)).flat().join(', ') || 'no client used it'}`);
      if (fault === 'freeze') node.thaw();
      await node.stop();
      await node.start();
    }
  }
}

async function countLost(port: number, writers: readonly Writer[]): Promise<number> {
  const redis = new Redis(port, '127.0.0.1');
  const stored = new Set(await redis.keys('*').finally(() => redis.disconnect()));
  let total = 0;
  for (const { name, acknowledged, errors } of writers) {
    const lost = acknowledged.filter((key) => !stored.has(key)).length;
    print(`${name}: ${acknowledged.length} writes acknowledged, ${lost} lost, ${errors} errors`);
    total += lost;
  }
  return total;
}
