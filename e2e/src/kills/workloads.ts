import assert from 'node:assert/strict';
import { Client, RequestError } from '@holdfast/client';
import { missingSessions } from '../acknowledged-writer.ts';
import type { Workload } from './runner.ts';

const COUNTERS = 10;
const INCREMENTERS = 16;

/** New sessions go through all nodes in turn. Every node must return each one that was acknowledged. */
export function sessions(writers: number): Workload {
  return async ({ addresses }, drive) => {
    const clients = addresses.map(
      (_, first) => new Client({ nodes: [...addresses.slice(first), ...addresses.slice(0, first)], timeoutMs: 2_000 }),
    );
    const ids: string[] = [];
    let sent = 0;
    const store = async (): Promise<boolean> => {
      sent += 1;
      const id = `session-${sent}`;
      const stored = await clients[sent % clients.length]?.store(id, { sent }).catch(() => undefined);
      if (stored !== undefined) ids.push(id);
      return stored !== undefined;
    };
    await drive(Array(writers).fill(store)).finally(() => Promise.all(clients.map((client) => client.close())));
    for (const address of addresses) assert.deepEqual(await missingSessions(address, ids), [], address);
    return `${ids.length} acknowledged sessions are on every node`;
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
    total += (await client.get<{ n: number }>(`counter-${i}`, { timeoutMs: 20_000 }))?.data.n ?? 0;
  }
  const summary = `the counters say ${total}, after ${acknowledged} acknowledged and ${unknown} unknown increments`;
  assert.ok(total >= acknowledged && total <= acknowledged + unknown, summary);
  return summary;
};
