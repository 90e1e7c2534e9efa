/** Asks to stop: signals, and the end of whoever runs this process. */
import { isatty } from 'node:tty';
import { exitCodes } from './exit-codes.ts';
import type { StopReason } from './io.ts';
import { onRunnerEnd } from './package-runner.ts';

/**
 * Signals within this time are one ask: Ctrl-C reaches every process of a terminal, and npm passes on what it gets.
 */
const oneAskMs = 500;

export class StopSignals {
  #listener: ((reason: StopReason) => void) | undefined;
  #askedAtMs: number | undefined;
  #isHungUp = false;
  #onAsked = (): void => {};
  /** Resolves at the first ask. */
  readonly asked = new Promise<void>((resolve) => {
    this.#onAsked = resolve;
  });

  constructor() {
    // Asked now: one that was closed is none any more.
    const hasTerminal = isatty(0);
    process.on('SIGINT', () => {
      // Ctrl-C reaches the children of `dev` too; their parent decides when they stop.
      if (!process.channel) this.#ask('SIGINT', exitCodes.interrupted);
    });
    process.on('SIGTERM', () => this.#ask('SIGTERM', exitCodes.terminated));
    process.on('SIGHUP', () => {
      // Node.js undoes what nohup has set. What it leaves is that no terminal is read.
      this.#isHungUp = !hasTerminal;
      if (!this.#isHungUp) this.#ask('SIGHUP', exitCodes.hungUp);
    });
  }

  /** Whether it was asked to stop. */
  get isAsked(): boolean {
    return this.#askedAtMs !== undefined;
  }

  /** From now on the first ask comes here instead of ending the process. A second one ends it at once. */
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
        // The terminal that closed has ended it too.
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
    // The end of a parent is no second wish.
    else if (isFirst || (sinceMs > oneAskMs && reason !== 'parent gone')) process.exit(exitCode);
  }
}
