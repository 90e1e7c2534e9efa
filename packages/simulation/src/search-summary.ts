import { addHits } from './faults/thresholds.ts';
import type { SeedReport } from './task.ts';
import { addCounts, newCounts } from './world/counts.ts';

/** Totals the violations, coverage and CPU time of many simulation runs. */
export class SearchSummary {
  seeds = 0;
  violations = 0;
  readonly #failedSeeds = new Map<string, number[]>();
  readonly #counts = newCounts();
  readonly #hits: Record<string, number> = {};
  readonly #operations: number[] = [];
  #cpuMs = 0;
  #recoveryMsMax = 0;

  add({ seed, counts, thresholdHits, cpuMs, recoveryMs = 0, violation }: SeedReport): void {
    this.seeds += 1;
    addCounts(this.#counts, counts);
    addHits(this.#hits, thresholdHits);
    this.#operations.push(counts.operations);
    this.#cpuMs += cpuMs;
    this.#recoveryMsMax = Math.max(this.#recoveryMsMax, recoveryMs);
    if (violation === undefined) return;
    this.violations += 1;
    this.#failedSeeds.set(violation.invariant, [...(this.#failedSeeds.get(violation.invariant) ?? []), seed]);
  }

  get progress(): string {
    return `${this.seeds} seeds, ${this.violations} violations`;
  }

  lines(durationMs: number, processes: number): string[] {
    const counts = this.#counts;
    const perCpuSecond = (count: number): number => (this.#cpuMs === 0 ? 0 : (1_000 * count) / this.#cpuMs);
    const perMinute = Math.round((60_000 * this.seeds) / durationMs);
    const perCore = Math.round(60 * perCpuSecond(this.seeds));
    const [writes, faults] = [counts.acknowledged, counts.faults].map((count) => perCpuSecond(count).toFixed(1));
    const operations = ascending(this.#operations);
    return [
      `${perMinute} seeds/min in ${processes} processes, ${perCore} seeds/min per core (by CPU time)`,
      `per CPU second: ${writes} checked writes, ${faults} faults`,
      `slowest recovery ${Math.round(this.#recoveryMsMax)} virtual ms`,
      `${counts.operations} operations; per seed: median ${operations[this.seeds >> 1]}, maximum ${operations.at(-1)}`,
      `coverage ${JSON.stringify(counts)}`,
      `threshold hits ${JSON.stringify(this.#hits)}`,
      `states never reached: ${unreached(counts)}`,
      `thresholds never reached: ${unreached(this.#hits)}`,
      this.progress,
      ...[...this.#failedSeeds].map(([invariant, seeds]) => `  "${invariant}": seeds ${ascending(seeds).join(',')}`),
    ];
  }
}

function ascending(numbers: readonly number[]): number[] {
  return [...numbers].sort((a, b) => a - b);
}

function unreached(counts: Readonly<Record<string, number>>): string {
  const names = Object.keys(counts).filter((name) => counts[name] === 0);
  return names.join(' ') || 'none';
}
