/** Shows the progress of a long job on stderr. */
import type { ProgressSink } from '@holdfast/backup';
import { printable } from '../format.ts';
import type { Io } from '../io.ts';

const REDRAW_MS = 100;
const BAR_WIDTH = 24;
/** Without a terminal, the job is divided into this many steps, with a line printed for each. */
const STEPS = 10;

export class ProgressBar implements ProgressSink {
  readonly #io: Io;
  readonly #title: string;
  readonly #total: number;
  readonly #isShown: boolean;
  readonly #startedAtMs: number;
  #drawnAtMs = 0;
  #step = 0;

  /** @param total the estimated amount of work, in any unit */
  constructor(io: Io, title: string, total: number, isShown: boolean) {
    this.#io = io;
    this.#title = title;
    this.#total = total;
    this.#isShown = isShown;
    this.#startedAtMs = io.nowMs();
  }

  at(done: number, what: string): void {
    if (!this.#isShown) return;
    const nowMs = this.#io.nowMs();
    const part = Math.min(1, this.#total === 0 ? 1 : done / this.#total);
    if (this.#io.stderr.isTTY) {
      if (nowMs - this.#drawnAtMs < REDRAW_MS) return;
      this.#drawnAtMs = nowMs;
      const filled = Math.round(part * BAR_WIDTH);
      const bar = `${'='.repeat(filled)}${' '.repeat(BAR_WIDTH - filled)}`;
      this.#io.stderr.write(`\r${this.#title} [${bar}] ${this.#text(part, what, nowMs)}\u001b[K`);
    } else if (part < 1 && Math.floor(part * STEPS) > this.#step) {
      this.#step = Math.floor(part * STEPS);
      this.#io.stderr.write(`${this.#title} ${this.#text(part, what, nowMs)}\n`);
    }
  }

  /** Clears the progress bar's line for other output. */
  end(): void {
    if (this.#isShown && this.#io.stderr.isTTY && this.#drawnAtMs > 0) this.#io.stderr.write('\r\u001b[K');
  }

  waiting(reason: string): void {
    if (this.#isShown) this.#io.stderr.write(`${this.#title} waiting: ${printable(reason)}\n`);
  }

  #text(part: number, what: string, nowMs: number): string {
    const leftMs = part > 0 ? ((nowMs - this.#startedAtMs) * (1 - part)) / part : 0;
    return `${Math.floor(part * 100)} %  ${what}  ${Math.ceil(leftMs / 1_000)} s left`;
  }
}
