import { UsageError } from '../command-line.ts';

/** The bounds of an exploration. Event counts are totals over all nodes of a run, and at most 15. */
export interface Scope {
  /** Voters, 1 to 5. */
  readonly nodes: number;
  /** How far terms may rise above the one that all nodes start in. */
  readonly terms: number;
  /** Election timeouts. */
  readonly campaigns: number;
  /** Client proposals, not counting the empty entries of new leaders. */
  readonly entries: number;
  /** Crashes, each with a restart from what was durable. */
  readonly crashes: number;
  /** Duplicated messages. */
  readonly duplicates: number;
  /** Heartbeat timeouts of leaders. */
  readonly heartbeats: number;
  /** Linearizable reads, asked of any node that knows a leader. */
  readonly reads: number;
  /**
   * Enables the Raft extensions used in production: PreVote, CheckQuorum, ForgetLeader, and counting the voter that
   * requests a read toward the ReadIndex quorum.
   */
  readonly product: boolean;
  /** Appends carry one entry each, so that a follower may hold any prefix of the leader's log. */
  readonly paged: boolean;
  /** Committed entries are applied some time later, not at once. */
  readonly applyLater: boolean;
  /** Disk writes complete synchronously, so a crash never loses a pending write. */
  readonly writeAtOnce: boolean;
  /** Keeps messages that can no longer have an effect. By default they are dropped, which leaves fewer states. */
  readonly keepAll: boolean;
  /** Gives up after so many states. */
  readonly statesMax: number;
}

export const defaultScope: Scope = {
  nodes: 3,
  terms: 2,
  campaigns: 2,
  entries: 1,
  crashes: 0,
  duplicates: 0,
  heartbeats: 0,
  reads: 0,
  product: false,
  paged: false,
  applyLater: false,
  writeAtOnce: false,
  keepAll: false,
  statesMax: 20_000_000,
};

/** The counters in {@link Used}, in the order of their bit fields. `touched` counts the nodes that have had an event. */
const budgets = ['campaigns', 'entries', 'crashes', 'duplicates', 'heartbeats', 'reads', 'touched'] as const;
export type Budget = (typeof budgets)[number];

/** How much of each budget is used up, four bits each. */
export type Used = number;
const BITS = 4;
const BUDGET_MAX = 2 ** BITS - 1;

export function countUsed(used: Used, budget: Budget): number {
  return (used >> (budgets.indexOf(budget) * BITS)) & BUDGET_MAX;
}

export function spend(used: Used, budget: Budget): Used {
  return used + (1 << (budgets.indexOf(budget) * BITS));
}

/** @throws {UsageError} naming what is out of range */
export function checkScope(scope: Scope): Scope {
  for (const [name, value] of Object.entries(scope)) {
    if (typeof value === 'boolean' || name === 'statesMax') continue;
    if (!Number.isSafeInteger(value) || value < 0 || value > BUDGET_MAX) {
      throw new UsageError(`${name} must be a whole number from 0 to ${BUDGET_MAX}, not ${value}`);
    }
  }
  if (scope.nodes < 1 || scope.nodes > 5) throw new UsageError('nodes must be from 1 to 5');
  if (!(scope.statesMax >= 1)) throw new UsageError('states must be at least 1');
  return scope;
}
