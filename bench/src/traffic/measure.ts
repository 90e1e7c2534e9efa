/** Measures one row on systems that are running. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientPool } from '../client-pool.ts';
import { cpuUsOf } from '../cpu.ts';
import { loadInFlight, summarise } from '../measure.ts';
import type { Measurement, RunReport } from '../model.ts';
import type { Scene } from '../processes.ts';
import type { RunningSystem } from '../systems/system.ts';
import { measureFailover } from './failover.ts';
import type { Options } from './options.ts';
import { isHoldfast, type Row } from './rows.ts';
import { isRedisCommand } from './senders.ts';

/** Holdfast replicates read counts within a second. That work belongs to the reads that caused it. */
const SETTLE_MS = 1_100;
const PEER_WARM_UP_SECONDS = 0.5;

export interface Side {
  readonly system: RunningSystem;
  readonly scene: Scene;
  readonly pool: ClientPool;
}

/** The clones take turns of a second, because the speed of a shared machine changes within seconds. The peers follow. */
export async function* measureRow(row: Row, sides: readonly Side[], options: Options): AsyncGenerator<Measurement> {
  const { request, isShort = false } = row;
  if (request === 'failover') {
    for (const { system } of sides) yield await measureFailover(row, system, options.seconds + 1);
    return;
  }
  await Promise.all(sides.map((side) => prepare(row, request, side, options)));
  const halfSeconds = Math.ceil(options.seconds / 2);
  const clones = sides.filter(({ system }) => isHoldfast(system.name));
  if (isShort) yield* await measureInTurns(row, clones, options.warmUpSeconds / 2, halfSeconds, 0);
  else yield* await measureInTurns(row, clones, options.warmUpSeconds, options.seconds, SETTLE_MS);
  for (const peer of sides.filter((side) => !clones.includes(side))) {
    yield* await measureInTurns(row, [peer], Math.min(options.warmUpSeconds, PEER_WARM_UP_SECONDS), halfSeconds, 0);
  }
}

async function prepare(
  { connections, keys, pipeline = 1 }: Row,
  request: Exclude<Row['request'], 'failover'>,
  { system, pool }: Side,
  { through, valueBytes }: Options,
): Promise<void> {
  const usesRedis = request !== 'realistic' && isRedisCommand(request);
  const all = (usesRedis ? system.redisAddresses : undefined) ?? system.addresses;
  const first = ((await system.leader()) + (through === 'follower' ? 1 : 0)) % all.length;
  const addresses = through === 'all' ? all : all.slice(first, first + 1);
  await pool.order(
    request === 'realistic'
      ? { type: 'load-visitors', address: addresses[0] ?? '', keys, inFlight: loadInFlight }
      : {
          type: 'prepare-traffic',
          traffic: { system: system.name, request, addresses, connections, pipeline, keys, valueBytes },
        },
  );
}

/** A side's CPU time includes what its servers defer until the other's turn. */
async function measureInTurns(
  row: Row,
  sides: readonly Side[],
  warmUpSeconds: number,
  turns: number,
  settleMs: number,
): Promise<Measurement[]> {
  if (sides.length === 0) return [];
  const { perSecond, connections, inFlight = connections, pipeline = 1 } = row;
  const type = row.request === 'realistic' ? 'run-visitors' : 'run-traffic';
  const cpuUs = ({ processIds }: Scene): number => cpuUsOf(processIds) ?? Number.NaN;
  // A closed loop, because it gets the code compiled sooner.
  const warmUp = {
    type,
    perSecond: undefined,
    seconds: warmUpSeconds,
    inFlightMax: Math.min(inFlight, loadInFlight),
  } as const;
  for (const { pool } of sides) await pool.order(warmUp);
  await sleep(settleMs);
  const sums = sides.map((side) => ({ ...side, beforeUs: cpuUs(side.scene), seconds: 0, reports: [] as RunReport[] }));
  for (let seed = 1; seed <= turns; seed += 1) {
    for (const sum of sums) {
      const startedMs = performance.now();
      sum.reports.push(...(await sum.pool.order({ type, perSecond, seconds: 1, inFlightMax: inFlight, seed })));
      sum.seconds += (performance.now() - startedMs) / 1_000;
    }
  }
  await sleep(settleMs);
  return sums.map(({ system, scene, beforeUs, seconds, reports }) =>
    summarise(
      reports.map((report) => ({ ...report, operations: report.operations * pipeline })),
      {
        system: system.name,
        mode: perSecond !== undefined ? 'open-loop' : inFlight * pipeline > connections ? 'pipelined' : 'separate',
        workload: row.name,
        inFlight: inFlight * pipeline,
        seconds,
        serverCpuUs: cpuUs(scene) - beforeUs,
      },
    ),
  );
}
