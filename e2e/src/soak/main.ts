/** Watches a cluster and a proxy under steady traffic for a long time, to find whatever grows without bound. */
import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Client } from '@holdfast/client';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { succeed } from '../cluster-process.ts';
import { settled } from '../failure-detection/settled.ts';
import { markdownTable } from '../markdown-table.ts';
import { isSmoke, requires } from '../stress-tests/criteria.ts';
import { chosen, integerOptions } from '../stress-tests/options.ts';
import { mebibytes, print } from '../stress-tests/output.ts';
import { liveDiskBytesOf } from './engine-files.ts';
import { chartsOf, growthOf, periods, samplesIn } from './growth.ts';
import { installBullMq } from './job-queue.ts';
import { type Collection, type LiveMemory, liveMemoryOf } from './live-memory.ts';
import { plot } from './plot.ts';
import { chainsBelow, manual, otherTombstonesMax, tombstonesOf } from './retained.ts';
import { type Sample, takeSamples } from './samples.ts';
import { BACKUPS_KEPT, type Site, type SiteOptions, skippedWrites, withSite } from './site.ts';
import { type PlantedLeaks, problemsOf, tableOf, trendsOf } from './trends.ts';

const HOUR_MS = 3_600_000;
/**
 * Light traffic needs hours to fill a node's bounded parts, which looks like a leak. So many removals fill the event
 * history and the first map of `RecentChanges`, and grow the second to its full capacity. Their data fills the retained log.
 */
const FILLERS = 100_000;
const SMALL_HISTORY = '1M';
const UNSET = Number.MAX_SAFE_INTEGER;

const options = integerOptions(
  {
    minutes: 90,
    seconds: UNSET,
    rate: UNSET,
    sessions: UNSET,
    jobs: 5,
    churn: 1,
    'snapshot-every': UNSET,
    'election-ms': 500,
  },
  ['out', 'plant'],
);
const durationMs = 1_000 * (options.seconds === UNSET ? 60 * options.minutes : options.seconds);
const results = resolve(
  process.env.INIT_CWD ?? '.',
  options.out ?? fileURLToPath(new URL('../../../bench/results', import.meta.url)),
);
const plantable: Record<string, PlantedLeaks> = {
  heap: { n1: 'heap' },
  native: { n2: 'native memory' },
  resident: { n3: 'resident memory' },
};
const planted = options.plant === undefined ? [] : chosen('plant', options.plant, plantable);

/** A shorter run has the events of an hour closer together. Retention is never shortened. */
function scaled(inAnHourMs: number, leastMs: number): number {
  return Math.max(leastMs, Math.round(inAnHourMs * Math.min(1, durationMs / HOUR_MS)));
}

/** Each node leads, and takes a backup, in both of the periods that are compared. */
const leaderEveryMs = scaled(180_000 / options.churn, 3_000);
/**
 * The sessions' table fills and is compacted in a cycle, in which about every session is rewritten once. With 100 sessions for each
 * request per second, a cycle takes some five minutes. A much longer one would not fit into the periods that are compared.
 */
const sessions = options.sessions === UNSET ? Math.min(100_000, 100 * options.rate) : options.sessions;
const siteOptions: SiteOptions = {
  sessions,
  fillers: isSmoke ? 100 : FILLERS,
  historySize: isSmoke ? SMALL_HISTORY : '32M',
  visitTtlMs: scaled(60_000, 500),
  churn: options.churn,
  // A smoke run installs nothing.
  jobsPerSecond: isSmoke ? 0 : options.jobs,
  backupEveryMs: scaled(120_000 / options.churn, 2_000),
  cleanupIntervalMs: scaled(10_000, 500),
  electionTimeoutMs: options['election-ms'],
  leaks: Object.assign({}, ...planted.map(([, leak]) => leak)),
};

/** On a cluster of its own, because a leak could hide below the memory that full load leaves allocated. */
async function halfOfCapacity(): Promise<number> {
  const capacity = await withSite(
    { ...siteOptions, backupEveryMs: 120_000, jobsPerSecond: 0, fillers: 0, historySize: SMALL_HISTORY },
    async ({ traffic }) => {
      await traffic.saturate(scaled(10_000, 500));
      return traffic.saturate(scaled(60_000, 1_000));
    },
  );
  print(`capacity: ${Math.round(capacity)} requests per second`);
  return Math.ceil(capacity / 2);
}

/**
 * A heap snapshot stops its process for seconds and leaves it with more native memory. So a run with `--snapshot-every`
 * finds what the heap retains, but its verdict does not count.
 * @param number counts the collections of a run from 1
 */
function collect(
  { cluster, proxyPid, traffic }: Site,
  number: number,
  atMs: number,
  leader: string,
): Promise<Collection> {
  return traffic.paused(async () => {
    const memory: Record<string, LiveMemory> = {};
    for (const { name, pid = 0 } of [...cluster.nodes, { name: 'proxy', pid: proxyPid }]) {
      const isSaved = number % options['snapshot-every'] === 0;
      const snapshotPath = isSaved ? join(results, `soak-${name}-${number}.heapsnapshot`) : '';
      memory[name] = await liveMemoryOf(pid, cluster.directory, snapshotPath);
    }
    const liveDiskBytes: Record<string, number> = {};
    try {
      for (const node of cluster.nodes.filter(({ name }) => name !== leader))
        liveDiskBytes[node.name] = await liveDiskBytesOf(node);
    } catch (error) {
      traffic.fail(`a reading of the disk: ${error}`);
    }
    return { atMs, leader, deletions: traffic.counts.deletions, memory, liveDiskBytes };
  });
}

/**
 * Transfers leadership in turn. A kill would reset the memory that is being watched.
 * @returns the number of changes, and the memory at the end of each turn
 */
async function changeLeaders(site: Site): Promise<{ leaderChanges: number; collections: Collection[] }> {
  const { cluster, traffic } = site;
  const startMs = performance.now();
  const collections: Collection[] = [];
  let changes = 0;
  for (let dueMs = leaderEveryMs / 2; dueMs < durationMs; dueMs += leaderEveryMs) {
    await sleep(Math.max(0, startMs + dueMs - performance.now()));
    if (changes > 0 && performance.now() > startMs + durationMs) break;
    const { leader } = await settled(cluster);
    collections.push(await collect(site, collections.length + 1, performance.now() - startMs, leader.name));
    await using admin = new Client({ nodes: [leader.address], timeoutMs: 120_000 });
    // Node IDs count from 1.
    const to = ((cluster.nodes.indexOf(leader) + 1) % cluster.nodes.length) + 1;
    await admin.execute({ type: 'step-down', to }).catch((error) => traffic.fail(`a leadership transfer: ${error}`));
    changes += 1;
  }
  return { leaderChanges: changes, collections };
}

let reported = 0;

/** Prints twelve lines in a run. */
function reportProgress({ atMs, counts, memoryBytes }: Sample): void {
  if (atMs < ((reported + 1) * durationMs) / 12) return;
  reported += 1;
  const memory = Object.entries(memoryBytes).map(([name, sizeBytes]) => `${name} ${mebibytes(sizeBytes)}`);
  print(
    `${(atMs / 60_000).toFixed(1)} min: ${counts.requests} requests, ${counts.failures} failed; ${memory.join(', ')}`,
  );
}

/** @returns the criteria that were not met */
async function soak(site: Site, rate: number): Promise<string[]> {
  const { cluster, traffic, backupDirectory, streamedLogouts } = site;
  print(`filled and logged in after ${Math.round(process.uptime())} s`);
  // A smoke run must not overwrite the results of an hour.
  const out = isSmoke ? cluster.directory : results;
  await mkdir(out, { recursive: true });
  const [samples, { leaderChanges, collections }] = await Promise.all([
    takeSamples(site, durationMs, reportProgress),
    changeLeaders(site),
    traffic.run(rate, durationMs),
  ]);
  // Saved first, so that an hour's samples outlast a failure of the checks below.
  await writeFile(
    join(out, 'soak.json'),
    JSON.stringify({ rate, ...siteOptions, leaderChanges, samples, collections }),
  );
  await writeFile(join(out, 'soak.log'), site.logs());
  // Few requests publish a message, so the traffic of a few seconds may include none.
  if (isSmoke) {
    await until('every subscriber has received something, and a write was skipped', async () => {
      await traffic.run(rate, 200);
      return Object.values(traffic.received).every((count) => count > 0) && (await skippedWrites(cluster)) > 0;
    });
  }
  const hasStreamed = async () => streamedLogouts.every((count) => count >= traffic.counts.logouts);
  await until('the event streams have reported every logout', hasStreamed, 60_000).catch((error) =>
    traffic.fail(error),
  );
  const skipped = await skippedWrites(cluster);
  const logins = await traffic.countLogins();
  await cluster.run('check');
  await traffic[Symbol.asyncDispose]();
  await Promise.all(cluster.nodes.map((node) => node.stop()));

  const { requests, failures, logouts, records, connections, jobs, deletions } = traffic.counts;
  const deletedJobs = deletions - records - logouts;
  const tombstones = await tombstonesOf(cluster.nodes[0]?.dataDirectory ?? '');
  const tombstoneBytes = tombstones.sizeBytes / Math.max(1, deletions);
  const minutes = samples.map(({ atMs }) => atMs / 60_000);
  await writeFile(join(out, 'soak.svg'), plot(chartsOf(samples, tombstoneBytes), minutes, Object.values(periods)));
  print(
    `${requests} requests, ${skipped} skipped writes, ${logouts} logouts, ${jobs} jobs, ${connections} short-lived connections, ${leaderChanges} leader changes`,
  );
  print(`wrote soak.svg, soak.json and soak.log to ${out}\n`);

  const growth = growthOf(samples, collections, tombstoneBytes);
  const rows = growth.map(({ metric, name, middle, end }) => [
    ...[metric, name, middle.toFixed(1), end.toFixed(1)],
    `${(100 * (end / middle - 1)).toFixed(1)}%`,
  ]);
  print(`${markdownTable([['figure', 'process', 'middle', 'end', 'growth'], ...rows], 2)}\n`);

  const trends = trendsOf(samples, collections, manual.tombstoneMemoryBytes);
  print(`${markdownTable(tableOf(trends), 1)}\n`);

  const logBytes = Math.max(...samples.flatMap((sample) => Object.values(sample.logBytes)));
  const chains = await chainsBelow(backupDirectory);
  const newest = chains.at(-1) ?? assert.fail('no scheduled backup was taken');
  await succeed('backup', 'verify', newest.path);
  const othersMax = otherTombstonesMax(tombstones, siteOptions.jobsPerSecond);
  const retained = [
    ['retained', 'measured', 'the manual allows'],
    ['tombstones of logouts', `${tombstones.counts.logouts}`, `${logouts}`],
    ['tombstones of login records', `${tombstones.counts.records}`, `${records}`],
    ['tombstones of jobs', `${tombstones.counts.jobs}`, `${deletedJobs}`],
    ['other tombstones', `${tombstones.counts.others}`, `${othersMax}`],
    ['bytes of tombstones', `${tombstones.sizeBytes}`, `${tombstones.allowedBytes}`],
    ['write-ahead log, peak', mebibytes(logBytes), mebibytes(manual.logBytes)],
    ['backup chains', `${chains.length}`, `${BACKUPS_KEPT}`],
  ];
  print(`${markdownTable(retained, 1)}\n`);

  // In a run of seconds, the last period is too short for every subscriber to receive something.
  const before = isSmoke ? undefined : samplesIn(samples, periods.end)[0]?.received;
  const backupSizes = new Set(samplesIn(samples, periods.end).map(({ backupBytes }) => backupBytes));
  const criteria: [isMet: boolean, otherwise: string][] = [
    [failures === 0, `${failures} requests failed:\n  ${traffic.problems.join('\n  ')}`],
    [logins === sessions, `${logins} of ${sessions} users are logged in`],
    [skipped > 0, 'no write was skipped'],
    [
      streamedLogouts.every((count) => count === logouts),
      `the event streams reported ${streamedLogouts.join(', ')} of ${logouts} logouts`,
    ],
    [tombstones.counts.logouts === logouts, `${logouts} logouts left ${tombstones.counts.logouts} tombstones`],
    [tombstones.counts.records === records, `${records} deleted records left ${tombstones.counts.records} tombstones`],
    [tombstones.counts.jobs === deletedJobs, `${deletedJobs} deleted jobs left ${tombstones.counts.jobs} tombstones`],
    [tombstones.counts.others <= othersMax, `${tombstones.counts.others} tombstones of other keys were kept`],
    // A few tombstones do not fill their blocks.
    [tombstones.sizeBytes <= tombstones.allowedBytes || logouts < 1_000, 'tombstones are larger than the manual says'],
    [logBytes <= manual.logBytes, 'the log is larger than the manual says'],
    [backupSizes.size > 1 || isSmoke, 'no backup was taken at the end'],
    // The nodes may have stopped between a new chain and the removal of the oldest.
    [chains.length <= BACKUPS_KEPT + 1, `${chains.length} backup chains were kept`],
    ...chains.map(({ path, fullBytes, earlierIncrementalBytes }): [boolean, string] => [
      earlierIncrementalBytes < Math.max(fullBytes, manual.incrementalBytesMin),
      `${path} was continued after it had outgrown its full backup`,
    ]),
    ...(['messages', 'notifications', 'events'] as const).map((kind): [boolean, string] => [
      traffic.received[kind] > (before?.[kind] ?? 0),
      `the subscriber received no ${kind} at the end`,
    ]),
    ...growth.map(({ metric, name, middle, end, isSteady }): [boolean, string] => [
      isSteady || isSmoke,
      `${name} ${Number.isNaN(end - middle) ? 'has too few readings of' : 'grew too much in'} ${metric}`,
    ]),
    ...problemsOf(trends, siteOptions.leaks).map((problem): [boolean, string] => [isSmoke, problem]),
  ];
  return criteria.filter(([isMet]) => !isMet).map(([, otherwise]) => otherwise);
}

requires(process.platform === 'linux', "Linux's /proc");
if (siteOptions.jobsPerSecond > 0) await installBullMq();
const rate = options.rate === UNSET ? await halfOfCapacity() : options.rate;
print(`${sessions} sessions, ${rate} requests and ${siteOptions.jobsPerSecond} jobs per second`);
const unmet = await withSite(siteOptions, (site) => soak(site, rate));
print(unmet.length === 0 ? 'holds' : `DOES NOT HOLD\n${unmet.join('\n')}`);
process.exitCode = unmet.length === 0 ? 0 : 1;
