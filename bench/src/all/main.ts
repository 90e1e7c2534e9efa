/** `npm run bench:all`: every kind of request through every interface, beside Valkey, with the worst ratio first. */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { install, valkeyBin } from '../../../e2e/src/applications/install.ts';
import { command, commandIn, NodeProcess } from '../../../e2e/src/cluster-process.ts';
import { cpuUsOf } from '../../../e2e/src/cpu.ts';
import { markdownTable } from '../../../e2e/src/markdown-table.ts';
import { names, number, UsageError } from '../arguments.ts';
import { Scene } from '../processes.ts';
import { machineLine, rounded } from '../report.ts';
import { runBenchmark } from '../run-benchmark.ts';
import { holdfast } from '../systems/holdfast.ts';
import { behindProxy } from '../systems/proxy.ts';
import { redis } from '../systems/redis.ts';
import { RedisConnection } from '../traffic/redis-connection.ts';
import { CALLERS, type Connection, type Row, rows, type Store, senderOn } from './rows.ts';
import { dataset, workloads } from './workloads.ts';

const usage = `usage: npm run bench:all -- [ROW …] [options]

  ROW               a workload, an interface (redis, native, http, cli), a kind of callers (64, shared, alone),
                    or several of these joined by "/", as in get/redis/64 (default: all rows)
  --beside DIR      also measure another built clone, as "other"
  --systems LIST    holdfast, other, valkey (default: all). Valkey is installed with micromamba.
  --seconds N       for each row and system, after a warm-up of half as long (default: 1)
  --directory DIR   where the servers keep their data

Workloads: ${Object.keys(workloads).join(', ')}
`;

const systems = ['holdfast', 'other', 'valkey'] as const;
const TURNS = 5;
/** The first node leads. */
const FOLLOWER = 1;
const LOAD_BATCH = 500;

interface Result {
  /** The median of the turns. */
  readonly perSecond: number;
  readonly cpuUs: number;
}

type Turn = Readonly<Record<'count' | 'perSecond' | 'cpuUs', number>>;

/** Makes the keys of operations unique. */
let operations = 0;

function parseOptions() {
  const text = { type: 'string' } as const;
  const options = { beside: text, systems: text, seconds: text, directory: text, help: { type: 'boolean' } } as const;
  try {
    return parseArgs({ options, allowPositionals: true });
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

function rowsFor(patterns: readonly string[]): readonly Row[] {
  const matches = (pattern: string, { name }: Row) => pattern.split('/').every((one) => name.split('/').includes(one));
  for (const pattern of patterns)
    if (!rows.some((row) => matches(pattern, row))) throw new UsageError(`no row matches "${pattern}"`);
  return rows.filter((row) => patterns.length === 0 || patterns.some((pattern) => matches(pattern, row)));
}

async function start(name: Store['name'], program: string, scene: Scene): Promise<Store> {
  if (name === 'valkey') {
    await install(['valkey']);
    const { addresses } = await redis.start(scene, join(valkeyBin, 'valkey-server'));
    return { name, scene, command: join(valkeyBin, 'valkey-cli'), redis: addresses[0] ?? '' };
  }
  const nodes = holdfast(name, async () => ['--http', '127.0.0.1:0'], program);
  const system = await behindProxy(nodes, FOLLOWER, program).start(scene, process.execPath);
  await system.close?.();
  const follower = scene.servers[FOLLOWER];
  const http = follower instanceof NodeProcess ? new URL(await follower.httpOrigin()).host : '';
  const node = { native: system.addresses[FOLLOWER] ?? '', http };
  return { name, scene, command: program, redis: system.redisAddresses?.[0] ?? '', node };
}

async function fill(store: Store): Promise<void> {
  const connection = await RedisConnection.open(store.redis);
  const commands = dataset(store.name !== 'valkey');
  while (commands.length > 0) await senderOn(connection)(/^/, ...commands.splice(0, LOAD_BATCH));
  connection.close();
}

function median(values: readonly number[]): number {
  const sorted = values.filter(Number.isFinite).toSorted((a, b) => a - b);
  return ((sorted[(sorted.length - 1) >> 1] ?? Number.NaN) + (sorted[sorted.length >> 1] ?? Number.NaN)) / 2;
}

/** Each caller completes at least one operation. */
async function turn(callers: readonly Connection[], { scene }: Store, seconds: number): Promise<Turn> {
  const cpuUs = (): number => cpuUsOf([...scene.processIds, ...(scene.proxy?.pid ? [scene.proxy.pid] : [])]) ?? 0;
  const [first, beforeUs, startMs] = [operations, cpuUs(), performance.now()];
  const call = async ({ run }: Connection): Promise<void> => {
    do await run(operations++);
    while (performance.now() < startMs + 1_000 * seconds);
  };
  for (const end of await Promise.allSettled(callers.map(call))) if (end.status === 'rejected') throw end.reason;
  const count = operations - first;
  return { count, perSecond: (1_000 * count) / (performance.now() - startMs), cpuUs: cpuUs() - beforeUs };
}

/**
 * The stores take turns, forwards and then backwards, because a shared machine's speed changes within seconds. A store
 * that fails a request gets no result.
 */
async function measure(row: Row, stores: readonly Store[], seconds: number): Promise<Map<Store['name'], Result>> {
  const cells = [];
  for (const store of stores) {
    const opening = Array.from({ length: row.callers === '64' ? CALLERS : 1 }, () => row.connect(store));
    const connections = await Promise.all(opening);
    const callers = row.callers === 'shared' ? connections.flatMap((one) => Array(CALLERS).fill(one)) : connections;
    cells.push({ store, connections, callers, turns: [] as Turn[], hasFailed: false });
  }
  for (let round = 0; round <= TURNS; round += 1) {
    for (const cell of round % 2 === 0 ? cells : cells.toReversed()) {
      const { store, callers } = cell;
      const warmUpSeconds = store.name === 'valkey' ? 0 : seconds / 2;
      try {
        if (!cell.hasFailed) cell.turns.push(await turn(callers, store, round === 0 ? warmUpSeconds : seconds / TURNS));
      } catch (error) {
        console.error(`${row.name} failed on ${store.name}: ${error}`);
        cell.hasFailed = true;
      }
    }
  }
  await Promise.all(cells.flatMap(({ connections }) => connections.map((one) => one.close?.())));
  return new Map(cells.flatMap(({ store, turns, hasFailed }) => (hasFailed ? [] : [[store.name, resultOf(turns)]])));
}

function resultOf([_warmUp, ...turns]: readonly Turn[]): Result {
  const sum = (figure: keyof Turn): number => turns.reduce((total, each) => total + each[figure], 0);
  return { perSecond: median(turns.map(({ perSecond }) => perSecond)), cpuUs: sum('cpuUs') / sum('count') };
}

/** Sorts by the first ratio. */
function report(results: ReadonlyMap<Row, ReadonlyMap<Store['name'], Result>>, stores: readonly Store[]): string {
  const present = stores.map(({ name }) => name);
  const pairs = (
    [
      ['valkey', 'holdfast'],
      ['valkey', 'other'],
      ['other', 'holdfast'],
    ] as const
  ).filter((pair) => pair.every((name) => present.includes(name)));
  const lines = [...results].map(([row, of]) => {
    const rate = (name: Store['name']): number => of.get(name)?.perSecond ?? Number.NaN;
    const figures = [...present.map(rate), ...present.map((name) => of.get(name)?.cpuUs ?? Number.NaN)];
    return { row, ratios: pairs.map(([above, below]) => rate(above) / rate(below)), figures };
  });
  lines.sort((a, b) => (b.ratios[0] || Number.MAX_VALUE) - (a.ratios[0] || Number.MAX_VALUE));
  const medians = (title: string, some: typeof lines): string[] => [
    title,
    ...pairs.map((_, at) => rounded(median(some.map(({ ratios }) => ratios[at] ?? Number.NaN)))),
    ...present.flatMap(() => ['', '']),
  ];
  const titles = [...present.map((name) => `${name}, per second`), ...present.map((name) => `${name}, CPU µs`)];
  const concurrent = lines.filter(({ row }) => row.callers !== 'alone');
  return markdownTable(
    [
      ['row', ...pairs.map((pair) => pair.join(' / ')), ...titles],
      ...lines.map(({ row, ratios, figures }) => [row.name, ...[...ratios, ...figures].map(rounded)]),
      ...(pairs.length === 0 ? [] : [medians('median', lines), medians('median, concurrent callers', concurrent)]),
    ],
    1,
  );
}

async function main(): Promise<number> {
  const { values, positionals } = parseOptions();
  if (values.help) {
    process.stdout.write(usage);
    return 0;
  }
  const available = systems.filter((name) => name !== 'other' || values.beside !== undefined);
  const wanted = names('--systems', values.systems ?? available.join(), available);
  const seconds = number('--seconds', values.seconds ?? '1', 0, 600);
  const chosen = rowsFor(positionals);
  console.error(machineLine());
  try {
    const stores: Store[] = [];
    for (const name of wanted) {
      const program = name === 'other' ? commandIn(values.beside ?? '') : command;
      stores.push(await start(name, program, await Scene.create(name, values.directory)));
    }
    for (const store of stores) await fill(store);
    const results = new Map<Row, Map<Store['name'], Result>>();
    for (const row of chosen) {
      const result = await measure(row, stores, seconds);
      results.set(row, result);
      const rates = [...result].map(([name, { perSecond }]) => `${name} ${rounded(perSecond)}`);
      console.error(`${row.name}, per second: ${rates.join('; ')}`);
    }
    console.log(report(results, stores));
    return [...results.values()].every(({ size }) => size === stores.length) ? 0 : 1;
  } finally {
    await Promise.all([...Scene.open].map((scene) => scene[Symbol.asyncDispose]()));
  }
}

await runBenchmark(main, usage);
