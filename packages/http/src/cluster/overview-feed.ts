import { setTimeout as sleep } from 'node:timers/promises';
import { problemOf } from '@holdfast/protocol';
import type { HttpBackend } from '../backend.ts';

const EVERY_MS = 1_000;

/** Streams the overview as server-sent events. It is built once a second for all subscribers, and only if any exist. */
export class OverviewFeed {
  readonly #backend: Pick<HttpBackend, 'overview'>;
  #next: Promise<string> | undefined;

  constructor(backend: Pick<HttpBackend, 'overview'>) {
    this.#backend = backend;
  }

  /** A slow reader skips updates while its connection's buffers are full. */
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

  /** Sends a failure as a comment line, because browsers treat an error response as the permanent end of the stream. */
  #event(): string {
    try {
      return `data: ${JSON.stringify(this.#backend.overview())}\n\n`;
    } catch (error) {
      return `: ${JSON.stringify(problemOf(error))}\n\n`;
    }
  }
}
