/** `npm run bench:express`: an Express process whose requests share one node-redis connection to a proxy. */
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { Client } from '@holdfast/client';
import { command, commandIn, NodeProcess } from '../../../e2e/src/cluster-process.ts';
import { cpuUsOf } from '../../../e2e/src/cpu.ts';
import { markdownTable } from '../../../e2e/src/markdown-table.ts';
import { Program } from '../../../e2e/src/program.ts';
import { integer, names, number, UsageError } from '../arguments.ts';
import { summarise } from '../measure.ts';
import type { RunReport } from '../model.ts';
import { Scene } from '../processes.ts';
import { runArrivals } from '../realistic/arrivals.ts';
import { machineLine, rounded } from '../report.ts';
import { runBenchmark } from '../run-benchmark.ts';
import { holdfast } from '../systems/holdfast.ts';
import { behindProxy } from '../systems/proxy.ts';
import { comparisons, type Variant } from './variants.ts';
import { Visitors } from './visitors.ts';

const TURN_SECONDS = 0.5;
const WARM_UP_VISITORS = 16;
const READY_TIMEOUT_MS = 60_000;
const applicationFile = fileURLToPath(new URL('application-main.ts', import.meta.url));

const usage = `usage: npm run bench:express -- [users | refreshes] [options]

  users             SESSION.SETUSER after each save, beside EXISTS in its place (the default)
  refreshes         a policy with and without --touch-after, beside a read in place of each refresh

  --visitors LIST   how many users open pages at once; each number is measured (default: 50)
  --rate N          pages a second, at random intervals (default: as many as the visitors can open)
  --limit N         add LIMIT N to SESSION.SETUSER
  --seconds N       for each variant and number of visitors (default: 10)
  --warm-up N       unmeasured seconds for each variant (default: 5)
  --clone DIR       run the servers of another built clone, of release 0.11.0 or later
  --directory DIR   where the servers keep their data
`;

function parse() {
  const text = { type: 'string' } as const;
  const options = {
    visitors: text,
    rate: text,
    limit: text,
    seconds: text,
    'warm-up': text,
    clone: text,
    directory: text,
  };
  try {
    return parseArgs({ allowPositionals: true, options: { ...options, help: { type: 'boolean', short: 'h' } } });
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

function parseOptions() {
  const { values, positionals } = parse();
  const known = Object.keys(comparisons) as (keyof typeof comparisons)[];
  const [comparison = 'users', ...others] = names('the benchmark', positionals.join() || 'users', known);
  if (others.length > 0) throw new UsageError('the benchmark takes one comparison at a time');
  const program = values.clone === undefined ? command : commandIn(values.clone);
  if (!existsSync(program)) throw new UsageError(`"${values.clone}" is not a clone of Holdfast`);
  return {
    ...values,
    program,
    variants: comparisons[comparison] as readonly Variant[],
    visitorCounts: (values.visitors ?? '50').split(',').map((count) => integer('--visitors', count, 1, 1_000)),
    perSecond: values.rate === undefined ? undefined : integer('--rate', values.rate, 1, 100_000),
    userOptions: values.limit === undefined ? [] : ['LIMIT', `${integer('--limit', values.limit, 1, 1_000)}`],
    seconds: integer('--seconds', values.seconds ?? '10', 1, 600),
    warmUpSeconds: number('--warm-up', values['warm-up'] ?? '5', 0, 600),
  };
}

type Options = ReturnType<typeof parseOptions>;

interface Contender {
  readonly variant: Variant;
  readonly visitors: Visitors;
}

/** Starts three nodes with the variants' policies, and a proxy that reads from a follower. @returns its address */
async function startServers(scene: Scene, { program, variants }: Options): Promise<string> {
  const nodes = holdfast('proxy', async () => [], program);
  const system = await behindProxy(nodes, 1, program).start(scene, process.execPath);
  await system.close?.();
  await using client = new Client({ nodes: system.addresses });
  for (const { name, skipsRefreshes } of variants) {
    const policy = { type: 'set-policy', pattern: `${name}:*`, db: 0, stayDeletedMs: 3_600_000 } as const;
    await client.execute(skipsRefreshes ? { ...policy, touchAfterPercent: 1 } : policy);
  }
  return system.redisAddresses?.[0] ?? '';
}

async function skippedWrites({ servers }: Scene): Promise<number> {
  let total = 0;
  for (const node of servers.filter((server) => server instanceof NodeProcess)) {
    const metrics = await (await fetch(new URL('/metrics', await node.httpOrigin()))).text();
    for (const [, count] of metrics.matchAll(/^holdfast_policy_skipped_writes_total.* (\d+)$/gm))
      total += Number(count);
  }
  return total;
}

/** The variants take short turns, forwards and then backwards, so that a drift of the machine's speed cancels out. */
async function measure(scene: Scene, contenders: readonly Contender[], inFlight: number, options: Options) {
  const { perSecond, seconds } = options;
  const cpuUs = (): number => cpuUsOf([...scene.processIds, scene.proxy?.pid ?? 0]) ?? Number.NaN;
  const sums = contenders.map((each) => ({ ...each, reports: [] as RunReport[], seconds: 0, serverCpuUs: 0 }));
  const skippedBefore = await skippedWrites(scene);
  for (let seed = 1; seed <= seconds / TURN_SECONDS; seed += 1) {
    const turn = { perSecond, seconds: TURN_SECONDS, inFlightMax: inFlight, seed };
    for (const sum of seed % 2 === 1 ? sums : sums.toReversed()) {
      const [beforeUs, startMs] = [cpuUs(), performance.now()];
      sum.reports.push(await runArrivals(sum.visitors.openPage, turn));
      sum.seconds += (performance.now() - startMs) / 1_000;
      sum.serverCpuUs += cpuUs() - beforeUs;
    }
  }
  const skipped = (await skippedWrites(scene)) - skippedBefore;
  const refreshing = sums.filter(({ variant }) => variant.skipsRefreshes && !variant.readsInstead);
  const pages = refreshing.flatMap(({ reports }) => reports).reduce((sum, { operations }) => sum + operations, 0);
  console.error(
    `${inFlight} at once: under --touch-after, ${Math.round((100 * skipped) / pages)}% of pages skipped their write`,
  );
  const frame = { system: 'proxy', mode: 'pipelined', inFlight } as const;
  return sums.map(({ variant, reports, seconds, serverCpuUs }) =>
    summarise(reports, { ...frame, workload: variant.title, seconds, serverCpuUs }),
  );
}

async function compare(scene: Scene, origin: string, options: Options): Promise<string[][]> {
  const contenders = options.variants.map((variant) => ({
    variant,
    visitors: new Visitors(`${origin}/${variant.name}`),
  }));
  const lines: string[][] = [];
  try {
    const users = Math.max(WARM_UP_VISITORS, ...options.visitorCounts);
    for (const { variant, visitors } of contenders) {
      await Promise.all(Array.from({ length: users }, (_, index) => visitors.logIn(`${variant.name}-${index}`)));
      const warmUp = { perSecond: undefined, seconds: options.warmUpSeconds, inFlightMax: WARM_UP_VISITORS };
      await runArrivals(visitors.openPage, warmUp);
    }
    for (const count of options.visitorCounts) {
      const results = await measure(scene, contenders, count, options);
      for (const { workload, operationsPerSecond, p50Ms, serverCpuUs, firstError } of results) {
        if (firstError !== undefined) throw new Error(`${workload}: ${firstError}`);
        const ratio = operationsPerSecond / (results[0]?.operationsPerSecond ?? Number.NaN);
        lines.push([`${count}`, workload, ...[operationsPerSecond, ratio, p50Ms, serverCpuUs].map(rounded)]);
      }
    }
    return lines;
  } finally {
    for (const { visitors } of contenders) visitors[Symbol.dispose]();
  }
}

async function main(): Promise<number> {
  const options = parseOptions();
  if (options.help) {
    process.stdout.write(usage);
    return 0;
  }
  console.error(machineLine());
  await using scene = await Scene.create('express', options.directory);
  const words = [applicationFile, await startServers(scene, options), ...options.userOptions];
  await using application = new Program([process.execPath, ...process.execArgv, ...words]);
  const [, port] = await application.printed(/^port (\d+)$/m, READY_TIMEOUT_MS);
  const lines = await application.whileRunning(compare(scene, `http://127.0.0.1:${port}`, options));
  const head = ['visitors', 'variant', 'pages a second', 'ratio', 'median, ms', 'CPU of the servers, µs'];
  console.log(markdownTable([head, ...lines], 2));
  return 0;
}

await runBenchmark(main, usage);
