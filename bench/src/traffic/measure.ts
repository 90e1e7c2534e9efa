/** Measures one row on systems that are running. */
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuUsOf } from '../../../e2e/src/cpu.ts';
import { memoryOf } from '../../../e2e/src/memory-of.ts';
import type { LoadGenerator } from '../client-process.ts';
import { loadInFlight, summarise } from '../measure.ts';
import type { Measurement, RunReport } from '../model.ts';
import type { Scene } from '../processes.ts';
import type { RunningSystem } from '../systems/system.ts';
import { measureFailover } from './failover.ts';
import type { Options } from './options.ts';
import { isHoldfast, type Row } from './rows.ts';
import { isPage, isRedisCommand } from './senders.ts';

/** Holdfast replicates read counts within a second. That work belongs to the reads that caused it. */
const SETTLE_MS = 1_100;
/** The first reads and the first writes of new servers need this many times the warm-up to get their code compiled. */
const FIRST_WARM_UP_FACTOR = 4;
const PEER_WARM_UP_SECONDS = 0.5;
/** The speed of a shared machine changes within seconds. A slow open loop needs longer turns to reach its steady state. */
const TURN_SECONDS = 0.25;
const SLOW_TURN_SECONDS = 1;
const SLOW_PER_SECOND = 1_000;
/** Requests in flight while a slow open loop warms up, so that the code for each batch is compiled too. */
const SLOW_WARM_UP_IN_FLIGHT = 4;
/** Lone requests run code that is compiled only after this many of them. */
const WARM_UP_PAGES = 50_000;
const PAGES_IN_FLIGHT = 16;

export interface Side {
  readonly system: RunningSystem;
  readonly scene: Scene;
  readonly client: LoadGenerator;
  /** What its servers have been warmed up for. */
  readonly warm: Set<'reads' | 'writes'>;
}

/** The clones take turns, and the peers follow. */
export async function* measureRow(row: Row, sides: readonly Side[], options: Options): AsyncGenerator<Measurement> {
  const { request, isShort = false } = row;
  if (request === 'failover') {
    for (const { system } of sides) yield await measureFailover(row, system, options.seconds + 1);
    return;
  }
  await Promise.all(sides.map((side) => prepare(row, request, side, options)));
  const halfSeconds = Math.ceil(options.seconds / 2);
  const clones = sides.filter(({ system }) => isHoldfast(system.name));
  const kind = request === 'GET' || request === 'get' ? 'reads' : 'writes';
  if (isPage(request)) await Promise.all(clones.map((clone) => preparePages(row, clone)));
  const warmUpSeconds = options.warmUpSeconds * (clones.some(({ warm }) => warm.has(kind)) ? 1 : FIRST_WARM_UP_FACTOR);
  for (const { warm } of clones) warm.add(kind);
  if (isShort) yield* await measureInTurns(row, clones, warmUpSeconds, halfSeconds, 0);
  else if (row.isSustained)
    for (const clone of clones) yield* await measureInTurns(row, [clone], warmUpSeconds, options.seconds, SETTLE_MS);
  else yield* await measureInTurns(row, clones, warmUpSeconds, options.seconds, SETTLE_MS);
  for (const peer of sides.filter((side) => !clones.includes(side))) {
    yield* await measureInTurns(row, [peer], Math.min(options.warmUpSeconds, PEER_WARM_UP_SECONDS), halfSeconds, 0);
  }
}

/** The first row warms the servers up. Then each sets or removes the policy. */
async function preparePages({ skipsRefreshes = false }: Row, { system, client, warm }: Side): Promise<void> {
  const setPolicy = (isOn: boolean) => (system.name === 'proxy' ? system.skipRefreshes?.(isOn) : undefined);
  for (let [sent, turn] = [0, 0]; !warm.has('writes') && sent < WARM_UP_PAGES; turn += 1) {
    await setPolicy(turn % 2 === 0);
    const [report] = await client.order({
      type: 'run-traffic',
      perSecond: undefined,
      seconds: 1,
      inFlightMax: PAGES_IN_FLIGHT,
    });
    if (report === undefined || report.errors > 0) throw new Error(`the warm-up has failed: ${report?.firstError}`);
    sent += report.operations;
  }
  warm.add('writes');
  await setPolicy(skipsRefreshes);
}

async function prepare(
  { connections, inFlight = connections, keys, pipeline = 1, reconnects }: Row,
  request: Exclude<Row['request'], 'failover'>,
  { system, client }: Side,
  { through, valueBytes }: Options,
): Promise<void> {
  const usesRedis = request !== 'realistic' && isRedisCommand(request);
  const all = (usesRedis ? system.redisAddresses : undefined) ?? system.addresses;
  const first = ((await system.leader()) + (through === 'follower' ? 1 : 0)) % all.length;
  const addresses = through === 'all' ? all : all.slice(first, first + 1);
  await client.order(
    request === 'realistic'
      ? { type: 'load-visitors', address: addresses[0] ?? '', keys, inFlight: loadInFlight }
      : {
          type: 'prepare-traffic',
          traffic: {
            system: system.name,
            request,
            addresses,
            connections,
            isShared: inFlight > connections,
            pipeline,
            keys,
            valueBytes,
            password: system.password,
            reconnects,
          },
        },
  );
}

/** A side's CPU time includes what its servers defer until the other's turn. */
async function measureInTurns(
  row: Row,
  sides: readonly Side[],
  warmUpSeconds: number,
  seconds: number,
  settleMs: number,
): Promise<Measurement[]> {
  if (sides.length === 0) return [];
  const { perSecond, connections, inFlight = connections, pipeline = 1 } = row;
  const type = row.request === 'realistic' ? 'run-visitors' : 'run-traffic';
  const cpuUs = ({ processIds }: Scene): number => cpuUsOf(processIds) ?? Number.NaN;
  const proxyCpuUs = ({ proxy }: Scene): number => cpuUsOf(proxy?.pid === undefined ? [] : [proxy.pid]) ?? Number.NaN;
  const isSlow = perSecond !== undefined && perSecond < SLOW_PER_SECOND;
  // A closed loop without network delay, because it gets the code compiled sooner. A sustained load must inherit no backlog.
  const warmUp = {
    type,
    perSecond: row.isSustained ? perSecond : undefined,
    seconds: warmUpSeconds,
    inFlightMax: Math.min(inFlight, isSlow ? SLOW_WARM_UP_IN_FLIGHT : loadInFlight),
  } as const;
  for (const { client, scene } of sides) await scene.undelayed(() => client.order(warmUp));
  await sleep(settleMs);
  const sums = sides.map((side) => ({
    ...side,
    beforeUs: cpuUs(side.scene),
    proxyBeforeUs: proxyCpuUs(side.scene),
    seconds: 0,
    reports: [] as RunReport[],
  }));
  const turnSeconds = isSlow ? SLOW_TURN_SECONDS : TURN_SECONDS;
  const turn = { type, perSecond, seconds: row.isSustained ? seconds : turnSeconds, inFlightMax: inFlight } as const;
  for (let seed = 1; seed <= seconds / turn.seconds; seed += 1) {
    // A B, B A: neither side is always first, and a steady drift cancels out.
    for (const sum of seed % 2 === 1 ? sums : sums.toReversed()) {
      const startedMs = performance.now();
      sum.reports.push(...(await sum.client.order({ ...turn, seed })));
      sum.seconds += (performance.now() - startedMs) / 1_000;
    }
  }
  await sleep(settleMs);
  return sums.map(({ system, scene, beforeUs, proxyBeforeUs, seconds, reports }) =>
    summarise(
      reports.map((report) => ({ ...report, operations: report.operations * pipeline })),
      {
        system: system.name,
        mode: perSecond !== undefined ? 'open-loop' : inFlight * pipeline > connections ? 'pipelined' : 'separate',
        workload: row.name,
        inFlight: inFlight * pipeline,
        seconds,
        serverCpuUs: cpuUs(scene) - beforeUs,
        ...(scene.proxy?.pid !== undefined && {
          proxyCpuUs: proxyCpuUs(scene) - proxyBeforeUs,
          proxyBytes: memoryOf(scene.proxy.pid),
        }),
      },
    ),
  );
}
