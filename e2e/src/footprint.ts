import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@holdfast/client';
import { cpuUsOf } from '../../bench/src/cpu.ts';
import { Choice, idsOf, sampleValue, userOf } from '../../bench/src/workload.ts';
import { ClusterProcess } from './cluster-process.ts';

const IN_FLIGHT = 256;
const SESSIONS_OF_USER = 4;

/** Resident memory of a node. */
interface Memory {
  readonly nowBytes: number;
  /** Of that, pages of files: the program, and tables of the engine. The system takes them back when it needs them. */
  readonly fileBytes: number;
  readonly peakBytes: number;
}

/** What the nodes take after a load, and took for it. */
interface LoadCost {
  readonly what: string;
  readonly memory: readonly Memory[];
  /** Processor time of all nodes for one operation. */
  readonly cpuUs: number;
  readonly longestMs: number;
}

/** `list` by user right after the last store, one after the other, and the longest get meanwhile. */
interface Lists {
  readonly listMs: readonly number[];
  readonly longestGetMs: number;
}

/** Fills three nodes, stores `stores` more over all sessions, reads some, and looks what the nodes take. */
export async function footprint(
  sessions: number,
  stores: number,
  gets: number,
): Promise<Lists & { readonly loads: readonly LoadCost[] }> {
  const ids = idsOf(sessions);
  await using cluster = await ClusterProcess.start(3);
  await using client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
  const pids = cluster.nodes.map(({ pid }) => pid ?? 0);
  const [data, choice] = [sampleValue(0), new Choice(1)];
  const store = (i: number) => client.store(ids[i] ?? '', data, { ttlMs: 86_400_000, user: userOf(i) });
  const get = () => client.getRaw(ids[choice.index(sessions)] ?? '');
  const filled = await load(`${sessions} sessions stored`, pids, sessions, store);
  const lists = await listByUser(client, get);
  const stored = await load(`${stores} more stores`, pids, stores, () => store(choice.index(sessions)));
  return { ...lists, loads: [filled, stored, await load(`${gets} gets`, pids, gets, get)] };
}

async function load(
  what: string,
  pids: readonly number[],
  count: number,
  ask: (i: number) => Promise<unknown>,
): Promise<LoadCost> {
  const before = cpuUsOf(pids) ?? Number.NaN;
  let done = 0;
  let longestMs = 0;
  const work = async (): Promise<void> => {
    while (done < count) {
      const beganMs = performance.now();
      await ask(done++);
      longestMs = Math.max(longestMs, performance.now() - beganMs);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, work));
  const cpuUs = ((cpuUsOf(pids) ?? Number.NaN) - before) / count;
  return { what, memory: await Promise.all(pids.map(memoryIn)), cpuUs, longestMs };
}

async function listByUser(client: Client, get: () => Promise<unknown>): Promise<Lists> {
  let isListing = true;
  let longestGetMs = 0;
  const getting = (async () => {
    while (isListing) {
      const beganMs = performance.now();
      await get();
      longestGetMs = Math.max(longestGetMs, performance.now() - beganMs);
      await sleep(1);
    }
  })();
  const listMs: number[] = [];
  for (let i = 0; i < 10; i += 1) {
    const beganMs = performance.now();
    const { items } = await client.list({ user: userOf(i * 1_000) });
    if (items.length !== SESSIONS_OF_USER)
      throw new Error(`${items.length} sessions of a user who has ${SESSIONS_OF_USER}`);
    listMs.push(performance.now() - beganMs);
  }
  isListing = false;
  await getting;
  return { listMs, longestGetMs };
}

async function memoryIn(pid: number): Promise<Memory> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  const bytesOf = (name: string) => Number(new RegExp(`${name}:\\s+(\\d+)`).exec(status)?.[1]) * 1_024;
  return { nowBytes: bytesOf('VmRSS'), fileBytes: bytesOf('RssFile'), peakBytes: bytesOf('VmHWM') };
}
