/** The results of a linearizability check. */
import type { Operation } from './history.ts';

export interface Violation {
  readonly ok: false;
  readonly verdict: 'violation';
  /** The key that has no valid order; null if the violation spans several keys or replicas. */
  readonly key: string | null;
  readonly explanation: string;
  /** Operations that contradict each other, reduced as far as the search budget allowed, and sorted by call time. */
  readonly operations: readonly Operation[];
  /** The longest valid partial linearization of the key's operations; empty if not applicable. */
  readonly longestOrder: readonly Operation[];
}

/**
 * - `linearizable`: a valid order exists.
 * - `violation`: no valid order exists.
 * - `undecided`: the search budget ran out for `keys`; all other keys are linearizable.
 */
export type Result =
  | { readonly ok: true; readonly verdict: 'linearizable' }
  | Violation
  | { readonly ok: false; readonly verdict: 'undecided'; readonly keys: readonly string[] };
