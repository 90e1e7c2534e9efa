/** Handles stop requests: signals, and the exit of `holdfast dev` or the package runner that started this process. */
import { isatty } from 'node:tty';
import { exitCodes } from './exit-codes.ts';
import type { StopReason } from './io.ts';
import { onRunnerEnd } from './package-runner.ts';

/** Signals within this time count as one request: Ctrl-C reaches every process of a terminal, and npm also forwards it. */
const DEBOUNCE_MS = 500;

export class StopSignals {
  #listener: ((reason: StopReason) => void) | undefined;
  #requestedAtMs: number | undefined;
  #isHungUp = false;
  #onRequested = (): void => {};
  /** Resolves at the first stop request. */
  readonly requested = new Promise<void>((resolve) => {
    this.#onRequested = resolve;
  });

  constructor() {
    // Checked now, because a closed terminal is no longer reported as a TTY.
    const hasTerminal = isatty(0);
    process.on('SIGINT', () => {
      // Children of `holdfast dev`, which have an IPC channel, get Ctrl-C too, but their parent decides when they stop.
      if (!process.channel) this.#requestStop('SIGINT', exitCodes.interrupted);
    });
    process.on('SIGTERM', () => this.#requestStop('SIGTERM', exitCodes.terminated));
    process.on('SIGHUP', () => {
      // nohup makes a process ignore SIGHUP, but Node.js resets that. So ignore the signal here if stdin is not a
      // terminal, which suggests nohup.
      this.#isHungUp = !hasTerminal;
      if (!this.#isHungUp) this.#requestStop('SIGHUP', exitCodes.hungUp);
    });
  }

  get isRequested(): boolean {
    return this.#requestedAtMs !== undefined;
  }

  /** Routes the first stop request to `listener` instead of ending the process. A second request exits at once. */
  listen(listener: (reason: StopReason) => void): void {
    this.#listener = listener;
    // An IPC channel means that `holdfast dev` started this process, which must stop when that parent dies.
    if (process.channel) {
      process.once('disconnect', () => this.#requestStop('parent gone', exitCodes.ok));
      process.on('message', (message) => {
        if (message === 'SIGTERM') this.#requestStop('SIGTERM', exitCodes.terminated);
      });
    } else {
      onRunnerEnd(() => {
        // If SIGHUP was ignored (nohup), the package runner, such as npx, ended because the terminal closed. This
        // process should keep running.
        if (!this.#isHungUp) this.#requestStop('parent gone', exitCodes.ok);
      });
    }
  }

  #requestStop(reason: StopReason, exitCode: number): void {
    const isFirst = this.#requestedAtMs === undefined;
    const sinceMs = performance.now() - (this.#requestedAtMs ?? 0);
    if (isFirst) this.#requestedAtMs = performance.now();
    this.#onRequested();
    if (isFirst && this.#listener !== undefined) this.#listener(reason);
    // The parent's exit does not count as a second request.
    else if (isFirst || (sinceMs > DEBOUNCE_MS && reason !== 'parent gone')) process.exit(exitCode);
  }
}
