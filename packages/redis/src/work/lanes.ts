import { PassingMap } from '@holdfast/base';

/** What is done with some keys. */
export interface Job {
  /** Each once. */
  readonly ids: readonly string[];
  /** Whether it may be worked out together with others of its key. */
  readonly isBatched: boolean;
  /** Keys for which others are before it. */
  blockers: number;
}

/**
 * Keeps what is done with one key in the order it was asked for, whoever asked. What waits for the same key is handed out
 * together: a key that many change at once costs one write for all of them.
 */
export class Lanes<J extends Job> {
  /** By key, the first of them at work. */
  readonly #lanes = new PassingMap<string, J[]>();
  readonly #work: (jobs: readonly J[], onDone: () => void) => void;
  readonly #soon: (run: () => void) => void;
  #ready: J[] = [];

  /** @param work never fails, and calls `onDone` once, at once or later */
  constructor(soon: (run: () => void) => void, work: (jobs: readonly J[], onDone: () => void) => void) {
    this.#soon = soon;
    this.#work = work;
  }

  enter(job: J): void {
    for (const id of job.ids) {
      const lane = this.#lanes.get(id);
      if (lane === undefined) this.#lanes.set(id, [job]);
      else {
        lane.push(job);
        job.blockers += 1;
      }
    }
    if (job.blockers === 0) this.#makeReady(job);
  }

  #makeReady(job: J): void {
    // At the end of the turn: what else comes in it may be for the same key.
    if (this.#ready.length === 0) this.#soon(this.#begin);
    this.#ready.push(job);
  }

  readonly #begin = (): void => {
    const ready = this.#ready;
    this.#ready = [];
    for (const job of ready) {
      const jobs = this.#withFollowers(job);
      this.#work(jobs, () => this.#leave(jobs));
    }
  };

  #withFollowers(job: J): readonly J[] {
    const id = job.ids[0];
    if (!job.isBatched || id === undefined) return [job];
    const lane = this.#lanes.get(id) ?? [job];
    let count = 1;
    while (lane[count]?.isBatched === true) count += 1;
    return lane.slice(0, count);
  }

  #leave(jobs: readonly J[]): void {
    for (const id of jobs[0]?.ids ?? []) {
      const lane = this.#lanes.get(id);
      const next = lane?.[jobs.length];
      if (next !== undefined) lane?.splice(0, jobs.length);
      if (next === undefined) this.#lanes.delete(id);
      else if (--next.blockers === 0) this.#makeReady(next);
    }
  }
}
