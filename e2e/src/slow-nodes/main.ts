/** Measures what one slow node costs a proxy and a native client that start on it. Each case has a fresh cluster. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import type { SlowCause } from '../../../packages/protocol/src/index.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { startEtcd } from '../comparison/stores.ts';
import { buildEtcdClient } from '../etcd/client.ts';
import { findEtcd } from '../etcd/members.ts';
import { markdownTable } from '../markdown-table.ts';
import { type Isolated, isolated } from '../networks/isolation.ts';
import { Site, type SiteHost } from '../networks/site.ts';
import { assertSpeed, isSmoke, requires } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { hasCompiler, losePackets, preloadedDisks, type SlowDisks, starve, tracedDisks } from './faults.ts';
import { addressOf, leaderOf, nativeRoute, overviewOf, proxyRoute } from './holdfast-site.ts';
import { type Latencies, ScheduledLoad } from './scheduled-load.ts';
import { sweep, sweepPoints } from './sweep.ts';

interface Victim {
  readonly site: Site;
  readonly host: SiteHost;
  readonly pid: number;
  readonly disks: SlowDisks;
}

interface Fault {
  readonly cause: SlowCause;
  readonly inject: (victim: Victim) => Promise<AsyncDisposable>;
}

interface Case extends Fault {
  readonly role: 'leader' | 'follower';
  readonly voters?: number;
  readonly hasLease?: true;
}

interface Result {
  readonly route: string;
  /** Before the fault or after it, whichever is faster, because the nodes are still compiling at first. */
  readonly healthy: Latencies;
  readonly after: Latencies;
  /** From the start of the fault. */
  readonly longestMs: number;
  readonly failures: readonly string[];
}

const faults = {
  'fsync-50': { cause: 'disk', inject: ({ disks, pid }) => disks.slow(pid, 50) },
  'fsync-300': { cause: 'disk', inject: ({ disks, pid }) => disks.slow(pid, 300) },
  cpu: { cause: 'cpu', inject: async ({ pid }) => starve(pid) },
  loss: { cause: 'network', inject: ({ site, host }) => losePackets(site, host, 10) },
} satisfies Record<string, Fault>;
const cases: Record<string, Case> = {};
for (const role of ['leader', 'follower'] as const) {
  for (const [name, fault] of Object.entries(faults)) cases[`${role}-${name}`] = { ...fault, role };
}
cases['five-voters'] = { ...faults['fsync-300'], role: 'leader', voters: 5 };
cases['lease-reads'] = { ...faults.cpu, role: 'leader', hasLease: true };

/** For each of the two routes. */
const PER_SECOND = isSmoke ? 20 : 100;
const [WARM_UP_MS, BASELINE_MS, REACTION_MS] = isSmoke ? [0, 500, 0] : [8_000, 3_000, 10_000];

const options = integerOptions({ seconds: 10, rounds: 1 }, ['only', 'beside', 'sweep']);
const points = chosen('sweep', options.sweep === 'all' ? undefined : options.sweep, sweepPoints);
const beside = options.beside && resolve(process.env.INIT_CWD ?? '.', options.beside);
const selected = chosen('only', options.only, cases);
const rows = [['case', 'system', 'route', 'no fault', 'median', 'p99', 'longest', 'failed']];
const misses: string[] = [];

function faster(a: Latencies, b: Latencies): Latencies {
  return a.writeMedianMs <= b.writeMedianMs ? a : b;
}

/** @param whileSlow runs after the measurement, with the fault and the load still on */
async function measure(
  loads: readonly ScheduledLoad[],
  inject: () => Promise<AsyncDisposable>,
  whileSlow?: () => Promise<void>,
): Promise<Result[]> {
  await sleep(WARM_UP_MS + BASELINE_MS);
  const faultAtMs = performance.now();
  const endMs = faultAtMs + REACTION_MS + 1_000 * options.seconds;
  {
    await using _ = await inject();
    await sleep(endMs - performance.now());
    await whileSlow?.();
  }
  const repairedAtMs = performance.now();
  await sleep(BASELINE_MS);
  await Promise.all(loads.map((load) => load.stop()));
  return loads.map((load) => ({
    route: load.route.name,
    healthy: faster(load.between(faultAtMs - BASELINE_MS, faultAtMs), load.between(repairedAtMs)),
    after: load.between(faultAtMs + REACTION_MS, endMs),
    longestMs: load.between(faultAtMs).longestMs,
    failures: load.failures,
  }));
}

async function assertReported(site: Site, host: SiteHost, cause: SlowCause): Promise<void> {
  await until(`${host.name} is a slow follower because of its ${cause}`, async () => {
    const { nodes } = await overviewOf(site);
    return nodes.some(({ name, role, slow }) => name === host.name && role === 'follower' && slow === cause);
  });
  const finding = new RegExp(`${host.name} is much slower than its peers because of its ${cause}`, 'i');
  for (const command of ['status', 'doctor']) {
    const { stdout, stderr } = await site.holdfast(
      command,
      '--node',
      site.hosts.map(addressOf).join(),
      '--timeout',
      '30s',
    );
    assert.match((stdout + stderr).replaceAll(/\s+/g, ' '), finding);
  }
  const headers = { authorization: `Bearer ${site.token}` };
  const metrics = await (await fetch(`http://${host.ip[4]}:8400/metrics`, { headers })).text();
  assert.ok(metrics.includes(`holdfast_node_slow{cause="${cause}"} 1`));
}

async function measureHoldfast(sandbox: Isolated, disks: SlowDisks, given: Case, isOwn: boolean): Promise<Result[]> {
  const through = [...disks.through, 'env', `HOLDFAST_LEASE_READS=${given.hasLease === true}`];
  await using site = await Site.create(sandbox, { size: given.voters ?? 3, through });
  await site.start();
  const leader = await leaderOf(site);
  const host = site.hosts.find((other) => (other === leader) === (given.role === 'leader')) ?? assert.fail();
  const created = await site.holdfast('token', 'create', 'web', '--role', 'app', '--node', addressOf(leader));
  const token = created.stdout.trim();
  await using proxied = new ScheduledLoad(await proxyRoute(sandbox.clone, addressOf(host), token), PER_SECOND);
  await using native = new ScheduledLoad(await nativeRoute(sandbox.clone, addressOf(host), token), PER_SECOND);
  const inject = async (): Promise<AsyncDisposable> => {
    const { nodes, leader: leaderName } = await overviewOf(site);
    const readsPerSecond = nodes.find(({ name }) => name === host.name)?.readsPerSecond ?? 0;
    assertSpeed(leaderName === leader.name, 'the leader changed before the fault');
    assertSpeed(readsPerSecond > 0.75 * PER_SECOND, `the victim serves only ${readsPerSecond} reads a second`);
    return given.inject({ site, host, disks, pid: host.node.pid ?? assert.fail() });
  };
  return await measure([proxied, native], inject, isOwn ? () => assertReported(site, host, given.cause) : undefined);
}

async function measureEtcd(sandbox: Isolated, program: string, { inject }: Fault): Promise<Result[]> {
  await using site = await Site.create(sandbox, { size: 3 });
  await using etcd = await startEtcd(program, site);
  const leader = await etcd.leader();
  await using load = new ScheduledLoad(etcd.connect(leader, 5_000), 2 * PER_SECOND);
  return await measure([load], () => inject({ site, ...leader, disks: tracedDisks }));
}

function record(name: string, system: string, results: readonly Result[]): void {
  const medians = ({ writeMedianMs, readMedianMs }: Latencies) =>
    `${writeMedianMs.toFixed(1)}, ${readMedianMs.toFixed(1)}`;
  for (const { route, healthy, after, longestMs, failures } of results) {
    const metrics = [after.p99Ms, longestMs, failures.length].map((metric) => metric.toFixed(0));
    const row = [name, system, route, medians(healthy), medians(after), ...metrics];
    rows.push(row);
    print(row.join(' | '));
  }
}

function missesOf({ cause }: Case, { healthy, after, longestMs, failures }: Result): string[] {
  const criteria = {
    'the median write': after.writeMedianMs <= 2 * healthy.writeMedianMs + 2,
    'the median read': after.readMedianMs <= 2 * healthy.readMedianMs + 2,
    'the p99': after.p99Ms < 100,
    'the longest request': cause === 'network' || longestMs <= 1_500,
  };
  const missed = Object.entries(criteria).flatMap(([what, isMet]) => (isMet ? [] : `${what} is too long`));
  return [...missed, ...failures.slice(0, 1)];
}

requires(hasCompiler(), 'a C compiler');
const etcd = findEtcd();
// The namespaces have no network from which to fetch its modules.
if (etcd !== undefined && beside !== undefined && options.sweep === undefined) await buildEtcdClient();
await isolated(undefined, async (sandbox) => {
  const disks = await preloadedDisks(sandbox.directory);
  if (options.sweep !== undefined) return sweep(sandbox, disks, { ...options, points, beside });
  for (const [name, given] of selected) {
    const results = await measureHoldfast(sandbox, disks, given, true);
    record(name, 'this build', results);
    for (const result of results)
      misses.push(...missesOf(given, result).map((miss) => `${name}, ${result.route}: ${miss}`));
    if (beside === undefined || !name.startsWith('leader-')) continue;
    record(name, beside, await measureHoldfast({ ...sandbox, clone: beside }, disks, given, false));
    if (etcd === undefined) print('etcd is not installed, so its row is missing: run .ci/install-programs');
    else record(name, 'etcd', await measureEtcd(sandbox, etcd, given));
  }
  print(
    'Milliseconds. Medians are of writes, then reads; the median and the p99 count from 10 s after the fault began.',
  );
  print(markdownTable(rows, 3));
  assertSpeed(misses.length === 0, misses.join('\n'));
});
