/** Measures systems that all run, a second each in turn: the speed of a shared machine changes within seconds. */
import type { Options } from './arguments.ts';
import type { ClientPool } from './client-pool.ts';
import { cpuUsOf } from './cpu.ts';
import { connectPool, loadInFlight, summarise } from './measure.ts';
import {
  type Measurement,
  type Mode,
  type RunReport,
  separateClients,
  separateProcesses,
  type Workload,
} from './model.ts';
import type { Scene } from './processes.ts';
import type { RunningSystem } from './systems/system.ts';

export interface Contender {
  readonly system: RunningSystem;
  readonly scene: Scene;
  readonly clientFile: string;
}

type Connected = Contender & { readonly pool: ClientPool };
type Point = { readonly mode: Mode; readonly workload: Workload; readonly inFlight: number };

export async function* measureInTurns(contenders: readonly Contender[], options: Options): AsyncGenerator<Measurement> {
  for (const mode of options.modes) {
    const connected: Connected[] = [];
    try {
      for (const contender of contenders) {
        const pool = await connectPool(contender.system, mode, contender.clientFile);
        connected.push({ ...contender, pool });
        if (mode === options.modes[0])
          await pool.orderFirst({ type: 'load', keys: options.keys, inFlight: loadInFlight });
      }
      for (const workload of options.workloads) {
        for (const inFlight of mode === 'pipelined' ? options.inFlight : [separateClients]) {
          yield* await measurePoint(connected, { mode, workload, inFlight }, options);
        }
      }
    } finally {
      for (const { pool } of connected) await pool[Symbol.asyncDispose]();
    }
  }
}

/** What servers put off until another's turn counts for their processor time, and so does being idle. */
async function measurePoint(connected: readonly Connected[], point: Point, options: Options): Promise<Measurement[]> {
  const run = (pool: ClientPool, seconds: number, seed: number) => {
    const measureFromMs = Date.now();
    const inFlight = point.mode === 'pipelined' ? point.inFlight : 1;
    const times = { measureFromMs, measureUntilMs: measureFromMs + seconds * 1000 };
    return pool.order({ type: 'run', workload: point.workload, inFlight, keys: options.keys, seed, ...times });
  };
  const cpuUs = ({ processIds }: Scene) => cpuUsOf(processIds) ?? Number.NaN;
  for (const { pool } of connected) await run(pool, options.warmUpSeconds, 0);
  const sums = connected.map((one) => ({ ...one, beforeUs: cpuUs(one.scene), reports: [] as RunReport[] }));
  const seconds = Math.ceil(options.seconds);
  // Each client process adds its number to the seed.
  for (let turn = 1; turn <= seconds; turn += 1) {
    for (const { pool, reports } of sums) reports.push(...(await run(pool, 1, turn * separateProcesses)));
  }
  return sums.map(({ system, scene, beforeUs, reports }) =>
    summarise(reports, { ...point, system: system.name, seconds, serverCpuUs: cpuUs(scene) - beforeUs }),
  );
}
