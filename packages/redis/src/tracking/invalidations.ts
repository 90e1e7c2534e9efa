import { databaseOf, keyOf } from '../values/ids.ts';

const OVERHEAD_BYTES = 64;

export interface Invalidation {
  /** The change's revision. Undefined unless exactly one write caused the invalidation. */
  readonly revision?: number | undefined;
  /** The prefix that the key matched in broadcast mode. */
  readonly prefix?: string | undefined;
}

/** The invalidations that one client has not been sent yet. */
export class Invalidations {
  sizeBytes = 0;
  isEverything = false;
  readonly #byId = new Map<string, Invalidation>();

  get isEmpty(): boolean {
    return !this.isEverything && this.#byId.size === 0;
  }

  add(id: string, invalidation: Invalidation): void {
    if (this.isEverything) return;
    const earlier = this.#byId.get(id);
    if (earlier === undefined) this.sizeBytes += OVERHEAD_BYTES + 2 * id.length;
    const isSameWrite = earlier === undefined || earlier.revision === invalidation.revision;
    this.#byId.set(id, isSameWrite ? invalidation : { prefix: invalidation.prefix ?? earlier.prefix });
  }

  /** Removes and returns the invalidations with these revisions. A key that several writes changed stays queued. */
  takeCausedBy(revisions: ReadonlySet<number>): { id: string; revision: number }[] {
    const taken: { id: string; revision: number }[] = [];
    for (const [id, { revision }] of this.#byId)
      if (revision !== undefined && revisions.has(revision)) taken.push({ id, revision });
    for (const { id } of taken) this.#byId.delete(id);
    return taken;
  }

  /** Empties the queue. As in Redis, each returned message has one key, the keys of one prefix, or null for all keys. */
  takeMessages(): (Buffer[] | null)[] {
    const messages = new Map<string | symbol, Buffer[]>();
    for (const [id, { prefix = Symbol() }] of this.#byId) {
      const key = keyOf(databaseOf(id), id);
      if (key === undefined) continue;
      if (messages.has(prefix)) messages.get(prefix)?.push(key);
      else messages.set(prefix, [key]);
    }
    const { isEverything } = this;
    this.clear();
    return isEverything ? [null] : [...messages.values()];
  }

  clear(): void {
    this.#byId.clear();
    this.sizeBytes = 0;
    this.isEverything = false;
  }
}
