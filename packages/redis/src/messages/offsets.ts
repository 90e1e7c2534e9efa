import type { MessageId } from '@holdfast/protocol';

const PUBLISHERS_MAX = 4_096;

/** The number of the last message of each publisher. Those that have been silent the longest are forgotten. */
export class Offsets {
  readonly #numbers = new Map<string, number>();

  constructor(ids: readonly MessageId[] = []) {
    for (const id of ids) this.advance(id);
  }

  get size(): number {
    return this.#numbers.size;
  }

  get ids(): MessageId[] {
    return [...this.#numbers].map(([publisher, number]) => ({ publisher, number }));
  }

  /** 0 for an unknown publisher. */
  of(publisher: string): number {
    return this.#numbers.get(publisher) ?? 0;
  }

  /** Returns false if this message or a later one has passed already. */
  advance({ publisher, number }: MessageId): boolean {
    if (number <= this.of(publisher)) return false;
    this.#numbers.delete(publisher);
    this.#numbers.set(publisher, number);
    if (this.#numbers.size > PUBLISHERS_MAX) this.#numbers.delete(this.#numbers.keys().next().value as string);
    return true;
  }
}
