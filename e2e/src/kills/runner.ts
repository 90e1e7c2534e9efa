/** Runs any workload through any sequence of process faults, on a cluster of real nodes. */
import assert from 'node:assert/strict';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import type { ClusterProcess, NodeProcess } from '../cluster-process.ts';
import { Pace } from '../pace.ts';
import { isSmoke } from '../stress-tests/criteria.ts';

const RETRY_MS = 50;
/** Acknowledgements awaited of each worker between two steps of a fault. */
const PROGRESS = isSmoke ? 2 : 20;

/** Sends one request, and resolves with whether it was acknowledged. */
type Worker = () => Promise<boolean>;

/**
 * Prepares its workers, has `drive` repeat them during the faults, and then checks the cluster's data.
 * @returns a summary
 * @throws {AssertionError} if the data contradicts what the workers were told
 */
export type Workload = (
  cluster: ClusterProcess,
  drive: (workers: readonly Worker[]) => Promise<void>,
) => Promise<string>;

export interface Fault {
  readonly victims: 'leader' | 'all';
  begin(node: NodeProcess): Promise<void> | void;
  end(node: NodeProcess): Promise<void> | void;
}

export const faults = {
  'kill-leader': { victims: 'leader', begin: (node) => node.kill(), end: (node) => node.restart() },
  'kill-all': { victims: 'all', begin: (node) => node.kill(), end: (node) => node.restart() },
  'freeze-leader': { victims: 'leader', begin: (node) => node.freeze(), end: (node) => node.thaw() },
} as const satisfies Record<string, Fault>;

interface RunResult {
  readonly summary: string;
  /** For each fault, the longest time without an acknowledgement. */
  readonly gapsMs: readonly number[];
}

export async function runWorkload(
  cluster: ClusterProcess,
  workload: Workload,
  sequence: readonly Fault[],
): Promise<RunResult> {
  const pace = new Pace();
  const gapsMs: number[] = [];
  let acknowledged = 0;
  let acknowledgedAtMs = performance.now();
  let longestGapMs = 0;
  let isOver = false;

  const repeat = async (worker: Worker): Promise<void> => {
    while (!isOver) {
      if (await worker()) {
        acknowledged += 1;
        longestGapMs = Math.max(longestGapMs, performance.now() - acknowledgedAtMs);
        acknowledgedAtMs = performance.now();
      } else await sleep(RETRY_MS);
      await pace.pause();
    }
  };
  const progress = async (count: number): Promise<void> => {
    const target = acknowledged + count;
    await pace.during(until(`${count} acknowledgements`, async () => isOver || acknowledged >= target, 240_000, 10));
  };
  const inject = async (fault: Fault, count: number): Promise<void> => {
    const victims = fault.victims === 'all' ? cluster.nodes : [await until('a leader', () => cluster.leader())];
    await progress(count);
    longestGapMs = 0;
    await Promise.all(victims.map(fault.begin));
    if (fault.victims === 'all') await Promise.all(victims.map(fault.end));
    await progress(count);
    gapsMs.push(longestGapMs);
    if (fault.victims === 'leader') await Promise.all(victims.map(fault.end));
    await progress(count);
  };

  const summary = await workload(cluster, async (workers) => {
    const injecting = (async () => {
      for (const fault of sequence) if (!isOver) await inject(fault, PROGRESS * workers.length);
    })();
    // The end of the faults, or the first failure, stops everything else.
    const tasks = [injecting, ...workers.map(repeat)].map((task) => task.finally(() => (isOver = true)));
    await Promise.allSettled(tasks);
    await Promise.all(tasks);
  });
  assert.equal(gapsMs.length, sequence.length);
  return { summary, gapsMs };
}
