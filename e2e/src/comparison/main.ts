/** Measures the README's table: the same faults and load for Holdfast, Valkey with Sentinel, and etcd. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { inParallel, sleep } from '../../../test-kit/src/waiting.ts';
import { install, valkeyBin } from '../applications/install.ts';
import { quantile } from '../costs/timing.ts';
import { buildEtcdClient } from '../etcd/client.ts';
import { findEtcd } from '../etcd/members.ts';
import { markdownTable } from '../markdown-table.ts';
import { isolated } from '../networks/isolation.ts';
import { from, Site } from '../networks/site.ts';
import { tracedDisks } from '../slow-nodes/faults.ts';
import { type Route, ScheduledLoad } from '../slow-nodes/scheduled-load.ts';
import { requires } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { print } from '../stress-tests/output.ts';
import { measureSpeed, speedMetrics } from './speed.ts';
import { type Store, startEtcd, startHoldfast, startValkey } from './stores.ts';

const { rounds, seconds, only, stores } = integerOptions({ rounds: 5, seconds: 4 }, ['only', 'stores']);
const value = 'v'.repeat(512);
/** etcd loses a request that a follower has passed to a failed leader, so its client gives up early and sends another. */
const [QUICK_ATTEMPT_MS, PATIENT_ATTEMPT_MS] = [100, 30_000];
/** Sentinel attempts no failover for twice its `failover-timeout` after the last one began. */
const BETWEEN_FAULTS_MS = 8_000;
const FAULT_MS = 4_000;

interface Writes {
  readonly acknowledged: readonly string[];
  /** The longest time without an acknowledgement. */
  readonly pauseMs: number;
}

/** Writes new keys, one at a time and up to 100 a second, before a fault and until one succeeds after `FAULT_MS` of it. */
async function writeThrough(route: Route, inject: () => unknown): Promise<Writes> {
  const acknowledged: string[] = [];
  await route.write('first', value).catch(() => {});
  const endMs = performance.now() + BETWEEN_FAULTS_MS + FAULT_MS;
  const injected = sleep(BETWEEN_FAULTS_MS).then(inject);
  let [lastMs, pauseMs] = [performance.now(), 0];
  while (lastMs < endMs) {
    assert.ok(performance.now() < endMs + 60_000, 'the store does not recover');
    const [key, paced] = [randomUUID(), sleep(10)];
    if (await route.write(key, value).catch(() => false)) {
      acknowledged.push(key);
      pauseMs = Math.max(pauseMs, performance.now() - lastMs);
      lastMs = performance.now();
    }
    await paced;
  }
  await injected;
  return { acknowledged, pauseMs };
}

/** Cuts the leader off from its peers, but not from the client. */
async function lostWrites(store: Store, site: Site): Promise<number> {
  const acknowledged: string[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const leader = await store.leader();
    const others = site.hosts.filter((host) => host !== leader.host);
    await using route = store.connect(leader, QUICK_ATTEMPT_MS);
    const cut = () =>
      Promise.all([
        site.filter([leader.host], `${from(others)} drop`),
        site.filter(others, `${from([leader.host])} drop`),
      ]);
    acknowledged.push(...(await writeThrough(route, cut)).acknowledged);
    await site.filter(site.hosts);
  }
  await using reader = store.connect(await store.leader(), PATIENT_ATTEMPT_MS);
  let lost = 0;
  await inParallel(acknowledged.length, 16, async (index) => {
    if ((await reader.read(acknowledged[index] ?? '')) === null) lost += 1;
  });
  print(`  ${lost} of ${acknowledged.length} acknowledged writes are lost`);
  return lost;
}

async function pauseInFreezeMs(store: Store): Promise<number> {
  const pausesMs: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const leader = await store.leader();
    await using route = store.connect(leader, QUICK_ATTEMPT_MS);
    pausesMs.push((await writeThrough(route, () => process.kill(leader.pid, 'SIGSTOP'))).pauseMs);
    process.kill(leader.pid, 'SIGCONT');
  }
  print(`  pauses, ms: ${pausesMs.map(Math.round).join(' ')}`);
  return quantile(pausesMs, 0.5);
}

/** The median from 10 to 20 s after the leader's fsyncs began to take 300 ms, at 200 requests a second. */
async function slowDiskWriteMs(store: Store): Promise<number> {
  const leader = await store.leader();
  await using load = new ScheduledLoad(store.connect(leader, PATIENT_ATTEMPT_MS), 200);
  await sleep(5_000);
  const faultMs = performance.now();
  {
    await using _ = await tracedDisks.slow(leader.pid, 300);
    await sleep(20_000);
    await load.stop();
  }
  print(`  the slow leader has ${(await store.leader()).host === leader.host ? 'stayed' : 'been replaced'}`);
  print(
    `  median write without a fault: ${load.between(0, faultMs).writeMedianMs.toFixed(1)} ms; ${load.failures.length} requests failed`,
  );
  return load.between(faultMs + 10_000).writeMedianMs;
}

const faultMetrics = [
  'writes lost in all partitions',
  'median pause in a freeze, ms',
  'median write beside a slow disk, ms',
];

function printTable(metrics: readonly string[], columns: ReadonlyMap<string, readonly string[]>): void {
  const rows = metrics.map((metric, row) => [metric, ...[...columns.values()].map((column) => column[row] ?? '')]);
  if (columns.size > 0)
    print(`\n${markdownTable([[`Node.js ${process.versions.node}`, ...columns.keys()], ...rows], 1)}`);
}

const etcdProgram = findEtcd();
const parts = new Map(chosen('only', only, { speed: true, faults: true }));
const starts = chosen<(site: Site) => Promise<Store>>('stores', stores, {
  holdfast: (site) => startHoldfast(valkeyBin, site),
  valkey: (site) => startValkey(valkeyBin, site),
  etcd: (site) => startEtcd(etcdProgram ?? '', site),
});
requires(etcdProgram !== undefined, 'etcd from .ci/install-programs');
await install(['valkey', 'go']);
await buildEtcdClient();
await isolated(undefined, async (sandbox) => {
  const [speeds, faults] = [new Map<string, string[]>(), new Map<string, string[]>()];
  for (const [name, start] of starts) {
    print(name);
    await using site = await Site.create(sandbox, { size: 3 });
    await using store = await start(site);
    for (const [title, open] of parts.has('speed') ? Object.entries(store.speedClients(await store.leader())) : []) {
      await using client = await open();
      const metrics = await measureSpeed(client, seconds);
      print(`  ${title}: ${metrics.join(' ')}`);
      speeds.set(title, metrics);
    }
    if (!parts.has('faults')) continue;
    const metrics = [await lostWrites(store, site), await pauseInFreezeMs(store), await slowDiskWriteMs(store)];
    faults.set(
      name,
      metrics.map((metric) => metric.toFixed(0)),
    );
  }
  printTable(speedMetrics, speeds);
  printTable(faultMetrics, faults);
  if (faults.has('holdfast')) assert.equal(faults.get('holdfast')?.[0], '0', 'Holdfast has lost writes');
  assert.notEqual(faults.get('valkey')?.[0], '0', 'the test did not notice that Valkey loses writes');
});
