import { Threshold } from '@holdfast/base';
import { type Segment, writeFloor } from './log-segment.ts';

const syncsPerFloor = new Threshold('storage.syncsPerFloor', 64, [1, 4]);

/**
 * Decides when to rewrite the floor, the highest record sequence known to be durable, in the segment header. Records
 * carry the floor too, but damage at the end of the log destroys those copies, and would then look like a torn write.
 */
export class FloorSchedule {
  /** Records up to this sequence need no further update of the header's floor. */
  #covered: number;
  #syncs = 0;
  #isDue = false;

  constructor(covered: number) {
    this.#covered = covered;
  }

  /** Writes the floor (the last durable sequence) to the header if an update is due, so that the coming sync covers it. */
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

  /**
   * Call periodically. Schedules an advanced floor to be written with the next sync.
   * @returns true if the log is idle and that sync has not come. The caller then forces one with an empty record.
   */
  poll(floor: number, isIdle: boolean): boolean {
    const isOverdue = this.#isDue && isIdle;
    if (isOverdue) this.#covered = floor + 1;
    this.#isDue ||= floor > this.#covered;
    return isOverdue;
  }
}
