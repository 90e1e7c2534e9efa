import type { Clock, Logger } from '@holdfast/base';
import type { FailureCode } from '@holdfast/protocol';
import type { Meters } from './meters.ts';
import type { NodeInfo } from './node-info.ts';
import type { ListenerCounts } from './resource-meters.ts';
import { type SlowRecord, subjectOf } from './slow-log.ts';

/** Window lengths in samples, which are a second apart. */
const SHORT_WINDOW = 10;
const LONG_WINDOW = 60;
const HOUR_MS = 3_600_000;
const LOG_EVERY_MS = 10_000;
/** Client traffic is summed only this often, because the cost grows with the number of connections. */
const TRAFFIC_EVERY_MS = 2_000;

/**
 * The failures that count as refused writes. NO_SPACE and NO_QUORUM are left out: they have their own health checks,
 * which clear as soon as the cause ends.
 */
const refusals: readonly FailureCode[] = ['OVERLOADED', 'INTERNAL'];
const timeouts: readonly FailureCode[] = ['OUTCOME_UNKNOWN', 'TIMEOUT'];

/** Running totals. */
function sampleOf(meters: Meters, clock: Clock) {
  const { requests, eventLoop, memory, connections } = meters;
  const failed = (codes: readonly FailureCode[]) => codes.reduce((sum, code) => sum + requests.failedWrites(code), 0);
  return {
    atMs: clock.monotonicMs(),
    idleMs: eventLoop.idleMs(),
    cpuMs: clock.cpuMs?.(),
    slowExecutionMs: requests.slowLog.slowExecutionMs,
    abortedScripts: requests.slowLog.abortedScripts,
    disconnectedClients: memory.disconnectedClients,
    connectionsRejected: [...connections.listeners.values()].reduce((sum, { rejected }) => sum + rejected, 0),
    writesDone: requests.done.writes,
    writesRefused: failed(refusals),
    writesTimedOut: failed(timeouts),
    writesMs: requests.writes.sumMs,
    requestsShed: requests.shedRequests,
    leaderChanges: meters.leaderChanges,
    leaseReads: meters.leaseReads,
    keyReads: meters.leaseReads + meters.confirmedReads,
  };
}

type Sample = Readonly<ReturnType<typeof sampleOf>>;

/** Derives a node's recent load from its meters, and logs aborted scripts. */
export class LoadSampler {
  info: NodeInfo = {};
  readonly #meters: Meters;
  readonly #clock: Clock;
  readonly #log: Logger;
  /** Oldest first. */
  readonly #samples: Sample[] = [];
  #trafficDueAtMs = 0;
  #logged: { readonly abortedScripts: number; readonly atMs: number };

  constructor(meters: Meters, clock: Clock, log: Logger) {
    this.#meters = meters;
    this.#clock = clock;
    this.#log = log;
    this.#logged = { abortedScripts: meters.requests.slowLog.abortedScripts, atMs: Number.NEGATIVE_INFINITY };
  }

  /** To be called every second. */
  sample(): void {
    const { requests, eventLoop, logSyncs } = this.#meters;
    const { slowLog, traffic } = requests;
    const now = sampleOf(this.#meters, this.#clock);
    if (this.#samples.push(now) > LONG_WINDOW + 1) this.#samples.shift();
    const [minuteAgo = now] = this.#samples;
    const before = this.#samples.at(-1 - SHORT_WINDOW) ?? minuteAgo;
    // Count timeouts only since the last leader change, so that an outage that has ended causes no warning.
    const underThisLeader = this.#samples.find(({ leaderChanges }) => leaderChanges === now.leaderChanges) ?? now;
    const elapsedMs = now.atMs - before.atMs;
    // Divide by at least a full window. Otherwise, just after a start, one command would appear as a large share.
    const shareOf = (amountMs: number): number =>
      Math.round((100 * Math.max(0, amountMs)) / Math.max(elapsedMs, SHORT_WINDOW * 1_000)) / 100;
    const abortedScripts = now.abortedScripts - minuteAgo.abortedScripts;
    const hasAborted = abortedScripts > 0 || now.atMs - this.#logged.atMs < HOUR_MS;
    const costliest = costliestOf(slowLog.entries('execution'), this.#clock.wallMs() - elapsedMs);
    const keyReads = now.keyReads - minuteAgo.keyReads;
    const isTrafficDue = now.atMs >= this.#trafficDueAtMs;
    if (isTrafficDue) this.#trafficDueAtMs = now.atMs + TRAFFIC_EVERY_MS;
    this.info = {
      busyShare: shareOf(elapsedMs - (now.idleMs - before.idleMs)),
      cpuShare: now.cpuMs === undefined || before.cpuMs === undefined ? undefined : shareOf(now.cpuMs - before.cpuMs),
      eventLoopDelayP99Ms: eventLoop.delays.quantile(0.99) ?? undefined,
      slowExecutionShare: shareOf(now.slowExecutionMs - before.slowExecutionMs),
      costliestCommand: costliest && subjectOf(costliest),
      abortedScripts,
      lastAbortedScript: hasAborted && slowLog.lastAbortedScript ? subjectOf(slowLog.lastAbortedScript) : undefined,
      unsupportedCommands: requests.unsupported.reportedAfter(now.atMs - HOUR_MS),
      fsyncRunningMs: logSyncs.runningMs,
      writesDone: now.writesDone - before.writesDone,
      writesRefused: now.writesRefused - before.writesRefused,
      writesTimedOut: now.writesTimedOut - Math.max(before.writesTimedOut, underThisLeader.writesTimedOut),
      writesPending: Math.round(shareOf(now.writesMs - before.writesMs)),
      requestsShed: now.requestsShed - before.requestsShed,
      traffic: isTrafficDue ? traffic.clients : this.info.traffic,
      disconnectedClients: now.disconnectedClients - minuteAgo.disconnectedClients,
      connectionsRejected: now.connectionsRejected - minuteAgo.connectionsRejected,
      leaseReadShare: keyReads === 0 ? undefined : (now.leaseReads - minuteAgo.leaseReads) / keyReads,
      ...resourceInfo(this.#meters),
    };
    this.#logAborted(now);
    this.#meters.redis.sample(now.atMs);
  }

  #logAborted({ atMs, abortedScripts }: Sample): void {
    const last = this.#meters.requests.slowLog.lastAbortedScript;
    const count = abortedScripts - this.#logged.abortedScripts;
    if (last === undefined || count === 0 || atMs - this.#logged.atMs < LOG_EVERY_MS) return;
    this.#logged = { abortedScripts, atMs };
    const { script, token, address, durationMs } = last;
    const fields = { script, token, address, tookMs: Math.round(durationMs), count };
    this.#log('warn', 'aborted a script that exceeded a limit; see holdfast slowlog', fields);
  }
}

function resourceInfo({ memory, connections: { listeners, descriptorsMax } }: Meters): NodeInfo {
  const shareOf = ({ open, max }: ListenerCounts): number => open / Math.max(1, max);
  const [fullest] = [...listeners].sort(([, a], [, b]) => shareOf(b) - shareOf(a));
  const { limitBytes, usedBytes, step } = memory;
  return {
    ...(Number.isFinite(limitBytes) && { memoryBudgetBytes: limitBytes, memoryUsedBytes: usedBytes, memoryStep: step }),
    ...(Number.isFinite(descriptorsMax) && { descriptorsMax }),
    ...(fullest && {
      connectionsListener: fullest[0],
      connectionsOpen: fullest[1].open,
      connectionsMax: fullest[1].max,
    }),
  };
}

/** Finds the pair of token and command (or script) that took the most time since `fromMs`. Returns its last entry. */
function costliestOf(entries: readonly SlowRecord[], fromMs: number): SlowRecord | undefined {
  const totalsMs = new Map<string, number>();
  let costliest: { readonly entry: SlowRecord; readonly totalMs: number } | undefined;
  for (const entry of entries.filter(({ atMs }) => atMs >= fromMs)) {
    const key = `${entry.token} ${entry.script ?? entry.operation}`;
    const totalMs = (totalsMs.get(key) ?? 0) + entry.durationMs;
    totalsMs.set(key, totalMs);
    if (totalMs > (costliest?.totalMs ?? 0)) costliest = { entry, totalMs };
  }
  return costliest?.entry;
}
