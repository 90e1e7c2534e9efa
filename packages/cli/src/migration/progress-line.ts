/** Shows the progress of an import or export on stderr. */
import type { MigrationProgress } from '@holdfast/redis-import';
import type { Io } from '../io.ts';

const REDRAW_MS = 200;
/** Interval between lines when stderr is not a terminal. */
const LINE_MS = 10_000;

export class ProgressLine {
  readonly #io: Io;
  readonly #isShown: boolean;
  #startedAtMs: number;
  #shownAtMs = 0;
  #phase: MigrationProgress['phase'] | undefined;

  constructor(io: Io, isShown: boolean) {
    this.#io = io;
    this.#isShown = isShown;
    this.#startedAtMs = io.nowMs();
  }

  readonly show = (progress: MigrationProgress): void => {
    if (!this.#isShown) return;
    const { isTTY } = this.#io.stderr;
    const nowMs = this.#io.nowMs();
    // Restart the timer when the phase changes, so that the keys per second refer to the current phase.
    if (this.#phase !== undefined && progress.phase !== this.#phase) this.#startedAtMs = nowMs;
    const isDue = nowMs - this.#shownAtMs >= (isTTY ? REDRAW_MS : LINE_MS);
    if (!isDue && progress.phase === this.#phase) return;
    this.#shownAtMs = nowMs;
    this.#phase = progress.phase;
    const text = progress.phase === 'following' ? following(progress, nowMs) : this.#counted(progress, nowMs);
    this.#io.stderr.write(isTTY ? `\r${text}\u001b[K` : `${text}\n`);
  };

  /** Clears the line for other output. */
  end(): void {
    if (this.#isShown && this.#io.stderr.isTTY && this.#shownAtMs > 0) this.#io.stderr.write('\r\u001b[K');
  }

  #counted({ phase, done, total }: MigrationProgress, nowMs: number): string {
    const perSecond = Math.round((done * 1_000) / Math.max(1, nowMs - this.#startedAtMs));
    // `done` can exceed `total`, because keys may be added during the copy.
    const of = total === undefined ? '' : ` of ${Math.max(total, done)}`;
    return `${phase}: ${done}${of} keys, ${perSecond} per second`;
  }
}

function following({ pending, upToDateAtMs, idleSinceMs }: MigrationProgress, nowMs: number): string {
  const lag = upToDateAtMs === undefined ? '' : `, ${(Math.max(0, nowMs - upToDateAtMs) / 1_000).toFixed(1)} s behind`;
  const idleSeconds = Math.floor((nowMs - (idleSinceMs ?? nowMs)) / 1_000);
  return `following: ${pending} changed keys pending${lag}${idleSeconds > 0 ? `, no writes for ${idleSeconds} s` : ''}`;
}
