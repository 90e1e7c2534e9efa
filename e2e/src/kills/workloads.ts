import assert from 'node:assert/strict';
import { Client, RequestError } from '@holdfast/client';
import { AcknowledgedWriter, assertStored } from '../acknowledged-writer.ts';
import type { Workload } from './runner.ts';

const COUNTERS = 10;
const INCREMENTERS = 16;

/** New sessions go through all nodes in turn. Every node must return each one that was acknowledged. */
export function sessions(writers: number): Workload {
  return async ({ addresses }, drive) => {
    await using writer = new AcknowledgedWriter(addresses, 'session');
    await drive(Array(writers).fill(() => writer.write()));
    await assertStored(addresses, writer.ids);
    return `${writer.ids.length} acknowledged sessions are on every node`;
  };
}

/** Many increments go through one client. None may count twice, and none that was acknowledged be lost. */
export const increments: Workload = async ({ addresses }, drive) => {
  await using client = new Client({ nodes: addresses });
  let [sent, acknowledged, unknown, total] = [0, 0, 0, 0];
  const increment = async (): Promise<boolean> => {
    sent += 1;
    try {
      await client.increment(`counter-${sent % COUNTERS}`, 'n', { create: true });
      acknowledged += 1;
      return true;
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      if (error.code === 'OUTCOME_UNKNOWN') unknown += 1;
      return false;
    }
  };
  await drive(Array(INCREMENTERS).fill(increment));
  for (let i = 0; i < COUNTERS; i += 1) {
    total += (await client.get<{ n: number }>(`counter-${i}`, { timeoutMs: 60_000 }))?.data.n ?? 0;
  }
  const summary = `the counters say ${total}, after ${acknowledged} acknowledged and ${unknown} unknown increments`;
  assert.ok(total >= acknowledged && total <= acknowledged + unknown, summary);
  return summary;
};
