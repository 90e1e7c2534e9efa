import { stat } from 'node:fs/promises';
import type { Logger } from '@holdfast/base';
import { problemOf } from '@holdfast/protocol';
import type { Clock, Timer } from '@holdfast/replica';
import { describeStorageFailure, readKeyFile, StorageError } from '@holdfast/storage';

const POLL_MS = 5_000;

/** Checks that the node could restart with its encryption key file. Keys are cached, so a broken file could go unnoticed. */
export class KeyFileWatch {
  problem: string | undefined;
  readonly #file: string;
  readonly #keysInUse: () => readonly string[];
  readonly #log: Logger;
  #lastResult: string | undefined;
  #timer: Timer | undefined;

  constructor(file: string, keysInUse: () => readonly string[], log: Logger) {
    this.#file = file;
    this.#keysInUse = keysInUse;
    this.#log = log;
  }

  start(clock: Clock): void {
    this.#timer = clock.after(POLL_MS, async () => {
      await this.poll();
      if (this.#timer !== undefined) this.start(clock);
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Reports a result only if two polls in a row agree, because one may have read a partly written file. */
  async poll(): Promise<void> {
    const result = await this.#check().catch((error: unknown) =>
      error instanceof StorageError ? describeStorageFailure(error.failure) : problemOf(error),
    );
    const isStable = result === this.#lastResult;
    this.#lastResult = result;
    if (!isStable || result === this.problem) return;
    this.problem = result;
    if (result !== undefined) this.#log('warn', `this node could not restart with its key file: ${result}`);
  }

  async #check(): Promise<string | undefined> {
    // Skip special files such as pipes, which can be read only once.
    const stats = await stat(this.#file).catch(() => undefined);
    if (stats !== undefined && !stats.isFile() && !stats.isDirectory()) return undefined;
    const keys = await readKeyFile(this.#file);
    const missing = this.#keysInUse().find((id) => keys.every((key) => key.id !== id));
    return missing && `${this.#file} lacks the key ${missing}, which still encrypts data`;
  }
}
