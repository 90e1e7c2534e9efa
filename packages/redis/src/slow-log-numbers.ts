import { SLOW_ENTRIES_MAX, slowReasons } from '@holdfast/monitoring';
import type { SlowEntry } from '@holdfast/protocol';
import { BoundedCache } from './bounded-cache.ts';

/** Enough entry IDs for the full slow logs of 32 nodes. */
const REMEMBERED_MAX = 32 * slowReasons.length * SLOW_ENTRIES_MAX;

/**
 * Gives the entries of the cluster's slow log consecutive IDs, in the order in which this listener first sees them. The
 * original IDs are timestamps. Those would mislead monitoring tools for Redis, which count slow commands by how much
 * the newest ID has grown.
 */
export class SlowLogNumbers {
  readonly #numbers = new BoundedCache<number, number>(REMEMBERED_MAX, () => 1);
  #next = 0;

  /** Replaces the IDs with consecutive numbers. Both `entries` and the result have the highest ID first. */
  renumber(entries: readonly SlowEntry[]): SlowEntry[] {
    const numbered = entries.toReversed().map((entry) => {
      const id = this.#numbers.get(entry.id) ?? this.#next++;
      this.#numbers.set(entry.id, id);
      return { ...entry, id };
    });
    return numbered.sort((a, b) => b.id - a.id);
  }
}
