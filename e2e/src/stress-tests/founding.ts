import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { freePorts } from '../../../test-kit/src/free-port.ts';
import { Random } from '../../../test-kit/src/random.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, NodeProcess } from '../cluster-process.ts';
import { quantile } from '../costs/timing.ts';
import { print, seconds } from './output.ts';

/** What is done to one node while all start; the others are just started. */
const troubles = ['late', 'restarted', 'emptied'] as const;
const troubleMsMax = 2_000;

export async function proveFounding(rounds: number): Promise<void> {
  // Processes never take the same turns twice: other troubles each time show more than the same ones.
  const random = new Random(Date.now());
  const readyMs: number[] = [];
  for (let round = 0; round < rounds; round += 1) readyMs.push(await foundAtOnce([3, 5, 7][round % 3] ?? 3, random));
  print(`all ready: median ${seconds(quantile(readyMs, 0.5))}, worst ${seconds(quantile(readyMs, 1))}`);
}

/**
 * Starts nodes at once, all by the same `--join` and `--expect`, and makes trouble for one after the other meanwhile: a
 * third of them at most, so that whatever the others have agreed on has its majority.
 * @returns the ms from the first start until the last node was ready
 */
async function foundAtOnce(size: number, random: Random): Promise<number> {
  await using cluster = await ClusterProcess.start(0);
  // Known before any node is started, as the names of machines are.
  const addresses = (await freePorts(size)).map((port) => `127.0.0.1:${port}`);
  const first = random.below(size);
  const startedAtMs = performance.now();
  const starts = addresses.map(async (address, at) => {
    const flags = ['--listen', address, '--join', addresses.join(','), '--expect', `${size}`];
    const node = new NodeProcess(`n${at + 1}`, join(cluster.directory, `n${at + 1}`), []);
    cluster.nodes.push(node);
    if ((at - first + size) % size >= Math.floor(size / 3)) return node.start(flags);
    const trouble = random.pick(troubles);
    print(`  ${node.name} is ${trouble}`);
    // It may have been ready before its end, or not.
    if (trouble !== 'late') node.start(flags).catch(() => {});
    await sleep(random.below(troubleMsMax));
    await node.kill();
    if (trouble === 'emptied') await rm(node.dataDirectory, { recursive: true, force: true });
    return node.start(flags);
  });
  await Promise.all(starts);
  const readyMs = performance.now() - startedAtMs;
  const clusterIds = await Promise.all(addresses.map((address) => clusterIdAt(address, addresses)));
  assert.equal(new Set(clusterIds).size, 1);
  print(`${size} nodes in one cluster after ${seconds(readyMs)}`);
  return readyMs;
}

/** Once the node reports that all members are up: a connection may take a moment. */
async function clusterIdAt(address: string, members: readonly string[]): Promise<string> {
  await using client = new Client({ nodes: [address], timeoutMs: 60_000 });
  return await until(`${address} has all members`, async () => {
    const { nodes, clusterId } = await client.status();
    return members.every((member) => nodes.some((node) => node.address === member && node.state === 'up')) && clusterId;
  });
}
