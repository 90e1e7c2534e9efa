import type { Outcome } from './imported-sessions.ts';

/** Keys that were not taken, for one reason. */
export interface Refusals {
  readonly reason: string;
  readonly count: number;
  /** Some of their names. */
  readonly keys: readonly string[];
}

/** Names that are kept for each reason, so that none counts twice; what goes beyond is counted as it comes. */
const namesMax = 10_000;
const namesToldMax = 100;

/** What has become of the keys so far. */
export class Tally {
  readonly outcomes: Record<Outcome, number> = { created: 0, updated: 0, deleted: 0, unchanged: 0, kept: 0 };
  readonly #refused = new Map<string, { names: Set<string>; beyond: number }>();

  get total(): number {
    const { created, updated, unchanged, kept } = this.outcomes;
    let refused = 0;
    for (const { names, beyond } of this.#refused.values()) refused += names.size + beyond;
    return created + updated + unchanged + kept + refused;
  }

  count(outcome: Outcome): void {
    this.outcomes[outcome] += 1;
  }

  refuse(reason: string, key: Buffer, database: number): void {
    const refused = this.#refused.get(reason) ?? { names: new Set(), beyond: 0 };
    this.#refused.set(reason, refused);
    const name = database === 0 ? key.toString() : `${key.toString()} (database ${database})`;
    if (refused.names.has(name)) return;
    if (refused.names.size < namesMax) refused.names.add(name);
    else refused.beyond += 1;
  }

  get refused(): Refusals[] {
    return Array.from(this.#refused, ([reason, { names, beyond }]) => ({
      reason,
      count: names.size + beyond,
      keys: [...names].slice(0, namesToldMax),
    }));
  }
}
