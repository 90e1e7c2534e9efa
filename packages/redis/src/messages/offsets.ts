import type { MessageId } from '@holdfast/protocol';

const PUBLISHERS_MAX = 4_096;
/**
 * No real publisher has this name. When a proxy resumes its subscriptions, it sends the node its `Offsets`, plus an
 * entry with this name, whose `number` is the milliseconds since the proxy subscribed.
 */
export const SUBSCRIBED_MS = '';

/** The last message number of each publisher. The least recently active publishers are evicted. */
export class Offsets {
  readonly #entries = new Map<string, { number: number; readonly generation: number }>();
  /**
   * Incremented for each new publisher. An active publisher's entry moves to the end of the Map to avoid eviction. That
   * is slow in a large Map, so an entry moves once per generation, instead of for every message.
   */
  #generation = 0;

  constructor(ids: readonly MessageId[] = []) {
    for (const id of ids) this.advance(id);
  }

  get size(): number {
    return this.#entries.size;
  }

  get ids(): MessageId[] {
    return [...this.#entries].map(([publisher, { number }]) => ({ publisher, number }));
  }

  of(publisher: string): number {
    return this.#entries.get(publisher)?.number ?? 0;
  }

  /** Returns false if this message or a later one was already seen. */
  advance({ publisher, number }: MessageId): boolean {
    const entry = this.#entries.get(publisher);
    if (number <= (entry?.number ?? 0)) return false;
    if (entry?.generation === this.#generation) {
      entry.number = number;
      return true;
    }
    if (entry === undefined) this.#generation += 1;
    this.#entries.delete(publisher);
    this.#entries.set(publisher, { number, generation: this.#generation });
    if (this.#entries.size > PUBLISHERS_MAX) this.#entries.delete(this.#entries.keys().next().value as string);
    return true;
  }
}
