/** Keeps a connection from taking further requests, for commands that must not overlap with others. */
import type { ReplyQueue } from './reply-queue.ts';

export class Barrier {
  readonly #replies: ReplyQueue;
  readonly #wake: () => void;
  /** Runs once the pending replies have been sent. */
  #next: (() => void) | undefined;
  #pauses = 0;

  /** @param wake schedules a flush of the connection, which also resumes reading */
  constructor(replies: ReplyQueue, wake: () => void) {
    this.#replies = replies;
    this.#wake = wake;
  }

  get isClosed(): boolean {
    return this.#next !== undefined || this.#pauses > 0;
  }

  get awaitsReplies(): boolean {
    return this.#next !== undefined;
  }

  /** Stays closed until the pending replies have been sent, and then calls `next`, which may close it again. */
  afterReplies(next = (): void => {}): void {
    this.#next = next;
    if (this.#replies.length === 0) this.#wake();
  }

  /** Stays closed until `work` has succeeded or failed. */
  during(work: Promise<unknown>): void {
    this.#pauses += 1;
    const resume = (): void => {
      this.#pauses -= 1;
      this.#wake();
    };
    work.then(resume, resume);
  }

  onFlushed(): void {
    const next = this.#next;
    if (next === undefined || this.#replies.length > 0) return;
    this.cancel();
    next();
  }

  /** Drops what waits for the pending replies. */
  cancel(): void {
    this.#next = undefined;
  }
}
