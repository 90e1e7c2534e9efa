/** What the processes of a soak test use, over time. */
import { readdirSync, readlinkSync } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { NodeProcess } from '../cluster-process.ts';
import { memoryOf } from '../memory-of.ts';
import type { Route, Traffic } from './traffic.ts';

const SAMPLES_MAX = 360;
const SAMPLE_MS_MIN = 250;
const READ_EVERY_MS = 250;

/** By the name of a node, or `proxy`. */
type ByName = Record<string, number>;

/** Memory and descriptors are the peaks of an interval. Sizes on disk are those at its end. */
export interface Sample {
  /** The end of the interval, which begins at the previous sample. */
  readonly atMs: number;
  /** Resident memory without mapped files, as in the manual. */
  readonly memoryBytes: ByName;
  /**
   * Files in the backup directory count with their low instead. A backup opens ten of them, but so briefly that readings
   * can miss it in one period and meet it in another. A leaked one stays open, and so still counts.
   */
  readonly descriptors: ByName;
  /** The write-ahead log with its spare files. */
  readonly logBytes: ByName;
  /** The rest of the data directory. */
  readonly stateBytes: ByName;
  readonly backupBytes: number;
  /** Null without a request in the interval. */
  readonly p99Ms: Readonly<Record<Route, number | null>>;
  /** Totals so far. */
  readonly counts: Traffic['counts'];
  readonly received: Traffic['received'];
}

export interface Watched {
  readonly nodes: readonly NodeProcess[];
  readonly proxyPid: number | undefined;
  readonly backupDirectory: string;
  readonly traffic: Traffic;
}

/** Files come and go while they are counted. */
function ignoreGone(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}

/** The paths of a process's open files, and the kinds of its other descriptors. */
function descriptorsOf(pid: number): string[] {
  return readdirSync(`/proc/${pid}/fd`).flatMap((number) => {
    try {
      return readlinkSync(`/proc/${pid}/fd/${number}`);
    } catch (error) {
      return ignoreGone(error as NodeJS.ErrnoException) ?? [];
    }
  });
}

export async function bytesBelow(directory: string, except?: string): Promise<number> {
  let sum = 0;
  for (const entry of (await readdir(directory, { withFileTypes: true }).catch(ignoreGone)) ?? []) {
    if (entry.name === except) continue;
    const path = join(directory, entry.name);
    sum += entry.isDirectory() ? await bytesBelow(path) : ((await stat(path).catch(ignoreGone))?.size ?? 0);
  }
  return sum;
}

export async function takeSamples(
  { nodes, proxyPid, backupDirectory, traffic }: Watched,
  durationMs: number,
  onSample: (sample: Sample) => void,
): Promise<Sample[]> {
  const processes = [...nodes, { name: 'proxy', pid: proxyPid }];
  const count = Math.min(SAMPLES_MAX, Math.floor(durationMs / SAMPLE_MS_MIN));
  const startMs = performance.now();
  const samples: Sample[] = [];
  traffic.takeLatencies();
  for (let number = 1; number <= count; number += 1) {
    const dueMs = startMs + (number * durationMs) / count;
    const [memoryBytes, descriptors, logBytes, stateBytes]: [ByName, ByName, ByName, ByName] = [{}, {}, {}, {}];
    const backupFiles: ByName = {};
    do {
      await sleep(Math.max(0, Math.min(READ_EVERY_MS, dueMs - performance.now())));
      for (const { name, pid = 0 } of processes) {
        memoryBytes[name] = Math.max(memoryBytes[name] ?? 0, memoryOf(pid, 'RssAnon'));
        const open = descriptorsOf(pid);
        const inBackups = open.filter((path) => path.startsWith(backupDirectory)).length;
        descriptors[name] = Math.max(descriptors[name] ?? 0, open.length - inBackups);
        backupFiles[name] = Math.min(backupFiles[name] ?? inBackups, inBackups);
      }
    } while (performance.now() < dueMs);
    for (const { name } of processes) descriptors[name] = (descriptors[name] ?? 0) + (backupFiles[name] ?? 0);
    for (const { name, dataDirectory } of nodes) {
      logBytes[name] = await bytesBelow(join(dataDirectory, 'log'));
      stateBytes[name] = await bytesBelow(dataDirectory, 'log');
    }
    const backupBytes = await bytesBelow(backupDirectory);
    // After a stall of the host, this sample covers the intervals that have passed, so that later ones keep their times.
    number = Math.min(count, Math.max(number, Math.floor((count * (performance.now() - startMs)) / durationMs)));
    const latencies = traffic.takeLatencies();
    const p99Of = (route: Route): number | null =>
      latencies[route].count === 0 ? null : latencies[route].percentileUs(0.99) / 1_000;
    const sample: Sample = {
      atMs: (number * durationMs) / count,
      memoryBytes,
      descriptors,
      logBytes,
      stateBytes,
      backupBytes,
      p99Ms: { native: p99Of('native'), proxy: p99Of('proxy') },
      counts: { ...traffic.counts },
      received: { ...traffic.received },
    };
    samples.push(sample);
    onSample(sample);
  }
  return samples;
}
