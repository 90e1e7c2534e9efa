/** `npm run bench:redis`: the Redis port of a node beside redis-server, both asked the same by the same client. */

import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { commandIn } from '../../../e2e/src/cluster-process.ts';
import { memoryOf } from '../../../e2e/src/memory-of.ts';
import { cpuUsOf } from '../cpu.ts';
import { freePorts } from '../free-port.ts';
import { Histogram } from '../histogram.ts';
import { findProgram, Scene } from '../processes.ts';
import { holdfast } from '../systems/holdfast.ts';
import { redisWith } from '../systems/redis.ts';
import { type Command, Connections, shapeOf } from './load.ts';

const clients = 64;
const idleConnections = 5_000;
const nodes = 3;
const routes = ['leader', 'follower', 'all'] as const;
type Route = (typeof routes)[number];

const usage = `usage: npm run bench:redis -- [SECONDS [ROUNDS]] [OPTIONS]
  --through LIST     the nodes that clients connect to: ${routes.join(',')} (default leader)
  --other DIR        also measures the release that is built in DIR
  --warm-up SECONDS  for each cluster and route (default 32)
  --no-idle          skips the measurements beside idle connections`;

interface Side {
  readonly name: 'redis-server' | 'other' | 'holdfast';
  readonly addresses: (route: Route) => Promise<readonly string[]>;
  readonly scene: Scene;
  /** Writes are acknowledged once WAIT says so. */
  readonly waits: boolean;
}

interface Rate {
  readonly perSecond: number;
  /** Processor time of all servers for one operation. */
  readonly cpuUs: number;
  readonly p99Ms: number;
}

interface Point {
  readonly command: Command;
  readonly pipeline: number;
  readonly route: Route;
}

/** INCR is one counter for all clients. */
const loads: readonly Omit<Point, 'route'>[] = [
  { command: 'SET', pipeline: 1 },
  { command: 'GET', pipeline: 1 },
  { command: 'SET', pipeline: 16 },
  { command: 'GET', pipeline: 16 },
  { command: 'INCR', pipeline: 1 },
];

async function measure(
  side: Side,
  { command, pipeline, route }: Point,
  durationMs: number,
  seed: number,
): Promise<Rate> {
  using connections = await Connections.open(await side.addresses(route), clients);
  const latencies = new Histogram();
  const cpuBefore = cpuUsOf(side.scene.processIds) ?? Number.NaN;
  const beganMs = performance.now();
  const answered = await connections
    .run(shapeOf(command, side.waits), pipeline, durationMs, seed, latencies)
    .catch((cause) => {
      throw new Error(`${side.name} failed at ${command} through ${route}`, { cause });
    });
  const tookMs = performance.now() - beganMs;
  const cpuUs = (cpuUsOf(side.scene.processIds) ?? Number.NaN) - cpuBefore;
  return {
    perSecond: (1_000 * answered) / tookMs,
    cpuUs: cpuUs / answered,
    p99Ms: latencies.percentileUs(0.99) / 1_000,
  };
}

/** In turn, not one after the other: the speed of a shared machine changes within seconds. */
async function compare(what: string, sides: readonly Side[], point: Point, options: Options): Promise<void> {
  const rates = new Map<Side, Rate[]>(sides.map((side) => [side, []]));
  for (let round = 1; round <= options.rounds; round += 1) {
    for (const [side, measured] of rates) measured.push(await measure(side, point, options.seconds * 1_000, round));
  }
  const medians = [...rates].map(([{ name }, measured]) => {
    const median = (of: (rate: Rate) => number) => measured.map(of).sort((a, b) => a - b)[measured.length >> 1] ?? 0;
    return {
      name,
      perSecond: median(({ perSecond }) => perSecond),
      cpuUs: median(({ cpuUs }) => cpuUs),
      p99Ms: median(({ p99Ms }) => p99Ms),
    };
  });
  const ours = medians.at(-1)?.perSecond ?? Number.NaN;
  process.stdout.write(`${what}\n`);
  for (const { name, perSecond, cpuUs, p99Ms } of medians) {
    const rate = `${perSecond.toFixed(0).padStart(7)}/s ${cpuUs.toFixed(1).padStart(6)} µs CPU`;
    const ratio = name === 'holdfast' ? '' : `  holdfast: ${(ours / perSecond).toFixed(2)} x`;
    process.stdout.write(`  ${name.padEnd(12)} ${rate}  p99 ${p99Ms.toFixed(1).padStart(6)} ms${ratio}\n`);
  }
}

function memoryBytesOf(side: Side): number {
  return side.scene.processIds.reduce((sum, id) => sum + memoryOf(id), 0);
}

async function compareIdle(sides: readonly Side[], options: Options): Promise<void> {
  const idle: Connections[] = [];
  try {
    for (const side of sides) {
      const before = memoryBytesOf(side);
      idle.push(await Connections.open(await side.addresses('leader'), idleConnections));
      // Until the server has accepted them all.
      await sleep(1_000);
      const each = (memoryBytesOf(side) - before) / idleConnections;
      process.stdout.write(`${idleConnections} idle connections: ${side.name} ${(each / 1_024).toFixed(1)} KiB each\n`);
    }
    for (const command of ['SET', 'GET'] as const) {
      await compare(`${command}, beside those`, sides, { command, pipeline: 1, route: 'leader' }, options);
    }
  } finally {
    for (const connections of idle) connections[Symbol.dispose]();
  }
}

interface Options {
  readonly seconds: number;
  readonly rounds: number;
}

async function startCluster(
  name: 'holdfast' | 'other',
  scene: Scene,
  program?: string,
): Promise<Side & AsyncDisposable> {
  const all = (await freePorts(nodes)).map((port) => `127.0.0.1:${port}`);
  const cluster = await holdfast(name, undefined, program, (index) => ['--redis', all[index] ?? '']).start(scene, '');
  const addresses = async (route: Route): Promise<readonly string[]> => {
    const index = ((await cluster.leader()) + (route === 'follower' ? 1 : 0)) % nodes;
    return route === 'all' ? all : all.slice(index, index + 1);
  };
  return { name, addresses, scene, waits: false, [Symbol.asyncDispose]: async () => cluster.close?.() };
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      through: { type: 'string', default: 'leader' },
      other: { type: 'string' },
      // Code that runs once for a batch is compiled only after thousands of them.
      'warm-up': { type: 'string', default: '32' },
      'no-idle': { type: 'boolean' },
    },
  });
  const options: Options = { seconds: Number(positionals[0] ?? 2), rounds: Number(positionals[1] ?? 5) };
  const warmUpMs = 1_000 * Number(values['warm-up']);
  const named = values.through.split(',');
  const chosen = routes.filter((route) => named.includes(route));
  if (!(options.seconds > 0 && options.rounds > 0 && warmUpMs >= 0 && chosen.length === named.length))
    throw new Error(usage);
  await using ourScene = await Scene.create('holdfast', undefined);
  await using otherScene = await Scene.create('other', undefined);
  await using peerScene = await Scene.create('redis', undefined);
  await using ours = await startCluster('holdfast', ourScene);
  await using other =
    values.other === undefined ? undefined : await startCluster('other', otherScene, commandIn(values.other));
  const sides: Side[] = other === undefined ? [ours] : [other, ours];
  const program = findProgram('redis-server');
  if (program === undefined) process.stdout.write('redis-server is not installed: holdfast alone\n');
  else {
    const { addresses } = await redisWith(1).start(peerScene, program);
    sides.unshift({
      name: 'redis-server',
      addresses: async () => addresses.slice(0, 1),
      scene: peerScene,
      waits: true,
    });
  }
  const points = chosen.flatMap((route) => loads.map((load) => ({ ...load, route })));
  for (const side of sides) {
    using connections = await Connections.open(await side.addresses('leader'), 1);
    await connections.fill();
    for (const point of points) await measure(side, point, side.waits ? 200 : warmUpMs / loads.length, 0);
  }
  for (const point of points) {
    const pipeline = point.pipeline === 1 ? '' : `, pipelines of ${point.pipeline}`;
    await compare(`${point.command}, ${clients} connections to ${point.route}${pipeline}`, sides, point, options);
  }
  if (values['no-idle'] !== true) await compareIdle(sides, options);
}

await main();
