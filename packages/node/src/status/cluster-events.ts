import type { Logger } from '@holdfast/base';
import type { ClusterEvent } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';

const KEPT = 100;

type Fields = Parameters<Logger>[2];

/** The latest cluster events that this node has seen, newest first. Each is also logged once. */
export class ClusterEvents {
  readonly #clock: Clock;
  readonly #log: Logger;
  #kept: readonly ClusterEvent[] = [];

  constructor(clock: Clock, log: Logger) {
    this.#clock = clock;
    this.#log = log;
  }

  get list(): readonly ClusterEvent[] {
    return this.#kept;
  }

  /** @param level null skips logging, for an event that another node or component logs */
  record(
    level: Parameters<Logger>[0] | null,
    kind: string,
    text: string,
    detail: string | null,
    fields?: Fields,
  ): void {
    this.#kept = [{ atMs: this.#clock.wallMs(), kind, text, detail }, ...this.#kept].slice(0, KEPT);
    if (level !== null) this.#log(level, text, { event: kind, ...fields });
  }
}
