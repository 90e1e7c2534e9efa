/**
 * Sizes, counts and durations at which the code takes another branch. Production always uses the defaults. The simulator
 * lowers some of them for each seed, so that small workloads reach those branches, and its tests fail if one is never
 * reached. The values are shared by the whole process, because all replicas of a state machine must agree on them.
 */

const declared = new Map<string, Threshold>();

export class Threshold {
  readonly name: string;
  readonly defaultValue: number;
  /** The lowest and highest value that the simulator may choose. The code must be correct for the whole range. */
  readonly simulatedRange: readonly [min: number, max: number];
  value: number;
  /** How often the threshold was reached, so that tests can check that its branch is covered. */
  hits = 0;

  /** Declare each threshold once, at the top level of its module. */
  constructor(name: string, defaultValue: number, simulatedRange: readonly [min: number, max: number]) {
    if (declared.has(name)) throw new Error(`threshold "${name}" is declared twice`);
    this.name = name;
    this.defaultValue = defaultValue;
    this.simulatedRange = simulatedRange;
    this.value = defaultValue;
    declared.set(name, this);
  }

  isReachedBy(amount: number): boolean {
    if (amount < this.value) return false;
    this.hits += 1;
    return true;
  }

  isExceededBy(amount: number): boolean {
    return amount > this.value && this.isReachedBy(amount);
  }
}

/** The thresholds of all loaded modules, sorted by name. */
export function allThresholds(): Threshold[] {
  return [...declared.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** For tests and the simulator: overrides the named thresholds while `action` runs. */
export async function withThresholds<T>(
  values: Readonly<Record<string, number>>,
  action: () => T | Promise<T>,
): Promise<T> {
  const changes = Object.entries(values).map(([name, value]) => {
    const threshold = declared.get(name);
    if (threshold === undefined) throw new Error(`there is no threshold "${name}"`);
    return { threshold, value, previous: threshold.value };
  });
  for (const { threshold, value } of changes) threshold.value = value;
  try {
    return await action();
  } finally {
    for (const { threshold, previous } of changes) threshold.value = previous;
  }
}
