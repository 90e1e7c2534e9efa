/** The limit on command names used as metric labels. It is needed because module commands can have any name. */
const NAMES_MAX = 128;
const REPORT_EVERY_MS = 60_000;
/** Monitoring tools repeat their probes for as long as they run. */
const PROBE_REPORT_EVERY_MS = 3_600_000;

/** The Redis commands that were refused as unknown. */
export class UnsupportedCommands {
  /** Calls since the start, by metric label. */
  readonly calls = new Map<string, number>([['other', 0]]);
  readonly #reportedAtMs = new Map<string, number>();
  readonly #probeReportedAtMs = new Map<string, number>();

  /**
   * Counts the calls, and returns whether to log the command now.
   * @param name if undefined, the calls are counted as `other`
   */
  add(name: string | undefined, calls: number, nowMs: number): boolean {
    return isDue(this.#reportedAtMs, this.#count(name, calls), nowMs, REPORT_EVERY_MS);
  }

  /** Like `add`, for a command whose sender expects a refusal. `reportedAfter` omits it. */
  addProbe(name: string, calls: number, nowMs: number): boolean {
    return isDue(this.#probeReportedAtMs, this.#count(name, calls), nowMs, PROBE_REPORT_EVERY_MS);
  }

  reportedAfter(timeMs: number): string[] {
    return [...this.#reportedAtMs].flatMap(([name, atMs]) =>
      atMs > timeMs ? name.replace('|', ' ').toUpperCase() : [],
    );
  }

  /** Returns the metric label. */
  #count(name: string | undefined, calls: number): string {
    const label = name !== undefined && (this.calls.has(name) || this.calls.size < NAMES_MAX) ? name : 'other';
    this.calls.set(label, (this.calls.get(label) ?? 0) + calls);
    return label;
  }
}

function isDue(reportedAtMs: Map<string, number>, label: string, nowMs: number, everyMs: number): boolean {
  if (nowMs - (reportedAtMs.get(label) ?? Number.NEGATIVE_INFINITY) < everyMs) return false;
  reportedAtMs.set(label, nowMs);
  return true;
}
