/** Handles stop requests: signals, and the exit of the parent process. */
import { isatty } from 'node:tty';
import { exitCodes } from './exit-codes.ts';
import type { StopReason } from './io.ts';
import { onRunnerEnd } from './package-runner.ts';

/** Signals within this time count as one request: Ctrl-C reaches every process of a terminal, and npm also forwards it. */
const oneAskMs = 500;

export class StopSignals {
  #listener: ((reason: StopReason) => void) | undefined;
  #askedAtMs: number | undefined;
  #isHungUp = false;
  #onAsked = (): void => {};
  /** Resolves at the first stop request. */
  readonly asked = new Promise<void>((resolve) => {
    this.#onAsked = resolve;
  });

  constructor() {
    // Checked now, because a closed terminal is no longer reported as a TTY.
    const hasTerminal = isatty(0);
    process.on('SIGINT', () => {
      // Ctrl-C reaches the children of `dev` too; their parent decides when they stop.
      if (!process.channel) this.#ask('SIGINT', exitCodes.interrupted);
    });
    process.on('SIGTERM', () => this.#ask('SIGTERM', exitCodes.terminated));
    process.on('SIGHUP', () => {
      // Node.js resets the SIGHUP handling that nohup sets, so nohup is recognized by stdin not being a terminal.
      this.#isHungUp = !hasTerminal;
      if (!this.#isHungUp) this.#ask('SIGHUP', exitCodes.hungUp);
    });
  }

  get isAsked(): boolean {
    return this.#askedAtMs !== undefined;
  }

  /** Routes the first stop request to `listener` instead of ending the process. A second request exits at once. */
  listen(listener: (reason: StopReason) => void): void {
    this.#listener = listener;
    // Started by `dev`: do not outlive it, however it died.
    if (process.channel) {
      process.once('disconnect', () => this.#ask('parent gone', exitCodes.ok));
      process.on('message', (message) => {
        if (message === 'SIGTERM') this.#ask('SIGTERM', exitCodes.terminated);
      });
    } else {
      onRunnerEnd(() => {
        // Under nohup, the closing terminal also ends the package runner, which is no reason to stop.
        if (!this.#isHungUp) this.#ask('parent gone', exitCodes.ok);
      });
    }
  }

  #ask(reason: StopReason, exitCode: number): void {
    const isFirst = this.#askedAtMs === undefined;
    const sinceMs = performance.now() - (this.#askedAtMs ?? 0);
    if (isFirst) this.#askedAtMs = performance.now();
    this.#onAsked();
    if (isFirst && this.#listener !== undefined) this.#listener(reason);
    // The parent's exit does not count as a second request.
    else if (isFirst || (sinceMs > oneAskMs && reason !== 'parent gone')) process.exit(exitCode);
  }
}
