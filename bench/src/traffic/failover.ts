/** The time from the leader's SIGKILL until a new write is acknowledged. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@holdfast/client';
import { Histogram } from '../../../e2e/src/histogram.ts';
import { summarise } from '../measure.ts';
import type { Measurement } from '../model.ts';
import type { RunningSystem } from '../systems/system.ts';
import type { Row } from './rows.ts';

/** Reads before each kill. They give the restarted node time to catch up. */
const READ_MS = 700;

export async function measureFailover(row: Row, system: RunningSystem, kills: number): Promise<Measurement> {
  if (system.kill === undefined) throw new Error(`${system.name} cannot be restarted`);
  const gaps = new Histogram();
  const startedMs = performance.now();
  for (let kill = 0; kill < kills; kill += 1) {
    const leader = await system.leader();
    await using reader = new Client({ nodes: system.addresses.slice(leader, leader + 1) });
    await using writer = new Client({
      nodes: system.addresses.filter((_, index) => index !== leader),
      timeoutMs: 30_000,
    });
    await writer.store('failover', kill);
    for (const untilMs = performance.now() + READ_MS; performance.now() < untilMs;) {
      await sleep(2);
      await reader.getRaw('failover');
    }
    const killedMs = performance.now();
    const restart = await system.kill(leader);
    await writer.store('failover', kill);
    gaps.record(1_000 * (performance.now() - killedMs));
    await restart();
  }
  const report = { operations: kills, errors: 0, firstError: undefined, cpuUs: Number.NaN, buckets: gaps.toArray() };
  return summarise([report], {
    system: system.name,
    mode: 'separate',
    workload: row.name,
    inFlight: 1,
    seconds: (performance.now() - startedMs) / 1_000,
    serverCpuUs: Number.NaN,
  });
}
