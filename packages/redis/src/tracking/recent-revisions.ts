import { crc32 } from 'node:zlib';

const SLOTS = 65_536;

/**
 * An upper bound for the revision at which each key last changed, in constant memory. Keys share slots by their hashes,
 * and a collision only causes a needless invalidation in a client's cache.
 */
export class RecentRevisions {
  readonly #revisions = new Float64Array(SLOTS);
  /** Any key may have changed up to this revision, because those changes were not recorded. */
  unknownUntil: number;

  constructor(unknownUntil: number) {
    this.unknownUntil = unknownUntil;
  }

  note(id: string, revision: number): void {
    const slot = crc32(id) % SLOTS;
    this.#revisions[slot] = Math.max(revision, this.#revisions[slot] ?? 0);
  }

  mayHaveChangedAfter(id: string, revision: number): boolean {
    return Math.max(this.unknownUntil, this.#revisions[crc32(id) % SLOTS] ?? 0) > revision;
  }
}
