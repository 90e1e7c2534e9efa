/** What a busy neighbor, such as a job queue, does to sessions, and what they do to it. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { Redis } from 'ioredis';
import { Histogram } from '../../../e2e/src/histogram.ts';
import type { Scene } from '../processes.ts';
import { runArrivals } from '../realistic/arrivals.ts';
import { rounded } from '../report.ts';
import type { QueueTurn } from './queue-main.ts';
import { randomKey } from './workloads.ts';

export interface Side {
  readonly name: string;
  readonly scene: Scene;
  /** Of its proxy. */
  readonly address: string;
}

export const neighborRows = ['worker', 'workers', 'add-bulk', 'slow-script', 'pipeline'] as const;
const queues = {
  worker: { workers: 1, concurrency: 50 },
  workers: { workers: 8, concurrency: 6 },
  'add-bulk': { workers: 0, concurrency: 0 },
};
/** Sessions use three connections, with 500 commands a second in total. */
const connections = [
  { name: 'GET', perSecond: 125, readShare: 1 },
  { name: 'SET', perSecond: 125, readShare: 0 },
  { name: 'mixed', perSecond: 250, readShare: 0.5 },
] as const;
const WARM_UP_SECONDS = 8;
const TURN_SECONDS_MAX = 10;
const PIPELINED_SCRIPTS = 600;
const spin = "local n = 0 for i = 1, tonumber(ARGV[1]) do n = n + i end return redis.call('incr', KEYS[1])";

type Latencies = Record<(typeof connections)[number]['name'] | 'all', Histogram>;
/** Runs for a while, and resolves to its operations per second. */
type Neighbor = (side: Side, seconds: number) => Promise<number>;

interface Result {
  readonly side: Side;
  readonly latencies: Latencies;
  /** One stall of a few hundred milliseconds decides the p99 of a turn, so these show how far to trust a ratio. */
  readonly turnsP99Ms: number[];
  perSecond: number;
}

async function connected<T>({ address }: Side, use: (redis: Redis) => Promise<T>): Promise<T> {
  const redis = new Redis(address);
  try {
    await redis.ping();
    return await use(redis);
  } finally {
    redis.disconnect();
  }
}

function sessionCommand(redis: Redis, readShare: number): Promise<unknown> {
  const key = `session:${randomKey()}`;
  return Math.random() < readShare ? redis.get(key) : redis.set(key, 'v'.repeat(512), 'EX', 600);
}

/** Code that runs once per batch takes thousands of batches to be optimized. */
function warmUp(side: Side): Promise<unknown> {
  const closedLoop = { perSecond: undefined, seconds: WARM_UP_SECONDS, inFlightMax: 2 };
  return Promise.all(
    connections.map(({ readShare }) =>
      connected(side, (redis) => runArrivals(() => sessionCommand(redis, readShare), closedLoop)),
    ),
  );
}

/** Resolves to the p99 of this turn, in milliseconds. */
async function runSessions({ side, latencies }: Result, seconds: number): Promise<number> {
  const turn = new Histogram();
  const runs = connections.map(({ name, perSecond, readShare }, at) =>
    connected(side, async (redis) => {
      const arrivals = { perSecond, seconds, inFlightMax: 1_024, seed: 1 + at };
      const report = await runArrivals(() => sessionCommand(redis, readShare), arrivals);
      assert.equal(report.firstError, undefined);
      for (const histogram of [latencies[name], latencies.all, turn]) histogram.add(report.buckets);
    }),
  );
  await Promise.all(runs);
  return turn.percentileUs(0.99) / 1_000;
}

/** Each clone runs for half of the time in each order: B A A B, and then A B B A if there is time for another round. */
async function takeTurns(
  sides: readonly Side[],
  seconds: number,
  neighbor?: Neighbor,
  hasSessions = true,
): Promise<Result[]> {
  const results = sides.map((side) => ({
    side,
    latencies: { GET: new Histogram(), SET: new Histogram(), mixed: new Histogram(), all: new Histogram() },
    turnsP99Ms: [] as number[],
    perSecond: 0,
  }));
  const turns = 2 * Math.ceil(seconds / (2 * TURN_SECONDS_MAX));
  for (let round = 0; round < turns / 2; round += 1) {
    const order = round % 2 === 0 ? results : results.toReversed();
    for (const result of [...order.toReversed(), ...order]) {
      const [perSecond = 0, p99Ms] = await Promise.all([
        neighbor?.(result.side, seconds / turns),
        hasSessions ? runSessions(result, seconds / turns) : undefined,
      ]);
      result.perSecond += perSecond / turns;
      if (p99Ms !== undefined) result.turnsP99Ms.push(p99Ms);
    }
  }
  return results;
}

function percentilesMs(results: readonly Result[], name: keyof Latencies, fraction: number): number[] {
  return results.map(({ latencies }) => latencies[name].percentileUs(fraction) / 1_000);
}

function print(row: string, figure: string, [own = 0, other]: readonly number[]): void {
  const compared = other === undefined ? ['', ''] : [rounded(other), (own / other).toFixed(2)];
  console.log(`| ${[row, figure, rounded(own), ...compared].join(' | ')} |`);
}

const ratesOf = (results: readonly Result[]): number[] => results.map(({ perSecond }) => perSecond);

/** How many iterations of `spin` take a millisecond. All clones get the same number. */
function spinsPerMs(side: Side): Promise<number> {
  return connected(side, async (redis) => {
    const fastestMs = async (count: number): Promise<number> => {
      let lowestMs = Number.POSITIVE_INFINITY;
      for (let attempt = 0; attempt < 8; attempt += 1) {
        // Let the pause after the last script end.
        await new Promise((resolve) => setTimeout(resolve, count === 0 ? 0 : 110));
        const startMs = performance.now();
        await redis.eval(spin, 1, 'spins', count);
        lowestMs = Math.min(lowestMs, performance.now() - startMs);
      }
      return lowestMs;
    };
    const commitMs = await fastestMs(0);
    const perMs = async (spins: number): Promise<number> =>
      Math.round(spins / Math.max(1, (await fastestMs(spins)) - commitMs));
    // The first estimate is rough, because its script takes hardly longer than a commit.
    return perMs(60 * (await perMs(1_000_000)));
  });
}

async function measureSlowScript(sides: readonly Side[], seconds: number, spins: number): Promise<void> {
  const results = await takeTurns(sides, seconds, (side, turnSeconds) =>
    connected(side, async (redis) => {
      const arrivals = { perSecond: undefined, seconds: turnSeconds, inFlightMax: 1 };
      const report = await runArrivals(() => redis.eval(spin, 1, 'spins', spins), arrivals);
      assert.equal(report.firstError, undefined);
      return report.operations / turnSeconds;
    }),
  );
  for (const { name } of connections) print('slow-script', `median ms, ${name}`, percentilesMs(results, name, 0.5));
  print('slow-script', 'scripts per second', ratesOf(results));
}

/** All that the proxy writes, except its replies, as a multiple of the pipeline's size. */
function pipelineFactor(side: Side, spins: number): Promise<number> {
  const writtenBytes = () =>
    Number(/wchar: (\d+)/.exec(readFileSync(`/proc/${side.scene.proxy?.pid}/io`, 'utf8'))?.[1]);
  return connected(side, async (redis) => {
    const sha = String(await redis.script('LOAD', spin));
    const pipeline = redis.pipeline();
    for (let at = 0; at < PIPELINED_SCRIPTS; at += 1) pipeline.evalsha(sha, 1, 'spins', spins, 'x'.repeat(200));
    const { stream } = redis;
    const [proxyBefore, clientBefore] = [writtenBytes() - stream.bytesRead, stream.bytesWritten];
    for (const [error] of (await pipeline.exec()) ?? []) assert.ifError(error);
    return (writtenBytes() - stream.bytesRead - proxyBefore) / (stream.bytesWritten - clientBefore);
  });
}

async function measureQueues(
  sides: readonly Side[],
  rows: readonly (keyof typeof queues)[],
  seconds: number,
  aloneSeconds: number,
): Promise<void> {
  const child = fork(new URL('./queue-main.ts', import.meta.url));
  const exited = new Promise<never>((_, reject) => child.once('exit', () => reject(new Error('the queue has failed'))));
  const queueOf =
    (row: keyof typeof queues): Neighbor =>
    ({ address }, turnSeconds) => {
      child.send({ ...queues[row], address, seconds: turnSeconds } satisfies QueueTurn);
      return Promise.race([exited, new Promise<number>((resolve) => child.once('message', resolve))]);
    };
  try {
    await takeTurns(sides, Math.max(WARM_UP_SECONDS, seconds / 3), queueOf('worker'));
    const idleMs = percentilesMs(await takeTurns(sides, seconds / 4), 'all', 0.99);
    print('idle', 'p99 ms', idleMs);
    for (const row of rows) {
      const results = await takeTurns(sides, seconds, queueOf(row));
      const busyMs = percentilesMs(results, 'all', 0.99);
      print(row, 'median ms', percentilesMs(results, 'all', 0.5));
      print(row, 'p99 ms', busyMs);
      const turnsMs = results.map(({ turnsP99Ms }) => turnsP99Ms.map(rounded).join(' '));
      console.log(`| ${row} | p99 ms of each turn | ${turnsMs[0]} | ${turnsMs[1] ?? ''} | |`);
      for (const { name } of connections) print(row, `p99 ms, ${name}`, percentilesMs(results, name, 0.99));
      print(
        row,
        'p99 over idle p99',
        busyMs.map((ms, at) => ms / (idleMs[at] ?? 0)),
      );
      print(row, 'jobs per second', ratesOf(results));
      if (aloneSeconds > 0)
        print(row, 'jobs per second, no sessions', ratesOf(await takeTurns(sides, aloneSeconds, queueOf(row), false)));
    }
  } finally {
    child.kill();
  }
}

export async function measureNeighbors(
  sides: readonly Side[],
  rows: readonly (typeof neighborRows)[number][],
  seconds: number,
  aloneSeconds: number,
): Promise<void> {
  console.log('\n| row | figure | holdfast | other | ratio |\n|---|---|--:|--:|--:|');
  for (const side of sides) await warmUp(side);
  const queueRows = rows.filter((row) => row !== 'slow-script' && row !== 'pipeline');
  if (queueRows.length > 0) await measureQueues(sides, queueRows, seconds, aloneSeconds);
  const perMs = queueRows.length < rows.length ? await spinsPerMs(sides[0] as Side) : 0;
  if (rows.includes('pipeline')) {
    const factors: number[] = [];
    for (const side of sides) factors.push(await pipelineFactor(side, 2 * perMs));
    print('pipeline', 'bytes sent over bytes received', factors);
  }
  if (rows.includes('slow-script')) await measureSlowScript(sides, seconds, 60 * perMs);
}
