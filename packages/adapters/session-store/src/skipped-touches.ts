import type { Baseline } from './baseline.ts';

/** Beyond this limit, the oldest entries are evicted. Their sessions then report a slightly early expiry. */
const SESSIONS_MAX = 10_000;

/**
 * A touch (a TTL refresh) is skipped if it would barely move a session's expiry. This class remembers those touches, so
 * that reads in this process still report the extended expiry.
 */
export class SkippedTouches {
  readonly #ends = new Map<string, { readonly expiresAt: number | null; readonly endsAt: number }>();

  note(baseline: Baseline, ttlMs: number | null): void {
    const { id, expiresAt } = baseline;
    if (ttlMs === null) return;
    // Reinsert the entry, to keep the map ordered by age.
    this.#ends.delete(id);
    this.#ends.set(id, { expiresAt, endsAt: baseline.endIfTouched(ttlMs) });
    const [oldest] = this.#ends.keys();
    if (this.#ends.size > SESSIONS_MAX && oldest !== undefined) this.#ends.delete(oldest);
  }

  /** Returns a session's expiry by the cluster's clock, including skipped touches; null for no expiry. */
  endOf({ id, expiresAt }: Pick<Baseline, 'id' | 'expiresAt'>): number | null {
    const skipped = this.#ends.get(id);
    if (skipped === undefined) return expiresAt;
    if (skipped.expiresAt === expiresAt) return skipped.endsAt;
    // A real touch or save has since moved the expiry.
    this.#ends.delete(id);
    return expiresAt;
  }
}
