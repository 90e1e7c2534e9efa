import { Threshold } from '@holdfast/base';
import { type Segment, writeFloor } from './log-segment.ts';

const syncsPerFloor = new Threshold('storage.syncsPerFloor', 64, [1, 4]);

/**
 * Decides when the floor in the segment header is rewritten. Records state their floors too, but damage at the end of the
 * log takes those with it, and would look like a torn write.
 */
export class FloorSchedule {
  /** No record up to this sequence needs a later floor. */
  #covered: number;
  #syncs = 0;
  #isDue = false;

  constructor(covered: number) {
    this.#covered = covered;
  }

  /** Lets the floor share the sync of other records. */
  beforeSync(active: Segment, floor: number): void {
    this.#syncs += 1;
    if (syncsPerFloor.isReachedBy(this.#syncs)) this.#syncs = 0;
    if (this.#isDue || this.#syncs === 0) this.write(active, floor);
  }

  write(active: Segment, floor: number): void {
    writeFloor(active, floor);
    this.#covered = Math.max(this.#covered, floor);
    this.#isDue = false;
  }

  /** @returns whether the floor has waited for a sync since the previous call. The caller then appends an empty record. */
  poll(floor: number, isIdle: boolean): boolean {
    const isOverdue = this.#isDue && isIdle;
    if (isOverdue) this.#covered = floor + 1;
    this.#isDue ||= floor > this.#covered;
    return isOverdue;
  }
}
