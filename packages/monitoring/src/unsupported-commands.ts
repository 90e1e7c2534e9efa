/** The limit on command names used as metric labels. It is needed because module commands can have any name. */
const NAMES_MAX = 128;
const REPORT_EVERY_MS = 60_000;

/** The Redis commands that were refused as unknown. */
export class UnsupportedCommands {
  /** Calls since the start, by metric label. */
  readonly calls = new Map<string, number>([['other', 0]]);
  readonly #reportedAtMs = new Map<string, number>();

  /**
   * Counts the calls, and returns whether to log the command now.
   * @param name if undefined, the calls are counted as `other` and never logged
   */
  add(name: string | undefined, calls: number, nowMs: number): boolean {
    const label = name !== undefined && (this.calls.has(name) || this.calls.size < NAMES_MAX) ? name : 'other';
    this.calls.set(label, (this.calls.get(label) ?? 0) + calls);
    const sinceMs = nowMs - (this.#reportedAtMs.get(label) ?? Number.NEGATIVE_INFINITY);
    if (name === undefined || sinceMs < REPORT_EVERY_MS) return false;
    this.#reportedAtMs.set(label, nowMs);
    return true;
  }

  reportedAfter(timeMs: number): string[] {
    return [...this.#reportedAtMs].flatMap(([name, atMs]) => (atMs > timeMs ? name.toUpperCase() : []));
  }
}
