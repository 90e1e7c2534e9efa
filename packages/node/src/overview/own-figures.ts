import type { Durations, Meters } from '@holdfast/monitoring';
import type { Clock, Replica } from '@holdfast/replica';
import type { NodeFigures } from './node-figures.ts';

/** What only the process around a member knows. */
export interface ProcessFigures {
  /** `host:port` at which this node answers HTTP; null when it does not. */
  readonly http: () => string | null;
  readonly memoryBytes: () => number;
  /** How often a backup is to be taken; undefined: nobody takes any. */
  readonly backupEveryMs: number | undefined;
}

export interface OwnFiguresPorts {
  readonly clock: Clock;
  readonly meters: Meters;
  readonly process: ProcessFigures;
  readonly replica: Pick<Replica, 'machine' | 'diskFreeBytes'>;
  readonly clients: { readonly connections: number };
  readonly drainedUntilMs: () => number | null;
}

interface Counted {
  readonly atMs: number;
  readonly reads: number;
  readonly writes: number;
}

/** What this node knows of itself. */
export class OwnFigures {
  readonly #ports: OwnFiguresPorts;
  readonly #startedAtMs: number;
  #counted: Counted;
  #rates: Pick<NodeFigures, 'readsPerSecond' | 'writesPerSecond'> = { readsPerSecond: null, writesPerSecond: null };

  constructor(ports: OwnFiguresPorts) {
    this.#ports = ports;
    this.#startedAtMs = ports.clock.wallMs();
    this.#counted = this.#countedNow();
  }

  /** Called every few seconds: rates are those since the last call. */
  count(): void {
    const [before, now] = [this.#counted, this.#countedNow()];
    const seconds = (now.atMs - before.atMs) / 1_000;
    if (seconds <= 0) return;
    this.#counted = now;
    this.#rates = {
      readsPerSecond: Math.round((now.reads - before.reads) / seconds),
      writesPerSecond: Math.round((now.writes - before.writes) / seconds),
    };
  }

  get current(): NodeFigures {
    const { meters, process, replica, clients, drainedUntilMs } = this.#ports;
    const { requests, logSyncs, writeParts } = meters;
    return {
      ...this.#rates,
      http: process.http(),
      appliedIndex: replica.machine.appliedIndex,
      startedAtMs: this.#startedAtMs,
      memoryBytes: process.memoryBytes(),
      diskFreeBytes: replica.diskFreeBytes ?? null,
      clients: clients.connections + meters.redis.connections,
      readP99Ms: quantile(requests.reads, 0.99),
      writeP99Ms: quantile(requests.writes, 0.99),
      fsyncP99Ms: quantile(logSyncs.durations, 0.99),
      backupEveryMs: process.backupEveryMs ?? null,
      drainedUntilMs: drainedUntilMs(),
      waitingMs: quantile(writeParts.waiting, 0.5),
      networkMs: quantile(writeParts.network, 0.5),
      diskMs: quantile(writeParts.disk, 0.5),
      applyingMs: quantile(writeParts.applying, 0.5),
    };
  }

  #countedNow(): Counted {
    const { clock, meters } = this.#ports;
    return { atMs: clock.monotonicMs(), ...meters.requests.done };
  }
}

/** Estimates deserve no more digits. */
function quantile(durations: Durations, share: number): number | null {
  const tookMs = durations.quantile(share);
  return tookMs === null ? null : Math.round(tookMs * 100) / 100;
}
