export const never = Number.POSITIVE_INFINITY;
/** Yielded by a scan after each group, so that the caller can pace itself. */
export const endOfGroup = -1;
const groupBits = 5;

/** Lower bounds of the expiry times in a sequence, one for every 32 positions. Scans skip groups with nothing due. */
export class ExpiryBounds {
  readonly #groups: number[] = [];
  /** Nothing in the sequence expires before this time. */
  earliestMs = never;

  note(position: number, expiresAt: number): void {
    if (expiresAt === never) return;
    const group = position >>> groupBits;
    while (this.#groups.length <= group) this.#groups.push(never);
    if (expiresAt < (this.#groups[group] as number)) this.#groups[group] = expiresAt;
    if (expiresAt < this.earliestMs) this.earliestMs = expiresAt;
  }

  /**
   * Yields the positions that are due, and tightens the bounds. The sequence may change while the scan is suspended.
   * @param expiryAt `never` for a position that is empty or past the end
   */
  *scan(nowMs: () => number, expiryAt: (position: number) => number): Generator<number> {
    if (this.earliestMs > nowMs()) return;
    const groups = this.#groups;
    for (let group = 0; group < groups.length; group += 1) {
      if ((groups[group] as number) > nowMs()) continue;
      const first = group << groupBits;
      const end = (group + 1) << groupBits;
      for (let position = first; position < end; position += 1) if (expiryAt(position) <= nowMs()) yield position;
      let bound = never;
      for (let position = first; position < end; position += 1) bound = Math.min(bound, expiryAt(position));
      groups[group] = bound;
      yield endOfGroup;
    }
    this.earliestMs = groups.reduce((earliest, bound) => Math.min(earliest, bound), never);
  }
}
