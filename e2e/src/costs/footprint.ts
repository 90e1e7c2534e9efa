/** What nodes take for sessions, and how long a list takes while the engine has none of them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { memoryOf } from '../memory-of.ts';
import { assertSpeed } from '../stress-tests/criteria.ts';
import { print } from '../stress-tests/output.ts';
import { userOf } from '../workload.ts';
import { LoadedCluster, type LoadKind } from './loaded-cluster.ts';
import { quantile } from './timing.ts';

const SESSIONS_OF_USER = 4;

export async function proveFootprint(sessions: number): Promise<void> {
  await using nodes = await LoadedCluster.start(sessions);
  await load(nodes, 'fill', sessions);
  const listMs = await listByUser(nodes, sessions);
  await load(nodes, 'store', 5 * sessions);
  await load(nodes, 'get', 5 * sessions);
  assertSpeed(quantile(listMs, 0.5) <= 20, 'a list by user is too slow');
}

export function printMemory(nodes: LoadedCluster): void {
  const megabytes = (sizeBytes: number) => `${Math.round(sizeBytes / 1e6)} MB`;
  for (const { pid = 0 } of nodes.cluster.nodes) {
    const [nowBytes, fileBytes, peakBytes] = [memoryOf(pid), memoryOf(pid, 'RssFile'), memoryOf(pid, 'VmHWM')];
    print(`  ${megabytes(nowBytes)} in memory, ${megabytes(fileBytes)} of them files; at most ${megabytes(peakBytes)}`);
  }
}

async function load(nodes: LoadedCluster, kind: LoadKind, count: number): Promise<void> {
  const beforeUs = nodes.cpuUs();
  const longestMs = await nodes.load(kind, count);
  const cpuUs = (nodes.cpuUs() - beforeUs) / count;
  print(`${kind} ${count}: ${cpuUs.toFixed(1)} µs of processor time each; the longest took ${longestMs.toFixed(0)} ms`);
  printMemory(nodes);
}

/** Ten lists one after the other, with gets beside them. */
async function listByUser(nodes: LoadedCluster, sessions: number): Promise<number[]> {
  let isListing = true;
  let longestGetMs = 0;
  const getting = (async () => {
    while (isListing) {
      longestGetMs = Math.max(longestGetMs, await nodes.load('get', 1));
      await sleep(1);
    }
  })();
  const listMs: number[] = [];
  for (let i = 0; i < 10; i += 1) {
    const beganMs = performance.now();
    const { items } = await nodes.client.list({ user: userOf((i * sessions) / 10) });
    if (items.length !== SESSIONS_OF_USER)
      throw new Error(`${items.length} sessions of a user who has ${SESSIONS_OF_USER}`);
    listMs.push(performance.now() - beganMs);
  }
  isListing = false;
  await getting;
  const told = listMs.map((ms) => ms.toFixed(1)).join(' ');
  print(`list by user: ${told} ms; longest get meanwhile ${longestGetMs.toFixed(1)} ms`);
  return listMs;
}
