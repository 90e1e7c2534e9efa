/** Measures the realistic workload on one cluster. */
import type { Options } from '../arguments.ts';
import { ClientPool } from '../client-pool.ts';
import { cpuUsOf } from '../cpu.ts';
import { loadInFlight, summarise } from '../measure.ts';
import type { Measurement } from '../model.ts';
import type { Contender } from '../turns.ts';

const peakSecondsMax = 15;
/** Well below the number of requests that a client queues. */
const backlogMax = 32_768;

/** At `options.rate`, or without one at the peak rate. */
export async function measureRealistic(
  { system, scene, clientFile }: Contender,
  options: Options,
): Promise<Measurement> {
  const { keys, rate: perSecond } = options;
  const isPeak = perSecond === undefined;
  const inFlightMax = Math.min(keys, isPeak ? loadInFlight : backlogMax);
  await using pool = await ClientPool.connect(clientFile, system.name, [], 1);
  const leader = system.addresses[await system.leader()] ?? '';
  await pool.order({ type: 'load-visitors', address: leader, keys, inFlight: loadInFlight });
  const run = (seconds: number) => pool.order({ type: 'run-visitors', perSecond, seconds, inFlightMax });
  await run(options.warmUpSeconds);
  const cpuUs = (): number => cpuUsOf(scene.processIds) ?? Number.NaN;
  const cpuBeforeUs = cpuUs();
  const startedMs = performance.now();
  const reports = await run(isPeak ? Math.min(options.seconds, peakSecondsMax) : options.seconds);
  return summarise(reports, {
    system: system.name,
    mode: isPeak ? 'pipelined' : 'open-loop',
    workload: 'realistic',
    inFlight: inFlightMax,
    seconds: (performance.now() - startedMs) / 1_000,
    serverCpuUs: cpuUs() - cpuBeforeUs,
  });
}
