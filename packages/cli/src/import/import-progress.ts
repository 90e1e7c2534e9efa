/** Shows the progress of an import on stderr. */
import type { ImportProgress } from '@holdfast/redis-import';
import type { Io } from '../io.ts';

const redrawMs = 200;
/** Interval between lines when stderr is not a terminal. */
const lineMs = 10_000;

export class ImportProgressLine {
  readonly #io: Io;
  readonly #isShown: boolean;
  #startedAtMs: number;
  #shownAtMs = 0;
  #phase: ImportProgress['phase'] | undefined;

  constructor(io: Io, isShown: boolean) {
    this.#io = io;
    this.#isShown = isShown;
    this.#startedAtMs = io.nowMs();
  }

  readonly show = (progress: ImportProgress): void => {
    if (!this.#isShown) return;
    const { isTTY } = this.#io.stderr;
    const nowMs = this.#io.nowMs();
    // The rate of a later full sync counts from its own start.
    if (progress.phase === 'following') this.#startedAtMs = nowMs;
    const isDue = nowMs - this.#shownAtMs >= (isTTY ? redrawMs : lineMs);
    // A change of phase is shown immediately.
    if (!isDue && progress.phase === this.#phase) return;
    this.#shownAtMs = nowMs;
    this.#phase = progress.phase;
    const text = progress.phase === 'copying' ? this.#copying(progress, nowMs) : following(progress, nowMs);
    this.#io.stderr.write(isTTY ? `\r${text}\u001b[K` : `${text}\n`);
  };

  /** Clears the line for other output. */
  end(): void {
    if (this.#isShown && this.#io.stderr.isTTY && this.#shownAtMs > 0) this.#io.stderr.write('\r\u001b[K');
  }

  #copying({ done, total }: ImportProgress, nowMs: number): string {
    const perSecond = Math.round((done * 1_000) / Math.max(1, nowMs - this.#startedAtMs));
    // Keys may be added during the copy.
    const of = total === undefined ? '' : ` of ${Math.max(total, done)}`;
    return `copying: ${done}${of} keys, ${perSecond} per second`;
  }
}

function following({ pending, upToDateAtMs }: ImportProgress, nowMs: number): string {
  const lag = upToDateAtMs === undefined ? '' : `, ${(Math.max(0, nowMs - upToDateAtMs) / 1_000).toFixed(1)} s behind`;
  return `following: ${pending} changed keys pending${lag}`;
}
