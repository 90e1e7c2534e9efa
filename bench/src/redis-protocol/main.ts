/** `npm run bench:redis`: the Redis port of a node beside redis-server, both asked the same by the same client. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuUsOf } from '../cpu.ts';
import { freePorts } from '../free-port.ts';
import { findProgram, Scene } from '../processes.ts';
import { holdfast } from '../systems/holdfast.ts';
import { redisWith } from '../systems/redis.ts';
import { type Command, Connections, shapeOf } from './load.ts';

const clients = 64;
const idleConnections = 5_000;
/** For the nodes: code that runs once for a batch is compiled only after thousands of them. */
const warmUpMs = 32_000;
const nodes = 3;

interface Side {
  readonly name: 'redis-server' | 'holdfast';
  readonly address: string;
  readonly scene: Scene;
  /** Writes are acknowledged once WAIT says so. */
  readonly waits: boolean;
}

interface Rate {
  readonly perSecond: number;
  /** Processor time of all servers for one operation. */
  readonly cpuUs: number;
}

interface Point {
  readonly command: Command;
  readonly pipeline: number;
}

const points: readonly Point[] = [
  { command: 'SET', pipeline: 1 },
  { command: 'GET', pipeline: 1 },
  { command: 'SET', pipeline: 16 },
  { command: 'GET', pipeline: 16 },
];

async function measure(side: Side, { command, pipeline }: Point, durationMs: number, seed: number): Promise<Rate> {
  using connections = await Connections.open(side.address, clients);
  const cpuBefore = cpuUsOf(side.scene.processIds) ?? Number.NaN;
  const beganMs = performance.now();
  const answered = await connections.run(shapeOf(command, side.waits), pipeline, durationMs, seed);
  const tookMs = performance.now() - beganMs;
  const cpuUs = (cpuUsOf(side.scene.processIds) ?? Number.NaN) - cpuBefore;
  return { perSecond: (1_000 * answered) / tookMs, cpuUs: cpuUs / answered };
}

/** In turn, not one after the other: the speed of a shared machine changes within seconds. */
async function compare(what: string, sides: readonly Side[], point: Point, options: Options): Promise<void> {
  const rates = new Map<Side, Rate[]>(sides.map((side) => [side, []]));
  for (let round = 1; round <= options.rounds; round += 1) {
    for (const [side, measured] of rates) measured.push(await measure(side, point, options.seconds * 1_000, round));
  }
  const medians = [...rates].map(([{ name }, measured]) => {
    const median = (of: (rate: Rate) => number) => measured.map(of).sort((a, b) => a - b)[measured.length >> 1] ?? 0;
    return { name, perSecond: median(({ perSecond }) => perSecond), cpuUs: median(({ cpuUs }) => cpuUs) };
  });
  const shown = medians.map(
    ({ name, perSecond, cpuUs }) => `${name} ${perSecond.toFixed(0).padStart(6)}/s ${cpuUs.toFixed(1).padStart(6)} µs`,
  );
  const [peer, ours] = medians;
  const ratio =
    peer === undefined || ours === undefined
      ? ''
      : `; ${(ours.perSecond / peer.perSecond).toFixed(2)} x speed, ${(ours.cpuUs / peer.cpuUs).toFixed(2)} x CPU`;
  process.stdout.write(`${what.padEnd(28)} ${shown.join(', ')}${ratio}\n`);
}

function memoryBytesOf(side: Side): number {
  return side.scene.processIds.reduce((sum, id) => {
    const [, kibibytes = 'NaN'] = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${id}/status`, 'utf8')) ?? [];
    return sum + Number(kibibytes) * 1_024;
  }, 0);
}

async function compareIdle(sides: readonly Side[], options: Options): Promise<void> {
  const idle: Connections[] = [];
  try {
    for (const side of sides) {
      const before = memoryBytesOf(side);
      idle.push(await Connections.open(side.address, idleConnections));
      // Until the server has accepted them all.
      await sleep(1_000);
      const each = (memoryBytesOf(side) - before) / idleConnections;
      process.stdout.write(`${idleConnections} idle connections: ${side.name} ${(each / 1_024).toFixed(1)} KiB each\n`);
    }
    for (const command of ['SET', 'GET'] as const) {
      await compare(`${command}, beside those`, sides, { command, pipeline: 1 }, options);
    }
  } finally {
    for (const connections of idle) connections[Symbol.dispose]();
  }
}

interface Options {
  readonly seconds: number;
  readonly rounds: number;
}

async function main([seconds = '2', rounds = '5']: readonly string[]): Promise<void> {
  const options: Options = { seconds: Number(seconds), rounds: Number(rounds) };
  if (!(options.seconds > 0 && options.rounds > 0)) throw new Error('usage: npm run bench:redis -- [SECONDS [ROUNDS]]');
  await using ourScene = await Scene.create('holdfast', undefined);
  await using peerScene = await Scene.create('redis', undefined);
  const ports = await freePorts(nodes);
  const flags = (index: number) => ['--redis', `127.0.0.1:${ports[index]}`];
  const ours = await holdfast('holdfast', undefined, undefined, flags).start(ourScene, '');
  const leader = await ours.leader();
  await ours.close?.();
  const sides: Side[] = [{ name: 'holdfast', address: `127.0.0.1:${ports[leader]}`, scene: ourScene, waits: false }];
  const program = findProgram('redis-server');
  if (program === undefined) process.stdout.write('redis-server is not installed; measuring only Holdfast\n');
  else {
    const [address = ''] = (await redisWith(1).start(peerScene, program)).addresses;
    sides.unshift({ name: 'redis-server', address, scene: peerScene, waits: true });
  }
  for (const side of sides) {
    using connections = await Connections.open(side.address, 1);
    await connections.fill();
  }
  for (const side of sides)
    for (const point of points) await measure(side, point, side.waits ? 500 : warmUpMs / points.length, 0);
  for (const point of points) {
    const pipeline = point.pipeline === 1 ? '' : `, pipelines of ${point.pipeline}`;
    await compare(`${point.command}, ${clients} connections${pipeline}`, sides, point, options);
  }
  await compareIdle(sides, options);
}

await main(process.argv.slice(2));
