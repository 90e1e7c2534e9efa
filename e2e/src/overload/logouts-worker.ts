/**
 * Times logouts on a thread with a heap of its own. The load generator holds millions of waiting requests, and its garbage
 * collections would count as latency of the cluster.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { openLoop } from './load.ts';
import { logoutTarget } from './targets.ts';

export interface LogoutTimes {
  readonly summary: string;
  readonly failed: number;
  readonly slowestMs: number;
}

const { ports, seconds } = workerData as { readonly ports: readonly number[]; readonly seconds: number };
const tally = await (await openLoop(logoutTarget(ports), 4, seconds)).settled(10_000);
const times: LogoutTimes = { summary: `${tally}`, failed: tally.sent - tally.ok, slowestMs: tally.percentileMs(1) };
parentPort?.postMessage(times);
