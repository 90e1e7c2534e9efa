/** What steady expiry costs beside an earlier release. Both nodes get the same requests at the same time. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import type { Redis } from 'ioredis';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { inParallel, sleep } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, command, commandIn } from '../cluster-process.ts';
import { cpuUsOf } from '../cpu.ts';
import { addNode, type RedisNode, redisOf } from '../redis-node.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';

const VALUE = 'v'.repeat(100);
const BATCH_KEYS = 1_000;
/** In each turn, every connection sends one request. A fifth of them write. */
const CONNECTIONS = 20;
const TURN_MS = 10;
/** The default cleanup interval, so that each window has one sweep of a release that sweeps only that often. */
const WINDOW_MS = 10_000;
const WARM_UP_WINDOWS = 2;
const WINDOWS = 6;
const RATIO_MAX = 1.1;

type Usage = Readonly<Record<'cpuUs' | 'logBytes' | 'expired', number>>;

const keyOf = (number: number): string => `sess:${String(number).padStart(24, '0')}`;

export async function compareCosts(keys: number, previousClone: string): Promise<void> {
  await using previous = await ClusterProcess.start(0);
  await using current = await ClusterProcess.start(0);
  const nodes = [await start(previous, commandIn(previousClone)), await start(current, command)];
  await fill(nodes, keys);
  const connections = Array.from({ length: CONNECTIONS }, () => nodes.map(redisOf));
  const windows: Usage[][] = [];
  let requests = 0;
  try {
    await sendRequests(connections, keys, WARM_UP_WINDOWS * WINDOW_MS);
    for (let before = await Promise.all(nodes.map(usageOf)); windows.length < WINDOWS;) {
      requests += await sendRequests(connections, keys, WINDOW_MS);
      const after = await Promise.all(nodes.map(usageOf));
      windows.push(after.map((usage, at) => difference(usage, before[at] ?? assert.fail())));
      before = after;
    }
  } finally {
    for (const redis of connections.flat()) redis.disconnect();
  }
  // A window in which either node has trimmed its log does not show the growth.
  const untrimmed = windows.filter((window) => window.every(({ logBytes }) => logBytes > 0));
  const seconds = WINDOW_MS / 1_000;
  print(`${requests} requests on ${keys} keys`);
  compare('expiries a second', windows, 'expired', WINDOWS * seconds);
  const cpuRatio = compare('µs of CPU per request', windows, 'cpuUs', requests);
  const logRatio = compare('bytes of log a second', untrimmed, 'logBytes', untrimmed.length * seconds);
  assertSpeed(cpuRatio <= RATIO_MAX && logRatio <= RATIO_MAX, 'expiry costs too much more than in the earlier release');
}

async function start(cluster: ClusterProcess, executable: string): Promise<RedisNode> {
  return addNode(cluster, ['--http', `127.0.0.1:${await freePort()}`], [], executable);
}

/** One key expires each millisecond, on average. */
async function fill(nodes: readonly RedisNode[], keys: number): Promise<void> {
  const clients = nodes.map(redisOf);
  await inParallel(Math.ceil(keys / BATCH_KEYS), 3, async (batch) => {
    const setOf = (i: number) => ['set', keyOf(batch * BATCH_KEYS + i), VALUE, 'PX', randomInt(1, keys)];
    const commands = Array.from({ length: BATCH_KEYS }, (_, i) => setOf(i));
    for (const replies of await Promise.all(clients.map((redis) => redis.pipeline(commands).exec())))
      for (const [error] of replies ?? []) assert.ifError(error);
  }).finally(() => clients.map((redis) => redis.disconnect()));
}

/** Returns the number of requests that each node has served. */
async function sendRequests(connections: readonly Redis[][], keys: number, durationMs: number): Promise<number> {
  let requests = 0;
  for (const endMs = performance.now() + durationMs; performance.now() < endMs; requests += connections.length) {
    const replies = connections.flatMap((pair, at) => {
      const number = randomInt(keys);
      return pair.map((redis) =>
        at % 5 === 0 ? redis.set(keyOf(keys + (number % 5_000)), VALUE, 'EX', 3_000) : redis.get(keyOf(number)),
      );
    });
    await Promise.all([...replies, sleep(TURN_MS)]);
  }
  return requests;
}

async function usageOf(node: RedisNode): Promise<Usage> {
  const text = await (await fetch(new URL('/metrics', await node.httpOrigin()))).text();
  const metric = (name: string): number => Number(new RegExp(`^holdfast_${name}\\S* (\\S+)$`, 'm').exec(text)?.[1]);
  const cpuUs = cpuUsOf([node.pid ?? 0]) ?? Number.NaN;
  return { cpuUs, logBytes: metric('log_size_bytes'), expired: metric('expired_sessions_total') };
}

function difference({ cpuUs, logBytes, expired }: Usage, before: Usage): Usage {
  return { cpuUs: cpuUs - before.cpuUs, logBytes: logBytes - before.logBytes, expired: expired - before.expired };
}

/** Prints the figures of both nodes, and returns their ratio. */
function compare(title: string, windows: readonly Usage[][], name: keyof Usage, divisor: number): number {
  const figureOf = (at: number): number =>
    windows.reduce((sum, window) => sum + (window[at]?.[name] ?? 0), 0) / divisor;
  const [previous, current] = [figureOf(0), figureOf(1)];
  print(`  ${title}: ${current.toFixed(0)}, earlier ${previous.toFixed(0)}; ratio ${(current / previous).toFixed(2)}`);
  return current / previous;
}
