/** `npm run bench:scripts`: the cost of Lua scripts through a proxy, and what a busy queue does to sessions. */
import assert from 'node:assert/strict';
import { parseArgs } from 'node:util';
import { Redis } from 'ioredis';
import { command, commandIn } from '../../../e2e/src/cluster-process.ts';
import { cpuUsOf } from '../../../e2e/src/cpu.ts';
import { Histogram } from '../../../e2e/src/histogram.ts';
import { Program } from '../../../e2e/src/program.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { names, number, UsageError } from '../arguments.ts';
import { Scene } from '../processes.ts';
import { runArrivals } from '../realistic/arrivals.ts';
import { machineLine, rounded } from '../report.ts';
import { runBenchmark } from '../run-benchmark.ts';
import { holdfast } from '../systems/holdfast.ts';
import { installLibraries, randomKey, workloads } from './workloads.ts';

type Row = keyof typeof workloads;

const allRows = [...(Object.keys(workloads) as Row[]), 'sessions'] as const;
const TURN_SECONDS = 0.5;
const SESSION_COMMANDS_PER_SECOND = 500;
const usage = `usage: npm run bench:scripts -- [options]

  --beside DIR      also measure another built clone; the two take turns in both orders
  --rows NAMES      some of ${allRows.join()}
  --seconds N       for each row and clone, after a warm-up of the same length (default: 5)
  --directory DIR   where the servers keep their data
`;

interface Side {
  readonly name: string;
  readonly scene: Scene;
  /** Of its proxy. */
  readonly address: string;
}

/** The proxy uses a follower, so that each script takes the longest path. */
async function start(name: 'holdfast' | 'other', program: string, directory: string | undefined): Promise<Side> {
  const scene = await Scene.create(name, directory);
  const system = await holdfast(name, async () => [], program).start(scene, process.execPath);
  const follower = system.addresses.at((await system.leader()) - 1) ?? '';
  await system.close?.();
  const address = `127.0.0.1:${await freePort()}`;
  scene.proxy = new Program([process.execPath, program, 'proxy', '--node', follower, '--redis', address]);
  await scene.proxy.printed(/^ready /m, 60_000);
  return { name, scene, address };
}

/** Of the proxy, and then of each node. */
function cpuTimesUs({ scene }: Side): number[] {
  return [scene.proxy?.pid ?? 0, ...scene.processIds].map((id) => cpuUsOf([id]) ?? Number.NaN);
}

/** All rows of all clones take turns, forwards and then backwards, so that any two can be compared. */
async function measureCpu(sides: readonly Side[], rows: readonly Row[], seconds: number): Promise<void> {
  const cells = [];
  for (const row of rows)
    for (const side of sides)
      cells.push({ row, side, workload: await workloads[row](side.address), count: 0, ms: 0, cpuUs: [0, 0, 0, 0] });
  try {
    for (const { workload } of cells) await workload.run(seconds);
    for (let turn = 0; turn < seconds / TURN_SECONDS; turn += 1) {
      for (const cell of turn % 2 === 0 ? cells : cells.toReversed()) {
        const [beforeUs, startMs] = [cpuTimesUs(cell.side), performance.now()];
        cell.count += await cell.workload.run(TURN_SECONDS);
        cell.ms += performance.now() - startMs;
        cell.cpuUs = cpuTimesUs(cell.side).map((us, at) => (cell.cpuUs[at] ?? 0) + us - (beforeUs[at] ?? 0));
      }
    }
  } finally {
    for (const { workload } of cells) await workload[Symbol.asyncDispose]();
  }
  console.log(
    '\n| row | clone | per second | CPU µs, all processes | busiest node | proxy |\n|---|---|--:|--:|--:|--:|',
  );
  for (const { row, side, count, ms, cpuUs } of cells) {
    const [proxy = 0, ...nodes] = cpuUs.map((us) => us / count);
    const metrics = [(1_000 * count) / ms, nodes.reduce((sum, us) => sum + us, proxy), Math.max(...nodes), proxy];
    console.log(`| ${row} | ${side.name} | ${metrics.map(rounded).join(' | ')} |`);
  }
}

/** The sessions share this process with the queue, as they would in one application. */
async function measureSessions({ address }: Side, seconds: number): Promise<void> {
  await using queue = await workloads.bullmq(address);
  const redis = new Redis(address);
  const request = (key = `session:${randomKey()}`): Promise<unknown> =>
    Math.random() < 0.5 ? redis.get(key) : redis.set(key, 'v'.repeat(512), 'EX', 600);
  const arrivals = { perSecond: SESSION_COMMANDS_PER_SECOND, seconds, inFlightMax: 256, seed: 1 };
  try {
    await Promise.all([
      runArrivals(request, { ...arrivals, perSecond: undefined, seconds: 2, inFlightMax: 4 }),
      queue.run(2),
    ]);
    console.log('\n| jobs per second | sessions, p50 ms | p99 ms |\n|--:|--:|--:|');
    for (const queueSeconds of [0, seconds]) {
      const startMs = performance.now();
      const [report, jobs] = await Promise.all([runArrivals(request, arrivals), queue.run(queueSeconds)]);
      assert.equal(report.firstError, undefined);
      const histogram = new Histogram();
      histogram.add(report.buckets);
      const latenciesMs = [0.5, 0.99].map((fraction) => histogram.percentileUs(fraction) / 1_000);
      console.log(`| ${[(1_000 * jobs) / (performance.now() - startMs), ...latenciesMs].map(rounded).join(' | ')} |`);
    }
  } finally {
    redis.disconnect();
  }
}

function parseOptions() {
  const text = { type: 'string' } as const;
  try {
    return parseArgs({
      options: { beside: text, rows: text, seconds: text, directory: text, help: { type: 'boolean' } },
    }).values;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

async function main(): Promise<number> {
  const options = parseOptions();
  if (options.help) {
    process.stdout.write(usage);
    return 0;
  }
  const rows = names('--rows', options.rows ?? allRows.join(), allRows);
  const seconds = number('--seconds', options.seconds ?? '5', 1, 600);
  await installLibraries();
  console.log(machineLine());
  try {
    const own = await start('holdfast', command, options.directory);
    const others =
      options.beside === undefined ? [] : [await start('other', commandIn(options.beside), options.directory)];
    const cpuRows = rows.filter((row) => row !== 'sessions');
    if (cpuRows.length > 0) await measureCpu([own, ...others], cpuRows, seconds);
    if (rows.includes('sessions')) await measureSessions(own, seconds);
  } finally {
    await Promise.all([...Scene.open].map((scene) => scene[Symbol.asyncDispose]()));
  }
  return 0;
}

await runBenchmark(main, usage);
