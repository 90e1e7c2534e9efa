/** An outage under requests, as applications meet it: for the tests of the adapters. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { LocalCluster } from '../../../../test-kit/src/local-cluster.ts';

/** Repeats a call for a second, and at least three times, while there is no quorum. Resolves to how each ended. */
export async function throughOutage(cluster: LocalCluster, call: () => Promise<unknown>): Promise<unknown[]> {
  await cluster.loseQuorum();
  const endings: unknown[] = [];
  const end = performance.now() + 1_000;
  while (performance.now() < end || endings.length < 3) {
    endings.push(await call().catch((error: unknown) => error));
    await sleep(20);
  }
  await cluster.restart();
  return endings;
}
