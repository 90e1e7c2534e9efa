import {
  type Fields,
  invalid,
  KeyPattern,
  type ObservedPolicy,
  type Packed,
  POLICIES_MAX,
  type PolicyInfo,
  type PolicyKeys,
  type PolicySettings,
  parts,
  policySettingsPart,
} from '@holdfast/protocol';

/** A write that is dropped this long after its key's deletion does not come from a request that was still running. */
const LATE_DROP_MS = 300_000;
/** Under a policy with a shorter time, a late drop comes so soon after the deletion that any slow request causes one. */
const LATE_DROP_POLICY_MS_MIN = 60_000;

export class Policy {
  readonly settings: PolicySettings;
  readonly keys: KeyPattern;
  droppedTotal = 0;
  /** The log time of the last late drop. */
  lateDropAt: number | null = null;
  /** The writes that this node has skipped. It is not replicated, because a skipped write logs nothing. */
  skippedTotal = 0;
  /** The log time at which this node last found one key's drops to be repeated. It is not replicated. */
  repeatedDropAt: number | null = null;
  /** The value of `lateDropAt` when `stayDeletedMs` was last changed. It is not replicated. */
  earlierLateDropAt: number | null = null;

  /** @throws {RequestError} VALIDATION or TOO_LARGE for the pattern */
  constructor({ pattern, db, stayDeletedMs, touchAfterMs, touchAfterPercent }: PolicySettings) {
    this.settings = {
      ...{ pattern, db, stayDeletedMs },
      ...(touchAfterMs !== undefined && { touchAfterMs }),
      ...(touchAfterPercent !== undefined && { touchAfterPercent }),
    };
    this.keys = new KeyPattern(pattern, db);
  }

  countSkip(): void {
    this.skippedTotal += 1;
  }

  countDrop(deletedAt: number, timeMs: number): void {
    this.droppedTotal += 1;
    if (timeMs - deletedAt >= Math.min(LATE_DROP_MS, this.settings.stayDeletedMs / 2)) this.lateDropAt = timeMs;
  }
}

/** The policies of the cluster. Of several that match a key, the one that keeps it deleted the longest applies. */
export class PolicyTable {
  /** In the order in which they are tried. */
  #policies: readonly Policy[] = [];

  /** @throws {RequestError} VALIDATION */
  static import(fields: Fields): PolicyTable {
    const table = new PolicyTable();
    const policies: Policy[] = [];
    while (fields.left > 0) {
      const row = fields.list('policy');
      const policy = new Policy(policySettingsPart.read(row, 'settings'));
      policy.droppedTotal = row.integer('droppedTotal');
      policy.lateDropAt = row.integerOrNull('lateDropAt');
      row.end();
      policies.push(policy);
    }
    table.#policies = policies;
    return table;
  }

  export(): Packed {
    return this.#policies.map(({ settings, droppedTotal, lateDropAt }) => {
      return [...parts.valuesOf(policySettingsPart, settings), droppedTotal, lateDropAt];
    });
  }

  get all(): readonly Readonly<Policy>[] {
    return this.#policies;
  }

  list(nowMs: number): PolicyInfo[] {
    return this.#policies.map(({ settings, droppedTotal, lateDropAt }) => {
      return { ...settings, droppedTotal, lateDropAgeMs: ageOf(lateDropAt, nowMs) };
    });
  }

  /** For this node's health checks, log and metrics. Unlike `list`, it can differ between nodes. */
  observe(nowMs: number): ObservedPolicy[] {
    return this.#policies.map(
      ({ settings, droppedTotal, skippedTotal, lateDropAt, earlierLateDropAt, repeatedDropAt }) => {
        const isTelling = settings.stayDeletedMs >= LATE_DROP_POLICY_MS_MIN && lateDropAt !== earlierLateDropAt;
        const lateDropAgeMs = isTelling ? ageOf(lateDropAt, nowMs) : null;
        return {
          ...settings,
          droppedTotal,
          skippedTotal,
          lateDropAgeMs,
          repeatedDropAgeMs: ageOf(repeatedDropAt, nowMs),
        };
      },
    );
  }

  policyOf(id: string): Policy | undefined {
    for (const policy of this.#policies) if (policy.keys.matches(id)) return policy;
    return undefined;
  }

  /**
   * @returns whether it replaces a policy for the same keys, whose counts it keeps
   * @throws {RequestError} VALIDATION or TOO_LARGE, before anything is changed
   */
  set(settings: PolicySettings): boolean {
    const policy = new Policy(settings);
    const existing = this.#get(settings);
    if (existing === undefined && this.#policies.length >= POLICIES_MAX)
      throw invalid(`the limit of ${POLICIES_MAX} policies is reached`, 'remove unused ones: holdfast policy remove');
    policy.droppedTotal = existing?.droppedTotal ?? 0;
    policy.skippedTotal = existing?.skippedTotal ?? 0;
    policy.lateDropAt = existing?.lateDropAt ?? null;
    // A new time is the remedy for reused IDs, so the drops before it no longer raise a warning.
    const isSameTime = existing?.settings.stayDeletedMs === settings.stayDeletedMs;
    policy.earlierLateDropAt = isSameTime ? existing.earlierLateDropAt : policy.lateDropAt;
    policy.repeatedDropAt = isSameTime ? existing.repeatedDropAt : null;
    this.#policies = [...this.#policies.filter((each) => each !== existing), policy].sort(byPrecedence);
    return existing !== undefined;
  }

  /** Returns whether the policy existed. */
  remove(keys: PolicyKeys): boolean {
    const existing = this.#get(keys);
    this.#policies = this.#policies.filter((each) => each !== existing);
    return existing !== undefined;
  }

  #get({ pattern, db }: PolicyKeys): Policy | undefined {
    return this.#policies.find(({ settings }) => settings.pattern === pattern && settings.db === db);
  }
}

function ageOf(atMs: number | null, nowMs: number): number | null {
  return atMs === null ? null : Math.max(0, nowMs - atMs);
}

/** Among equal times, the longer pattern comes first, as it is usually the more specific one. */
function byPrecedence({ settings: left }: Policy, { settings: right }: Policy): number {
  return (
    right.stayDeletedMs - left.stayDeletedMs ||
    right.pattern.length - left.pattern.length ||
    left.db - right.db ||
    (left.pattern < right.pattern ? -1 : 1)
  );
}
