/** `npm run bench:page`: what a logged-in page costs across three zones, beside Valkey and etcd. */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { builtRelease } from '../../../e2e/src/built-release.ts';
import { command, commandIn } from '../../../e2e/src/cluster-process.ts';
import { findEtcd } from '../../../e2e/src/etcd/members.ts';
import { markdownTable } from '../../../e2e/src/markdown-table.ts';
import { names, number, UsageError } from '../arguments.ts';
import { findProgram, Scene } from '../processes.ts';
import { machineLine } from '../report.ts';
import { runBenchmark } from '../run-benchmark.ts';
import { djangoSite, expressSite } from './applications.ts';
import { commandSite, hashSite } from './commands.ts';
import { measure, measureIdle, type Result, warmUp } from './rounds.ts';
import type { Site } from './site.ts';
import { type Store, startEtcd, startHoldfast, startValkey } from './stores.ts';
import { ZoneNetwork, zones } from './zones.ts';

const usage = `usage: npm run bench:page -- [options]

  --pages LIST        commands, hash, express, django (default: all)
  --systems LIST      leases (this clone with --lease-reads), holdfast, other, valkey, etcd (default: all)
  --beside DIR        the built clone that is the system "other" (default: the previous release, which is built if necessary)
  --round-trips LIST  milliseconds between zones; each is measured (default: 1,2)
  --seconds N         for each page and round trip, shared by the systems (default: 28)
  --pause N           milliseconds between pages; 16 gives about 50 pages a second (default: 4)
  --idle N            finally, measure the CPU time of the idle servers for N seconds (default: 0)
  --warm-up N         unmeasured seconds of commands on each Holdfast; all else gets a quarter (default: 10)
  --directory DIR     where the servers keep their data

It needs Linux and a C compiler; etcd and Go for etcd; and micromamba, which installs Valkey and Django.
`;

const pages = {
  commands: { title: 'two reads', siteOn: commandSite },
  hash: { title: 'two reads, hash', siteOn: hashSite },
  express: { title: 'Express', siteOn: expressSite },
  django: { title: 'Django', siteOn: djangoSite },
} as const;
const systems = ['leases', 'holdfast', 'other', 'valkey', 'etcd'] as const;
/** Within this time of its first command, a proxy has measured the nodes and chosen one. */
const NODE_CHOICE_MS = 4_000;

function parse() {
  const text = { type: 'string' } as const;
  const lists = { pages: text, systems: text, 'round-trips': text };
  const options = { ...lists, beside: text, seconds: text, pause: text, idle: text, 'warm-up': text, directory: text };
  try {
    return parseArgs({ options: { ...options, help: { type: 'boolean', short: 'h' } } }).values;
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

function parseOptions() {
  const values = parse();
  const known = Object.keys(pages) as (keyof typeof pages)[];
  if (values.beside !== undefined && !existsSync(commandIn(values.beside)))
    throw new UsageError(`"${values.beside}" is not a clone of Holdfast`);
  return {
    ...values,
    pages: names('--pages', values.pages ?? known.join(), known),
    systems: names('--systems', values.systems ?? systems.join(), systems),
    roundTripsMs: (values['round-trips'] ?? '1,2').split(',').map((each) => number('--round-trips', each, 0, 50)),
    // A session of the applications expires after `ttlsMs.due`, and must outlast the measurement.
    seconds: number('--seconds', values.seconds ?? '28', 0, 80),
    pauseMs: number('--pause', values.pause ?? '4', 0, 100),
    idleSeconds: number('--idle', values.idle ?? '0', 0, 600),
    warmUpSeconds: number('--warm-up', values['warm-up'] ?? '10', 0, 80),
  };
}

type Options = ReturnType<typeof parseOptions>;

async function startStore(name: (typeof systems)[number], network: ZoneNetwork, options: Options): Promise<Store> {
  const scene = await Scene.create(`page-${name}`, options.directory);
  scene.relayTo = network.remote;
  if (name === 'holdfast' || name === 'leases') return startHoldfast(scene, network, command, name === 'leases');
  if (name === 'other') return startHoldfast(scene, network, commandIn(options.beside ?? (await builtRelease())));
  return name === 'valkey' ? startValkey(scene, network) : startEtcd(scene, findEtcd() ?? 'etcd');
}

function percentileOf(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? Number.NaN;
}

function cellOf(result: Result | undefined): string {
  if (result === undefined) return '';
  const { latenciesMs, cpuMs } = result;
  const figures = [percentileOf(latenciesMs, 0.5), percentileOf(latenciesMs, 0.99), cpuMs / latenciesMs.length];
  return figures.map((ms) => ms.toFixed(1)).join('/');
}

function printDetails({ site, isDue, latenciesMs, cpuMs }: Result): void {
  const inZones = zones.map((zone) => latenciesMs.filter((_, page) => page % zones.length === zone));
  const medians = inZones.map((own) => percentileOf(own, 0.5).toFixed(2)).join(', ');
  const counts = `${latenciesMs.length} pages, ${(cpuMs / latenciesMs.length).toFixed(2)} ms of CPU each`;
  console.error(`  ${site.store.title}${isDue ? ', due' : ''}: ${counts}, medians by zone ${medians} ms`);
}

/** @returns the lines of the table */
async function comparePage(page: keyof typeof pages, stores: readonly Store[], network: ZoneNetwork, options: Options) {
  const { title, siteOn } = pages[page];
  const sites: Site[] = [];
  const lines: string[][] = [];
  try {
    // etcd has no hashes, and the frameworks have no session store for it.
    for (const store of stores) if (page === 'commands' || store.kind !== 'etcd') sites.push(await siteOn(store));
    if (sites.length === 0) return lines;
    for (const site of sites) {
      const isLong = site.store.kind === 'holdfast' && page === options.pages[0];
      await warmUp(site, options.warmUpSeconds / (isLong ? 1 : 4));
      if (isLong) await sleep(Math.max(0, NODE_CHOICE_MS - 1_000 * options.warmUpSeconds));
    }
    for (const roundTripMs of options.roundTripsMs) {
      await network.setRoundTrip(roundTripMs);
      const { withinMs, betweenMs } = await network.measure();
      console.error(
        `${title}: a round trip takes ${betweenMs.toFixed(2)} ms between zones, and ${withinMs.toFixed(2)} ms within one`,
      );
      const results = await measure(sites, options.seconds, options.pauseMs);
      results.forEach(printDetails);
      for (const isDue of [false, true]) {
        const own = stores.map((store) => results.find((each) => each.site.store === store && each.isDue === isDue));
        lines.push([isDue ? `${title}, due` : title, `${roundTripMs}`, ...own.map(cellOf)]);
      }
    }
    return lines;
  } finally {
    await Promise.all(sites.map((site) => site[Symbol.asyncDispose]()));
  }
}

async function main(): Promise<number> {
  const options = parseOptions();
  if (options.help) {
    process.stdout.write(usage);
    return 0;
  }
  if (findProgram('cc') === undefined)
    throw new UsageError('the relay between the zones needs a C compiler: install cc');
  if (options.systems.includes('etcd') && findEtcd() === undefined)
    throw new UsageError('etcd is not installed: run .ci/install-programs, or omit it from --systems');
  console.error(machineLine());
  try {
    const network = await ZoneNetwork.start(await Scene.create('page-network', options.directory));
    await network.setRoundTrip(options.roundTripsMs[0] ?? 0);
    const stores: Store[] = [];
    for (const name of options.systems) stores.push(await startStore(name, network, options));
    const lines = [['page', 'zones, ms', ...stores.map(({ title }) => title)]];
    for (const page of options.pages) lines.push(...(await comparePage(page, stores, network, options)));
    console.log(
      `Each cell has the median, the p99 and the CPU time of the servers, in ms.\n\n${markdownTable(lines, 1)}`,
    );
    if (options.idleSeconds > 0) {
      const cpuMs = await measureIdle(stores, options.idleSeconds);
      const rows = stores.map(({ title }, at) => [title, cpuMs[at]?.toFixed(1) ?? '']);
      console.log(`\n${markdownTable([['idle servers', 'CPU time, ms a second'], ...rows], 1)}`);
    }
    return 0;
  } finally {
    for (const scene of [...Scene.open].reverse()) await scene[Symbol.asyncDispose]();
  }
}

await runBenchmark(main, usage);
