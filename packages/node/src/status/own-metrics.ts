import type { Meters } from '@holdfast/monitoring';
import type { Clock, Replica } from '@holdfast/replica';
import type { NodeMetrics } from './node-metrics.ts';

/** Information that the hosting process supplies to a member. */
export interface ProcessInfo {
  /** `host:port` of the HTTP listener; null without one. */
  readonly http: () => string | null;
  readonly memoryBytes: () => number;
  /** Whether a TCP connection to `host:port` succeeds. Never rejects. If absent, live peers' addresses are not checked. */
  readonly canConnect?: (address: string) => Promise<boolean>;
  /** The backup interval; undefined without a schedule. */
  readonly backupEveryMs: number | undefined;
}

export interface OwnMetricsPorts {
  readonly clock: Clock;
  readonly meters: Meters;
  readonly process: ProcessInfo;
  readonly replica: Pick<Replica, 'machine' | 'diskFreeBytes'>;
  readonly clients: { readonly connections: number };
  readonly drainedUntilMs: () => number | null;
}

interface Counted {
  readonly atMs: number;
  readonly reads: number;
  readonly writes: number;
  readonly redisCommands: number;
}

export class OwnMetrics {
  readonly #ports: OwnMetricsPorts;
  readonly #startedAtMs: number;
  #counted: Counted;
  #countedBefore: Counted;

  constructor(ports: OwnMetricsPorts) {
    this.#ports = ports;
    this.#startedAtMs = ports.clock.wallMs();
    this.#counted = this.#countedNow();
    this.#countedBefore = this.#counted;
  }

  /** Call it every few seconds. Rates cover the time between the last two calls. */
  count(): void {
    this.#countedBefore = this.#counted;
    this.#counted = this.#countedNow();
  }

  get current(): NodeMetrics {
    const { meters, process, replica, clients, drainedUntilMs } = this.#ports;
    const { requests, logSyncs, writeParts } = meters;
    const { reads, writes, redisCommands } = this.#countedNow();
    const hasRedis = meters.info.current.redisAddress !== undefined;
    return {
      readsPerSecond: this.#rate('reads'),
      writesPerSecond: this.#rate('writes'),
      readsTotal: reads,
      writesTotal: writes,
      redisCommandsTotal: redisCommands,
      redisCommandsPerSecond: this.#rate('redisCommands'),
      redisClients: hasRedis ? meters.redis.connections : null,
      http: process.http(),
      appliedIndex: replica.machine.appliedIndex,
      startedAtMs: this.#startedAtMs,
      memoryBytes: process.memoryBytes(),
      diskFreeBytes: replica.diskFreeBytes ?? null,
      clients: clients.connections + meters.redis.connections,
      readP99Ms: rounded(requests.reads.quantile(0.99)),
      writeP99Ms: rounded(requests.writes.quantile(0.99)),
      fsyncP99Ms: rounded(logSyncs.durations.quantile(0.99)),
      backupEveryMs: process.backupEveryMs ?? null,
      drainedUntilMs: drainedUntilMs(),
      waitingMs: rounded(writeParts.waiting.quantile(0.5)),
      networkMs: rounded(writeParts.network.quantile(0.5)),
      diskMs: rounded(writeParts.disk.quantile(0.5)),
      applyingMs: rounded(writeParts.applying.quantile(0.5)),
    };
  }

  #rate(counter: Exclude<keyof Counted, 'atMs'>): number | null {
    const seconds = (this.#counted.atMs - this.#countedBefore.atMs) / 1_000;
    if (seconds <= 0) return null;
    return Math.round(((this.#counted[counter] - this.#countedBefore[counter]) / seconds) * 10) / 10;
  }

  #countedNow(): Counted {
    const { clock, meters } = this.#ports;
    const redisCommands = meters.redis.commandsTotal + meters.requests.proxiedCommands;
    return { atMs: clock.monotonicMs(), ...meters.requests.done, redisCommands };
  }
}

/** Rounds to two decimals, since the values are estimates. */
export function rounded(value: number | null): number | null {
  return value === null ? null : Math.round(value * 100) / 100;
}
