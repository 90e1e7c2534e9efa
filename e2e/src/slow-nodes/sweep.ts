/** Varies each fault from mild to nearly fatal, because requests are most at risk between "slow" and "failed". */
import assert from 'node:assert/strict';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { markdownTable } from '../markdown-table.ts';
import type { Isolated } from '../networks/isolation.ts';
import { Site } from '../networks/site.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';
import { type SlowDisks, startBehindRelays, starve } from './faults.ts';
import { addressOf, nativeRoute, overviewOf, proxyRoute, redisRoute } from './holdfast-site.ts';
import { ScheduledLoad } from './scheduled-load.ts';

type Fault = { stoppedMs: number; periodMs: number } | { fsyncMs: number } | { roundTripMs: number };
type Point = Fault & { readonly role: 'leader' | 'follower' };

interface Result {
  readonly longestMs: number;
  readonly failures: readonly string[];
}

interface SweepOptions {
  readonly points: readonly [string, Point][];
  readonly seconds: number;
  readonly rounds: number;
  /** Another built clone. */
  readonly beside: string | undefined;
}

const faults: Readonly<Record<string, Fault>> = {
  'stop-50-of-100': { stoppedMs: 50, periodMs: 100 },
  'stop-97-of-100': { stoppedMs: 97, periodMs: 100 },
  'stop-280-of-300': { stoppedMs: 280, periodMs: 300 },
  'stop-480-of-500': { stoppedMs: 480, periodMs: 500 },
  'stop-970-of-1000': { stoppedMs: 970, periodMs: 1_000 },
  'fsync-20': { fsyncMs: 20 },
  'fsync-1000': { fsyncMs: 1_000 },
  'fsync-3000': { fsyncMs: 3_000 },
  'rtt-50': { roundTripMs: 50 },
  'rtt-700': { roundTripMs: 700 },
  'rtt-1000': { roundTripMs: 1_000 },
};

export const sweepPoints: Record<string, Point> = {};
for (const role of ['leader', 'follower'] as const) {
  for (const [name, fault] of Object.entries(faults)) sweepPoints[`${role}-${name}`] = { ...fault, role };
}

const WARM_UP_MS = 2_000;
/** Through the proxy, and as many through the native client. */
const PER_SECOND = 100;
/** To each healthy node. */
const DIRECT_PER_SECOND = 10;

async function measure(sandbox: Isolated, disks: SlowDisks, point: Point, seconds: number) {
  await using site = await Site.create(sandbox, { size: 3, through: disks.through });
  const victim = site.host('n1');
  using relays = 'roundTripMs' in point ? await startBehindRelays(sandbox.clone, site.hosts, victim, 0) : undefined;
  if (relays === undefined) await site.start();
  const leader = point.role === 'leader' ? 'n1' : 'n2';
  await until(`${leader} leads`, async () => {
    if ((await overviewOf(site)).leader === leader) return true;
    return (await site.holdfast('step-down', '--to', leader, '--node', addressOf(victim))).code === 0;
  });
  const created = await site.holdfast('token', 'create', 'web', '--role', 'app', '--node', addressOf(victim));
  const token = created.stdout.trim();
  const address = relays?.address ?? addressOf(victim);
  const directLoad = async (name: string) =>
    new ScheduledLoad(await redisRoute(name, site.host(name).ip[4], 6379, token), DIRECT_PER_SECOND);
  await using native = new ScheduledLoad(await nativeRoute(sandbox.clone, address, token), PER_SECOND);
  await using proxied = new ScheduledLoad(await proxyRoute(sandbox.clone, address, token), PER_SECOND);
  await using second = await directLoad('n2');
  await using third = await directLoad('n3');
  await sleep(WARM_UP_MS);
  assertSpeed((await overviewOf(site)).leader === leader, 'the leader changed before the fault');

  const faultAtMs = performance.now();
  const pid = victim.node.pid ?? assert.fail();
  await using _cpu = 'stoppedMs' in point ? starve(pid, point.stoppedMs, point.periodMs) : undefined;
  await using _disk = 'fsyncMs' in point ? await disks.slow(pid, point.fsyncMs) : undefined;
  if ('roundTripMs' in point) relays?.setRoundTrip(point.roundTripMs);
  await sleep(1_000 * seconds);
  // The fault outlasts the requests, so that its end rescues none.
  await Promise.all([proxied, native, second, third].map((load) => load.stop()));
  const resultOf = (...loads: readonly ScheduledLoad[]): Result => ({
    longestMs: Math.max(...loads.map((load) => load.between(faultAtMs).longestMs)),
    failures: loads.flatMap(({ failures }) => failures),
  });
  return { proxy: resultOf(proxied), native: resultOf(native), direct: resultOf(second, third) };
}

function cellOf({ longestMs, failures }: Result): string {
  return longestMs.toFixed(0) + (failures.length > 0 ? ` (${failures.length} failed)` : '');
}

/** Each run has a fresh cluster. */
export async function sweep(sandbox: Isolated, disks: SlowDisks, options: SweepOptions): Promise<void> {
  const { points, seconds, rounds, beside } = options;
  const routes = ['proxy', 'native', 'direct'];
  const rows = [['point', ...routes, ...(beside === undefined ? [] : routes.map((route) => `${route}, beside`))]];
  const misses: string[] = [];
  for (const [name, point] of points) {
    for (let round = 0; round < rounds; round++) {
      const own = await measure(sandbox, disks, point, seconds);
      const other =
        beside === undefined ? undefined : await measure({ ...sandbox, clone: beside }, disks, point, seconds);
      const row = [name, ...[own, other].flatMap((results) => (results ? Object.values(results).map(cellOf) : []))];
      rows.push(row);
      print(row.join(' | '));
      const isDirectWorse = other !== undefined && own.direct.failures.length > other.direct.failures.length;
      for (const [route, { failures }] of Object.entries(own)) {
        if (route === 'direct' ? isDirectWorse : failures.length > 0) misses.push(`${name}, ${route}: ${failures[0]}`);
      }
    }
  }
  print('The longest request in milliseconds. Direct Redis clients use the two healthy nodes.');
  print(markdownTable(rows, 1));
  assertSpeed(misses.length === 0, misses.join('\n'));
}
