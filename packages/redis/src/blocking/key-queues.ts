import { createHash } from 'node:crypto';
import { HASHED_LENGTH_MAX } from '@holdfast/protocol';
import type { BlockingPop } from '../commands/call.ts';

export interface KeyQueue<Waiter> {
  readonly id: string;
  readonly type: BlockingPop['type'];
  /** In the order of arrival. */
  readonly waiters: Set<Waiter>;
}

/** The keys that have waiters, and which of them may have elements. */
export class KeyQueues<Waiter> {
  /** The queues whose keys may have changed since they were last read. */
  readonly changed = new Set<KeyQueue<Waiter>>();
  readonly #byType: Record<BlockingPop['type'], Map<string, KeyQueue<Waiter>>> = {
    list: new Map(),
    zset: new Map(),
    stream: new Map(),
  };

  get isEmpty(): boolean {
    return this.#byType.list.size + this.#byType.zset.size + this.#byType.stream.size === 0;
  }

  /** Returns one queue per distinct key, creating missing queues. The caller must add its waiter to each. */
  of({ type, ids }: BlockingPop): KeyQueue<Waiter>[] {
    const queues = new Set<KeyQueue<Waiter>>();
    for (const id of ids) {
      const name = nameOf(id);
      const queue = this.#byType[type].get(name) ?? { id, type, waiters: new Set() };
      this.#byType[type].set(name, queue);
      queues.add(queue);
    }
    return [...queues];
  }

  leave(waiter: Waiter, queues: readonly KeyQueue<Waiter>[]): void {
    for (const queue of queues) {
      queue.waiters.delete(waiter);
      if (queue.waiters.size > 0) continue;
      this.#byType[queue.type].delete(nameOf(queue.id));
      this.changed.delete(queue);
    }
  }

  markChanged(queue: KeyQueue<Waiter> | undefined): void {
    if (queue !== undefined && queue.waiters.size > 0) this.changed.add(queue);
  }

  markKeyChanged(id: string): void {
    const name = nameOf(id);
    this.markChanged(this.#byType.list.get(name));
    this.markChanged(this.#byType.zset.get(name));
    this.markChanged(this.#byType.stream.get(name));
  }

  markAllChanged(): void {
    for (const queues of Object.values(this.#byType)) for (const queue of queues.values()) this.changed.add(queue);
  }
}

function nameOf(id: string): string {
  return id.length <= HASHED_LENGTH_MAX ? id : createHash('sha512').update(id).digest('base64');
}
