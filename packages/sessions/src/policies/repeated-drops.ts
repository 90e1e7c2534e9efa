/**
 * Finds keys whose writes are dropped again and again. The requests that were running at a logout end together, apart
 * from a rare slow one. An application that reuses the ID of a deleted session writes it at every attempt to log in.
 *
 * This is only a diagnosis: it is not replicated or stored, and no command depends on it.
 */

/** Drops of one key count as separate attempts if they are this far apart. */
const GAP_MS = 5_000;
const ATTEMPTS_MIN = 3;
const SPAN_MS_MIN = 30_000;
/** Two generations are kept, so a key is remembered until at least this many others have had a drop. */
export const GENERATION_KEYS = 8_192;

interface Attempts {
  readonly deletedAt: number;
  readonly firstAt: number;
  lastAt: number;
  count: number;
}

export class RepeatedDrops {
  /** By the hash of the ID. The time of the deletion tells apart keys with the same hash. */
  #recent = new Map<number, Attempts>();
  #older = new Map<number, Attempts>();

  /** Records a drop, and returns whether the key's drops since its deletion count as repeated. */
  add(idHash: number, deletedAt: number, timeMs: number): boolean {
    const known = this.#recent.get(idHash) ?? this.#older.get(idHash);
    const attempts = known?.deletedAt === deletedAt ? known : { deletedAt, firstAt: timeMs, lastAt: timeMs, count: 1 };
    if (timeMs - attempts.lastAt >= GAP_MS) {
      attempts.lastAt = timeMs;
      attempts.count += 1;
    }
    if (this.#recent.set(idHash, attempts).size >= GENERATION_KEYS) {
      this.#older = this.#recent;
      this.#recent = new Map();
    }
    return attempts.count >= ATTEMPTS_MIN && timeMs - attempts.firstAt >= SPAN_MS_MIN;
  }
}
