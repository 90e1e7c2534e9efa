import { Threshold } from '@holdfast/base';
import type { Failure } from '@holdfast/protocol';
import type { Clock } from '../time/clock.ts';
import type { WaitingRead } from './read-rounds.ts';

/** Each page being built holds up to a few megabytes, and takes time in every event loop iteration. */
const pagesMax = new Threshold('replica.listPagesMax', 16, [1, 1]);

const tooLate: Failure = { code: 'OVERLOADED', problem: 'this node has too many pending list requests' };

/** Limits how many requests to list sessions build their page of results at once. The others wait in order. */
export class PageQueue {
  readonly #clock: Clock;
  readonly #notReady: () => Failure | undefined;
  readonly #waiting: { readonly read: WaitingRead; readonly serve: () => Promise<void> }[] = [];
  #running = 0;

  constructor(clock: Clock, notReady: () => Failure | undefined) {
    this.#clock = clock;
    this.#notReady = notReady;
  }

  /** @param serve answers the read, and does not reject */
  add(read: WaitingRead, serve: () => Promise<void>): void {
    if (pagesMax.isReachedBy(this.#running)) this.#waiting.push({ read, serve });
    else this.#start(serve);
  }

  #start(serve: () => Promise<void>): void {
    this.#running += 1;
    void serve().then(this.#finished);
  }

  readonly #finished = (): void => {
    this.#running -= 1;
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      const { read, serve } = next;
      const failure = read.deadlineMs <= this.#clock.monotonicMs() ? tooLate : this.#notReady();
      if (failure === undefined) {
        this.#start(serve);
        return;
      }
      read.target.fail(read.number, failure);
    }
  };
}
