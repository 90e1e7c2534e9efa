import { BoundedCache } from '../bounded-cache.ts';
import type { Peers } from './peers.ts';

export interface ScanPosition {
  /** SCAN lists the stored keys under each prefix that its pattern can match. This is the current prefix's index. */
  readonly prefix: number;
  /** Where the listing of that prefix resumes. It is valid on every node, and only for that prefix. */
  readonly cursor: string | null;
}

const CACHE_BYTES_MAX = 8 * 1_048_576;
const OVERHEAD_BYTES = 256;
/**
 * Each node issues cursors from a random range of this size. The first range is reserved for SCAN in scripts and
 * transactions. All cursors stay below 2^53, because some clients keep them in doubles.
 */
const CURSORS_PER_NODE = 2 ** 32;

/** Maps numeric SCAN cursors to scan positions. A node asks its peers about a cursor that it did not issue. */
export class ScanCursors {
  /** RANDOMKEY also keeps its positions here, under names. */
  readonly cache = new BoundedCache<number | string, ScanPosition>(
    CACHE_BYTES_MAX,
    ({ cursor }) => OVERHEAD_BYTES + (cursor?.length ?? 0),
  );
  readonly #peers: Peers;
  readonly #first: number;
  #issued = 0;

  /** @param random in [0, 1) */
  constructor(peers: Peers, random: number) {
    this.#peers = peers;
    this.#first = (Math.floor(random * 2 ** 20) + 1) * CURSORS_PER_NODE;
  }

  /**
   * Returns a new cursor. A scan whose cursor was lost may start over, but only once. The cursor's lowest bit records
   * whether it has.
   */
  issue(position: ScanPosition, hasRestarted: boolean): number {
    const number = this.#first + ((2 * this.#issued++) % CURSORS_PER_NODE) + Number(hasRestarted);
    this.cache.set(number, position);
    return number;
  }

  async find(number: number): Promise<ScanPosition | undefined> {
    const local = this.cache.get(number);
    if (local !== undefined || !Number.isSafeInteger(number)) return local;
    const response = await this.#peers.find(['cursor', number]);
    return response && { prefix: response.integer('prefix'), cursor: response.textOrNull('cursor') };
  }
}
