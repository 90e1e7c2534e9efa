/** `kept`: an application has written or deleted the session, so the import left it alone. */
export type Outcome = 'created' | 'updated' | 'deleted' | 'unchanged' | 'kept';

/** The keys that were skipped for one reason. */
export interface SkippedKeys {
  readonly reason: string;
  readonly count: number;
  /** A sample of their names. */
  readonly keys: readonly string[];
}

/** Names remembered per reason to avoid counting a key twice. Further keys are only counted. */
const namesMax = 10_000;
const sampleMax = 100;

/** Counts the results of an import. */
export class Tally {
  readonly outcomes: Record<Outcome, number> = { created: 0, updated: 0, deleted: 0, unchanged: 0, kept: 0 };
  readonly #skipped = new Map<string, { names: Set<string>; overflow: number }>();

  /** Records why a key is skipped, or with no reason, that it no longer is. */
  setSkipped(database: number, key: Buffer | string, reason: string | undefined): void {
    if (reason === undefined && this.#skipped.size === 0) return;
    const name = database === 0 ? String(key) : `${key} (database ${database})`;
    for (const { names } of this.#skipped.values()) names.delete(name);
    if (reason === undefined) return;
    const entry = this.#skipped.get(reason) ?? { names: new Set(), overflow: 0 };
    this.#skipped.set(reason, entry);
    if (entry.names.size < namesMax) entry.names.add(name);
    else entry.overflow += 1;
  }

  /** A full sync finds all skipped keys again. */
  resetSkipped(): void {
    this.#skipped.clear();
  }

  get skipped(): SkippedKeys[] {
    return Array.from(this.#skipped, ([reason, { names, overflow }]) => ({
      reason,
      count: names.size + overflow,
      keys: [...names].slice(0, sampleMax),
    })).filter(({ count }) => count > 0);
  }
}
