import { setTimeout as sleep } from 'node:timers/promises';
import { problemOf } from '@holdfast/protocol';
import type { HttpBackend } from '../backend.ts';

const EVERY_MS = 1_000;

/** The overview as server-sent events: made once a second for all who listen, and not at all while nobody does. */
export class OverviewFeed {
  readonly #backend: Pick<HttpBackend, 'overview'>;
  #next: Promise<string> | undefined;

  constructor(backend: Pick<HttpBackend, 'overview'>) {
    this.#backend = backend;
  }

  /** Whoever reads slowly is told less often, and always the newest. */
  async *follow(signal: AbortSignal): AsyncGenerator<string> {
    yield this.#event();
    while (!signal.aborted) yield await this.#nextEvent();
  }

  #nextEvent(): Promise<string> {
    this.#next ??= sleep(EVERY_MS, undefined, { ref: false }).then(() => {
      this.#next = undefined;
      return this.#event();
    });
    return this.#next;
  }

  /** A comment while there is nothing to tell: an error would end the stream for good, as browsers take it. */
  #event(): string {
    try {
      return `data: ${JSON.stringify(this.#backend.overview())}\n\n`;
    } catch (error) {
      return `: ${JSON.stringify(problemOf(error))}\n\n`;
    }
  }
}
