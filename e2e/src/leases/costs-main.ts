/** Measures what `--lease-reads` costs writes. Two clusters take turns, so that a drift of the machine's speed affects both. */
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { quantile, timed } from '../costs/timing.ts';
import { markdownTable } from '../markdown-table.ts';
import { isolated } from '../networks/isolation.ts';
import { from, Site, type SiteHost } from '../networks/site.ts';
import { hasCompiler, preloadedDisks, type SlowDisks } from '../slow-nodes/faults.ts';
import { assertSpeed, isSmoke, requires } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { ReadCluster, type Roles, repeating } from './read-cluster.ts';
import { type ReadCounts, readsBetween } from './read-counts.ts';

const TURN_MS = 250;
const IN_FLIGHT = 64;
const WARM_UP_SECONDS = isSmoke ? 1 : 10;
const REACTION_MS = 10_000;
/** A fault lasts this long, and then until a write is acknowledged. */
const FAULT_MS = 1_500;
const WRITE_PAUSE_MS = 5;
const RATIO_MAX = 1.2;
const ADDED_PAUSE_MS_MAX = 350;

interface Pair {
  readonly site: Site;
  readonly disks: SlowDisks;
  /** Without leases, and with them. */
  readonly clusters: readonly [ReadCluster, ReadCluster];
}

type Fault = (scene: Pair & Roles & { readonly cluster: ReadCluster }) => Promise<AsyncDisposable>;

const faults: Record<string, Fault> = {};
for (const role of ['follower', 'leader'] as const) {
  faults[`${role}-killed`] = async ({ cluster, [role]: host }) => {
    await host.node.kill();
    return { [Symbol.asyncDispose]: () => cluster.start([host]) };
  };
  faults[`${role}-frozen`] = async ({ [role]: { node } }) => {
    node.freeze();
    return { [Symbol.asyncDispose]: async () => node.thaw() };
  };
  faults[`${role}-cut-off`] = ({ site, cluster, [role]: host }) => {
    const others = cluster.hosts.filter((other) => other !== host);
    return drop(site, [[host], others], [others, [host]]);
  };
}
faults['follower-disk-hangs'] = ({ disks, follower }) => disks.slow(follower.node.pid ?? 0, FAULT_MS);
faults['follower-hears-no-leader'] = ({ site, leader, follower }) => drop(site, [[leader], [follower]]);
faults['leader-hears-one-follower'] = ({ site, leader, follower }) => drop(site, [[follower], [leader]]);
faults['leader-hears-nobody'] = ({ site, leader, follower, bystander }) =>
  drop(site, [[follower, bystander], [leader]]);

const cases: Record<string, (pair: Pair, name: string) => Promise<void>> = { speed: compareSpeed };
for (const [name, fault] of Object.entries(faults)) cases[name] = (pair) => comparePauses(pair, name, fault);
for (const fsyncMs of [10, 50])
  cases[`follower-fsync-${fsyncMs}`] = (pair, name) => compareBesideSlowDisk(pair, name, fsyncMs);

const options = integerOptions({ seconds: 8, rounds: 3 }, ['only']);
const selected = chosen('only', options.only, cases);
const rows = [['case', 'figure', 'without', 'with leases', 'cost', 'reads by lease']];
const misses: string[] = [];

async function drop(
  site: Site,
  ...ways: (readonly [senders: SiteHost[], receivers: SiteHost[]])[]
): Promise<AsyncDisposable> {
  await Promise.all(ways.map(([senders, receivers]) => site.filter(receivers, `${from(senders)} drop`)));
  return { [Symbol.asyncDispose]: () => site.filter(ways.flatMap(([, receivers]) => receivers)) };
}

function record(cells: readonly string[], reads: readonly ReadCounts[], isMet: boolean): void {
  const row = [...cells, reads.map(({ lease, all }) => `${((100 * lease) / all).toFixed(0)}%`).join(', ')];
  rows.push(row);
  print(row.join(' | '));
  if (!isMet) misses.push(row.join(' | '));
}

/** Closed loops of writes, in the order A B B A. @returns each cluster's latencies and rate, and the reads with leases */
async function writeInTurns({ clusters }: Pair, inFlight: number, seconds: number) {
  const sideOf = (cluster: ReadCluster) => ({ cluster, writesMs: [] as number[], turnsMs: 0 });
  const [plain, leased] = [sideOf(clusters[0]), sideOf(clusters[1])];
  const before = await leased.cluster.readCounts();
  for (const endMs = performance.now() + 1_000 * seconds; performance.now() < endMs;) {
    for (const side of [plain, leased, leased, plain]) {
      const writes = Array.from({ length: inFlight }, () => () => timed(side.writesMs, () => side.cluster.write()));
      await side.cluster.reading(async () => {
        const startMs = performance.now();
        await repeating(writes, () => sleep(TURN_MS));
        side.turnsMs += performance.now() - startMs;
      });
    }
  }
  return { plain, leased, reads: readsBetween(before, await leased.cluster.readCounts()) };
}

async function compareLoneWrites(pair: Pair, name: string): Promise<void> {
  const { plain, leased, reads } = await writeInTurns(pair, 1, options.seconds);
  const [plainMs, leasedMs] = [quantile(plain.writesMs, 0.5), quantile(leased.writesMs, 0.5)];
  const figures = [plainMs.toFixed(2), leasedMs.toFixed(2), `×${(leasedMs / plainMs).toFixed(2)}`];
  record([name, 'median of a lone write, ms', ...figures], reads, leasedMs <= RATIO_MAX * plainMs);
}

async function compareSpeed(pair: Pair, name: string): Promise<void> {
  await compareLoneWrites(pair, name);
  const { plain, leased, reads } = await writeInTurns(pair, IN_FLIGHT, options.seconds);
  const rateOf = ({ writesMs, turnsMs }: typeof plain): number => (1_000 * writesMs.length) / turnsMs;
  const ratio = rateOf(plain) / rateOf(leased);
  const figures = [rateOf(plain).toFixed(0), rateOf(leased).toFixed(0), `×${ratio.toFixed(2)}`];
  record([name, `writes a second, ${IN_FLIGHT} in flight`, ...figures], reads, ratio <= RATIO_MAX);
}

async function compareBesideSlowDisk(pair: Pair, name: string, fsyncMs: number): Promise<void> {
  const slow = async (cluster: ReadCluster) => pair.disks.slow((await cluster.roles()).follower.node.pid ?? 0, fsyncMs);
  // After an earlier fault, a follower gets a lease again only once it has kept up with writes.
  const [, leased] = pair.clusters;
  await leased.reading(() => repeating([() => leased.write()], () => leased.settle()));
  await using _plain = await slow(pair.clusters[0]);
  await using _leased = await slow(pair.clusters[1]);
  await writeInTurns(pair, 1, REACTION_MS / 1_000);
  await compareLoneWrites(pair, name);
}

/** @returns the longest time without an acknowledged write during the fault, and the reads just before it */
async function measurePause(pair: Pair, cluster: ReadCluster, fault: Fault) {
  let roles = await cluster.roles();
  let [acknowledgedAtMs, pauseMs] = [performance.now(), 0];
  const acknowledge = (): void => {
    pauseMs = Math.max(pauseMs, performance.now() - acknowledgedAtMs);
    acknowledgedAtMs = performance.now();
  };
  // A write that fails lengthens the pause.
  const write = () =>
    cluster
      .writeThrough(roles.bystander)
      .then(acknowledge, () => {})
      .then(() => sleep(WRITE_PAUSE_MS));
  return repeating([write], async () => {
    const reads = await cluster.settle();
    roles = await cluster.roles();
    pauseMs = 0;
    await using _ = await fault({ ...pair, ...roles, cluster });
    await sleep(FAULT_MS);
    const sinceMs = performance.now();
    await until('a write is acknowledged', async () => acknowledgedAtMs > sinceMs, 30_000, 10);
    return { pauseMs, reads };
  });
}

async function comparePauses(pair: Pair, name: string, fault: Fault): Promise<void> {
  const [plainMs, leasedMs]: [number[], number[]] = [[], []];
  const reads: ReadCounts[] = [];
  for (let round = 0; round < options.rounds; round++) {
    for (const cluster of pair.clusters) {
      const result = await cluster.reading(() => measurePause(pair, cluster, fault));
      (cluster.hasLeases ? leasedMs : plainMs).push(result.pauseMs);
      if (cluster.hasLeases) reads.push(...result.reads);
    }
  }
  const addedMs = quantile(leasedMs, 0.5) - quantile(plainMs, 0.5);
  const listed = (pausesMs: number[]): string =>
    pausesMs
      .toSorted((a, b) => a - b)
      .map(Math.round)
      .join(', ');
  const fewest = reads.toSorted((a, b) => a.lease * b.all - b.lease * a.all).slice(0, 1);
  const figures = [listed(plainMs), listed(leasedMs), `${addedMs < 0 ? '' : '+'}${addedMs.toFixed(0)}`];
  record([name, 'longest pause of writes, ms', ...figures], fewest, addedMs <= ADDED_PAUSE_MS_MAX);
}

requires(hasCompiler(), 'a C compiler');
await isolated(undefined, async (sandbox) => {
  const disks = await preloadedDisks(sandbox.directory);
  await using site = await Site.create(sandbox, { size: 6, through: disks.through });
  await using plain = new ReadCluster(site, site.hosts.slice(0, 3), false);
  await using leased = new ReadCluster(site, site.hosts.slice(3), true);
  const pair: Pair = { site, disks, clusters: [plain, leased] };
  for (const cluster of pair.clusters) await cluster.start();
  for (const inFlight of [IN_FLIGHT, 1]) await writeInTurns(pair, inFlight, WARM_UP_SECONDS);
  for (const [name, compare] of selected) await compare(pair, name);
  print(
    'A pause is listed for each round, and its cost compares the medians. The share of reads by lease is given for',
  );
  print('each node, and for a pause it is the lowest of any node just before a fault.');
  print(markdownTable(rows, 2));
  assertSpeed(misses.length === 0, misses.join('\n'));
});
