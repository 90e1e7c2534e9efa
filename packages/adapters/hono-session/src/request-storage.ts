import { type ReadSession, SaveChain, type SessionFields, type SessionStore } from '@holdfast/session-store';

export interface RequestSettings {
  readonly ttlMs: number;
  readonly disableTouch: boolean;
}

/**
 * The storage of one request. @hono/session does not await its writes, so `settle` awaits them at the end of the
 * request. Repeated reads of a session return the same state.
 */
export class RequestStorage {
  readonly #store: SessionStore;
  readonly #settings: RequestSettings;
  /** Holds promises, so that concurrent reads share one result. */
  readonly #reads = new Map<string, Promise<ReadSession | undefined>>();
  readonly #chains = new Map<string, SaveChain>();
  readonly #written = new Set<string>();
  readonly #writes: Promise<unknown>[] = [];

  constructor(store: SessionStore, settings: RequestSettings) {
    this.#store = store;
    this.#settings = settings;
  }

  get isUnused(): boolean {
    return this.#reads.size + this.#written.size === 0;
  }

  async get(sessionId: string): Promise<SessionFields | null> {
    if (!this.#reads.has(sessionId)) this.#reads.set(sessionId, this.#read(sessionId));
    const found = await this.#reads.get(sessionId);
    // Return a copy, so that the request's changes take effect only through `set`.
    return found === undefined ? null : structuredClone(found.fields);
  }

  set(sessionId: string, session: SessionFields): void {
    const { ttlMs } = this.#settings;
    this.#write(sessionId, this.#store.save(sessionId, session, ttlMs, this.#chainOf(sessionId)));
  }

  delete(sessionId: string): void {
    this.#write(sessionId, this.#store.destroy(sessionId));
  }

  /** Deletes the sessions that were read. Later reads miss them, so @hono/session chooses a new ID. */
  deleteRead(): void {
    for (const sessionId of this.#reads.keys()) {
      this.delete(sessionId);
      this.#reads.set(sessionId, Promise.resolve(undefined));
    }
  }

  /**
   * Awaits all writes. Unless `disableTouch` is set, also resets the time to live of sessions that were only read.
   * @throws {RequestError}
   */
  async settle(): Promise<void> {
    const { ttlMs, disableTouch } = this.#settings;
    const unwritten = disableTouch ? [] : [...this.#chains].filter(([id]) => !this.#written.has(id));
    await Promise.all([...this.#writes, ...unwritten.map(([id, chain]) => this.#store.touch(id, ttlMs, chain))]);
  }

  async #read(sessionId: string): Promise<ReadSession | undefined> {
    try {
      const found = await this.#store.read(sessionId);
      if (found !== undefined) this.#chains.set(sessionId, new SaveChain(sessionId, found.baseline));
      return found;
    } catch (error) {
      // The request has seen no state yet, so it may try again.
      this.#reads.delete(sessionId);
      throw error;
    }
  }

  #chainOf(sessionId: string): SaveChain {
    const chain = this.#chains.get(sessionId) ?? new SaveChain(sessionId);
    this.#chains.set(sessionId, chain);
    return chain;
  }

  #write(sessionId: string, write: Promise<unknown>): void {
    this.#written.add(sessionId);
    this.#writes.push(write);
    // Avoid an unhandled rejection. `settle` reports the error, unless the request fails first.
    write.catch(() => {});
  }
}
