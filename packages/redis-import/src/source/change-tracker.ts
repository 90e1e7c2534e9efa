/** Collects changed keys through CLIENT TRACKING (Redis 6 and later), which misses SWAPDB and changes to stream metadata. */
import { PENDING_MAX } from '../migration.ts';
import type { RedisConnection } from '../redis/connection.ts';

export class ChangeTracker {
  /** Key names in latin1, oldest change first. */
  readonly #pending = new Set<string>();
  readonly #connections: RedisConnection[] = [];
  /** Set when changes may have been missed. */
  needsFullSync = true;

  /** Opens a dedicated connection to each server. */
  async start(servers: readonly RedisConnection[], prefix: Buffer): Promise<void> {
    for (const server of servers) {
      const connection = await server.track(prefix, (key) => this.#onChange(key));
      if (connection === undefined) {
        this.close();
        this.#connections.length = 0;
        return;
      }
      this.#connections.push(connection);
    }
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }

  /** False if any server of the source does not support or permit tracking. */
  get isActive(): boolean {
    return this.#connections.length > 0;
  }

  get size(): number {
    return this.#pending.size;
  }

  /**
   * Waits for the invalidations of all writes acknowledged so far. Redis sends invalidations after the replies of the
   * same event loop iteration, so they may follow the first PING's reply, but precede the second's. A denied PING works
   * too.
   */
  async flush(): Promise<void> {
    const ping = () => Promise.all(this.#connections.map((connection) => connection.tryCall(['PING'])));
    await ping();
    await ping();
  }

  /** Removes and returns the oldest keys. */
  take(count: number): Buffer[] {
    const keys: Buffer[] = [];
    for (const name of this.#pending) {
      if (keys.length === count) break;
      this.#pending.delete(name);
      keys.push(Buffer.from(name, 'latin1'));
    }
    return keys;
  }

  /** Called at the start of a full sync, which covers all earlier changes. */
  reset(): void {
    this.#pending.clear();
    this.needsFullSync = false;
  }

  #onChange(key: Buffer | null): void {
    if (this.needsFullSync) return;
    if (key !== null && this.#pending.size < PENDING_MAX) this.#pending.add(key.toString('latin1'));
    else {
      this.#pending.clear();
      this.needsFullSync = true;
    }
  }
}
