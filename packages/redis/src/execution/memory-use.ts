import { Abort } from './interruptions.ts';
import { pastByteLimit } from './problems.ts';

/** Of the values that one unit reads, writes and deletes. All of them are in memory at once. */
export const valueBytesMax = 512 * 1_048_576;
/** Of new data at one time. It is above what can be logged, because a script may delete its temporary keys. */
const newBytesMax = 64 * 1_048_576;

/** Bounds the memory of a keyspace. Sizes are approximate. */
export class MemoryUse {
  sizeBytes = 0;
  #newBytes = 0;
  #deletedBytes = 0;
  readonly #heldBytesMax: number;

  /** @param heldBytesMax a lower limit, from which deleted values are exempt: deletions must work when memory is low */
  constructor(heldBytesMax = valueBytesMax) {
    this.#heldBytesMax = heldBytesMax;
  }

  /** @throws {Abort} */
  countDeleted(sizeBytes: number): void {
    this.#deletedBytes += sizeBytes;
    this.count(sizeBytes);
  }

  /** @throws {Abort} */
  count(sizeBytes: number): void {
    this.sizeBytes += sizeBytes;
    if (this.sizeBytes <= valueBytesMax && this.sizeBytes - this.#deletedBytes <= this.#heldBytesMax) return;
    const sizeBytesMax = this.sizeBytes > valueBytesMax ? valueBytesMax : this.#heldBytesMax;
    throw new Abort(
      `ERR the values involved exceed ${sizeBytesMax} bytes, and nothing was written: use fewer keys at once`,
    );
  }

  /** Sets the size of the new data that a key or message holds. A few bytes of request can create megabytes. @throws {Abort} */
  hold(holder: { newBytes: number }, newBytes: number): void {
    this.#newBytes += newBytes - holder.newBytes;
    holder.newBytes = newBytes;
    if (this.#newBytes > newBytesMax) throw pastByteLimit();
  }
}
