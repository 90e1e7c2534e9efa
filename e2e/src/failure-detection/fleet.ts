/** A fleet of proxies with one token and one list of nodes: how it spreads, and what it costs the nodes in a failure. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import type { Host } from '@holdfast/transport';
import { createDialler } from '@holdfast/transport/dialler';
import { RespClient } from '../../../test-kit/src/resp-client.ts';
import { inParallel, sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, type NodeProcess } from '../cluster-process.ts';
import { quantile, timed } from '../costs/timing.ts';
import { ForkedModule } from '../program.ts';
import { ProxyProcess } from '../proxy-process.ts';
import { assertSpeed, isSmoke } from '../stress-tests/criteria.ts';
import { print, seconds } from '../stress-tests/output.ts';
import type { ProxyReport } from './fleet-main.ts';
import { settled } from './settled.ts';

const PROXIES_PER_PROCESS = 125;
const CONNECTIONS_PER_PROXY = 6;
const DIALS_MAX = 4;
const REBALANCE_MS = 120_000;
/** In a smaller fleet, chance alone too often gives one node more than half. */
const SPREAD_SIZE_MIN = 100;

type Fleet = readonly ForkedModule<'report', ProxyReport[]>[];

export async function proveFleet(size: number): Promise<void> {
  await using cluster = await ClusterProcess.start(0);
  const [secret, tokenFile] = [randomBytes(32).toString('hex'), join(cluster.directory, 'secret')];
  await writeFile(tokenFile, secret, { mode: 0o600 });
  while (cluster.nodes.length < 3) await cluster.add(['--token-file', tokenFile, '--max-memory', '3GiB']);
  const token = (await cluster.run('token', 'create', 'web', '--role', 'app', '--token-file', tokenFile)).trim();
  await settled(cluster, secret);
  const fleet: Fleet[number][] = [];
  try {
    for (let left = size; left > 0; left -= PROXIES_PER_PROCESS) {
      const args = [String(Math.min(left, PROXIES_PER_PROCESS)), cluster.addresses.join(), token];
      fleet.push(await ForkedModule.start(new URL('./fleet-main.ts', import.meta.url), args));
    }
    assertSpread(await sharesOf(fleet, cluster, 'at the start'), size);
    for (const role of isSmoke ? ['leader'] : ['leader', 'follower']) {
      const { leader, followers } = await settled(cluster, secret);
      const shares = countReaders(await reportsOf(fleet), followers);
      const victim = role === 'leader' ? leader : (followers[shares.indexOf(Math.max(...shares))] ?? assert.fail());
      await kill(fleet, victim, role, token);
      if (!isSmoke) await victim.start();
    }
    if (!isSmoke) {
      for (const node of cluster.nodes) {
        await settled(cluster, secret);
        await cluster.run('drain', node.name, '--token-file', tokenFile);
        await node.stop();
        await node.start();
      }
      await sharesOf(fleet, cluster, 'after a rolling restart');
      await sleep(REBALANCE_MS / 2);
      await sharesOf(fleet, cluster, 'one minute later');
      await sleep(REBALANCE_MS / 2);
      assertSpread(await sharesOf(fleet, cluster, 'two minutes later'), size);
    }
  } finally {
    await Promise.all(fleet.map((process) => process.kill()));
  }
  const running = cluster.nodes.find(({ pid }) => pid !== undefined) ?? assert.fail();
  await connectMany(running, token, CONNECTIONS_PER_PROXY * size);
}

async function reportsOf(fleet: Fleet): Promise<ProxyReport[]> {
  return (await Promise.all(fleet.map((process) => process.request('report')))).flat();
}

/** Resolves once every proxy has served this many more pairs of requests. The second write dials the leader. */
async function afterServing(fleet: Fleet, count: number): Promise<ProxyReport[]> {
  const before = await reportsOf(fleet);
  const poll = async (): Promise<ProxyReport[] | false> => {
    const reports = await reportsOf(fleet);
    return reports.every(({ served }, at) => served >= (before[at]?.served ?? 0) + count) && reports;
  };
  return until('every proxy serves', poll, undefined, 500);
}

function countReaders(reports: readonly ProxyReport[], nodes: readonly NodeProcess[]): number[] {
  return nodes.map(({ address }) => reports.filter(({ readsFrom }) => readsFrom === address).length);
}

async function sharesOf(fleet: Fleet, { nodes }: ClusterProcess, when: string): Promise<number[]> {
  const shares = countReaders(await reportsOf(fleet), nodes);
  print(`proxies by the node of their reads, ${when}: ${shares.join(', ')}`);
  return shares;
}

function assertSpread(shares: readonly number[], size: number): void {
  assert.equal(sum(shares), size);
  assert.ok(size < SPREAD_SIZE_MIN || Math.max(...shares) <= size / 2, 'a node serves more than half of the fleet');
}

/** The proxies of the fleet share their processes, so only one with its own shows what an application would see. */
async function kill(fleet: Fleet, victim: NodeProcess, role: string, token: string): Promise<void> {
  await using proxy = await ProxyProcess.start([victim.address]);
  using redis = new RespClient(proxy.port);
  assert.deepEqual(await redis.send([['AUTH', token]]), ['+OK']);
  const before = await afterServing(fleet, isSmoke ? 0 : 2);
  const waitsMs: number[] = [];
  let after: ProxyReport[] = [];
  const increment = async (): Promise<void> => {
    for (let count = 1; after.length === 0; count += 1) {
      await timed(waitsMs, async () => assert.deepEqual(await redis.send([['INCR', role]]), [`:${count}`]));
      await timed(waitsMs, async () => assert.deepEqual(await redis.send([['GET', role]]), [`$${count}`]));
      await sleep(10);
    }
  };
  const inject = async (): Promise<void> => {
    await sleep(200);
    await victim.kill();
    after = await afterServing(fleet, isSmoke ? 1 : 3);
  };
  await Promise.all([increment(), inject()]);
  const growthOf = (field: 'dials' | 'failed'): number[] =>
    after.map((now, at) => now[field] - (before[at]?.[field] ?? 0));
  const dials = growthOf('dials');
  const mean = sum(dials) / dials.length;
  print(`${role} killed: ${sum(dials)} dials, ${mean.toFixed(2)} per proxy, and at most ${Math.max(...dials)} by one`);
  print(`  failed requests of the fleet: ${sum(growthOf('failed'))}`);
  print(`  the proxy in its own process: ${waitsMs.length} requests, the longest ${seconds(quantile(waitsMs, 1))}`);
  assertSpeed(mean <= DIALS_MAX, 'the kill has caused too many dials');
}

async function connectMany(node: NodeProcess, token: string, count: number): Promise<void> {
  const dialler = createDialler();
  // A client that the node refuses must not be served by another.
  const dial: Host['dial'] = (address, ...rest) =>
    address === node.address ? dialler.dial(address, ...rest) : Promise.reject(new Error('another node'));
  const options = { nodes: node.address, token, timeoutMs: 30_000, host: { dial } as Host };
  const clients = Array.from({ length: count }, () => new Client(options));
  try {
    for (let round = 0; round < 2; round += 1) await inParallel(count, 16, (at) => clients[at]?.get('absent'));
    assert.doesNotMatch(node.stderr, /connection limit/);
    print(`${node.name}, with 3 GiB, serves ${count} native connections`);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
    await dialler.close();
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
