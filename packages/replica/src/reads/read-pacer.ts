import { Threshold } from '@holdfast/base';
import type { Failure } from '@holdfast/protocol';
import type { Clock } from '../time/clock.ts';
import type { WaitingRead } from './read-rounds.ts';

/** Large reads yield to the event loop after this many bytes. */
const sliceBytes = new Threshold('replica.readSliceBytes', 4 * 1_048_576, [1, 2_048]);
/** Smaller reads never wait, and are not counted. */
const SMALL_SHARE = 1 / 1_024;

const tooLate: Failure = { code: 'OVERLOADED', problem: 'this node has too many pending reads of large values' };

interface PostponedRead {
  readonly read: WaitingRead;
  readonly sizeBytes: number;
  readonly serve: () => void;
}

/**
 * Bounds the data that reads copy in one turn of the event loop. Between turns, replies reach their connections, where
 * the memory budget sees them. Any state at or after a read's index will do, so a read may be postponed.
 */
export class ReadPacer {
  readonly #clock: Clock;
  readonly #notReady: () => Failure | undefined;
  readonly #postponed: PostponedRead[] = [];
  #spentBytes = 0;
  #isScheduled = false;

  constructor(clock: Clock, notReady: () => Failure | undefined) {
    this.#clock = clock;
    this.#notReady = notReady;
  }

  mustWait(sizeBytes: number): boolean {
    return sizeBytes >= SMALL_SHARE * sliceBytes.value && sliceBytes.isReachedBy(this.#spentBytes);
  }

  spend(sizeBytes: number): void {
    if (sizeBytes < SMALL_SHARE * sliceBytes.value) return;
    this.#spentBytes += sizeBytes;
    // Early, so that steady traffic never has to wait for the timer.
    if (this.#isScheduled || 2 * this.#spentBytes < sliceBytes.value) return;
    this.#isScheduled = true;
    this.#clock.after(0, this.#resume);
  }

  /** Only while `mustWait`. Smaller reads go first, so that a backlog of huge values does not hold up sessions. */
  postpone(read: WaitingRead, sizeBytes: number, serve: () => void): void {
    this.#postponed.push({ read, sizeBytes, serve });
  }

  readonly #resume = (): void => {
    this.#isScheduled = false;
    this.#spentBytes = 0;
    const nowMs = this.#clock.monotonicMs();
    for (const postponed of this.#postponed.splice(0).sort((a, b) => a.sizeBytes - b.sizeBytes)) {
      const { read, serve } = postponed;
      const failure = read.deadlineMs <= nowMs ? tooLate : this.#notReady();
      if (failure !== undefined) read.target.fail(read.number, failure);
      else if (sliceBytes.isReachedBy(this.#spentBytes)) this.#postponed.push(postponed);
      else serve();
    }
  };
}
