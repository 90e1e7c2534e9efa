import { Threshold } from '@holdfast/base';
import { type Segment, writeFloor } from './log-segment.ts';

const syncsPerFloor = new Threshold('storage.syncsPerFloor', 64, [1, 4]);

/**
 * Decides when to write the floor to the segment header. The floor is the sequence number of the last log record known
 * to be durable. Recovery treats an invalid record at or below the floor as damage, rather than as a torn write.
 *
 * Records store the floor too, but damage at the end of the log can destroy those copies, so the header needs its own.
 */
export class FloorSchedule {
  /** `poll` schedules an update of the header only once the floor exceeds this sequence number. */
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
   * Call periodically. If `floor` has advanced, the next sync writes it to the header.
   * @returns true if the log is idle and the header update that an earlier call scheduled is still unwritten. The
   *   caller must then append and sync an empty record, which also writes the header.
   */
  poll(floor: number, isIdle: boolean): boolean {
    const isOverdue = this.#isDue && isIdle;
    if (isOverdue) this.#covered = floor + 1;
    this.#isDue ||= floor > this.#covered;
    return isOverdue;
  }
}
