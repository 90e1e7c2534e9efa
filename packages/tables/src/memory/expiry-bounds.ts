export const NEVER = Number.POSITIVE_INFINITY;
/** `ExpiryBounds.scan` yields this after each group of 32 positions that it examines, so that the caller can pause. */
export const END_OF_GROUP = -1;
const GROUP_BITS = 5;

/** For a list of rows, keeps a lower bound on the expiry times of each group of 32. Scans skip groups with nothing due. */
export class ExpiryBounds {
  readonly #groups: number[] = [];
  /** No row in the list expires before this time. */
  earliestMs = NEVER;

  note(position: number, expiresAt: number): void {
    if (expiresAt === NEVER) return;
    const group = position >>> GROUP_BITS;
    while (this.#groups.length <= group) this.#groups.push(NEVER);
    if (expiresAt < (this.#groups[group] as number)) this.#groups[group] = expiresAt;
    if (expiresAt < this.earliestMs) this.earliestMs = expiresAt;
  }

  /**
   * Yields the positions of expired rows, and tightens the bounds. The list may change while the scan is suspended.
   * @param expiryAt must return `NEVER` for a position that is empty or past the end
   */
  *scan(nowMs: () => number, expiryAt: (position: number) => number): Generator<number> {
    if (this.earliestMs > nowMs()) return;
    const groups = this.#groups;
    for (let group = 0; group < groups.length; group += 1) {
      if ((groups[group] as number) > nowMs()) continue;
      const first = group << GROUP_BITS;
      const end = (group + 1) << GROUP_BITS;
      for (let position = first; position < end; position += 1) if (expiryAt(position) <= nowMs()) yield position;
      let bound = NEVER;
      for (let position = first; position < end; position += 1) bound = Math.min(bound, expiryAt(position));
      groups[group] = bound;
      yield END_OF_GROUP;
    }
    this.earliestMs = groups.reduce((earliest, bound) => Math.min(earliest, bound), NEVER);
  }
}
