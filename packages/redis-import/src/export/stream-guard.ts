/**
 * Protects streams that applications wrote to the target, because users may have left their job queues in Redis. An
 * export deletes a stream, or overwrites it with another stream, only if an export of the same cluster and scope wrote
 * it. `mayReplace` turns this protection off.
 */
import type { RedisConnection } from '../redis/connection.ts';
import { scanKeys } from '../redis/scan.ts';
import { countKeys } from '../redis/server.ts';
import { databasesIn, type Scope } from '../scope.ts';
import type { TargetGuard } from './target-guard.ts';

export class StreamGuard {
  /** The IDs of the sessions that this run last wrote to Redis as streams. */
  readonly written = new Set<string>();
  readonly #guard: TargetGuard;
  readonly #mayReplace: boolean;
  #foundNone = false;

  constructor(guard: TargetGuard, mayReplace: boolean) {
    this.#guard = guard;
    this.#mayReplace = mayReplace;
  }

  /** Whether every selected stream of the target may be changed. */
  get ownsAll(): boolean {
    return this.#mayReplace || (this.#foundNone && !this.#guard.hasForeignWrites && this.#guard.blindSpots.size === 0);
  }

  /** Checks whether the target has streams that this export did not write. Call before the first write. */
  async inspect(connection: RedisConnection, scope: Scope): Promise<void> {
    this.#foundNone = true;
    if (this.#mayReplace || (await this.#guard.hasReceipt(connection, 'streams'))) return;
    for (const database of (await countKeys(connection, scope.database)).keys()) {
      if (!databasesIn(scope).includes(database)) continue;
      await connection.select(database);
      for await (const page of scanKeys(connection, scope.prefix)) {
        const keys = page.map((key) => ({ key }));
        this.#foundNone = (await streamsAmong(connection, keys)).length === 0;
        if (!this.#foundNone) return;
      }
    }
  }

  /** Returns the keys that hold protected streams in the selected database. */
  async protectedAmong<T extends { key: Buffer; id: string }>(
    connection: RedisConnection,
    keys: readonly T[],
  ): Promise<Set<T>> {
    if (this.ownsAll) return new Set();
    const unknown = keys.filter(({ id }) => !this.written.has(id));
    return new Set(await streamsAmong(connection, unknown));
  }
}

async function streamsAmong<T extends { key: Buffer }>(connection: RedisConnection, keys: readonly T[]): Promise<T[]> {
  const types = await connection.callAll(keys.map(({ key }) => ['TYPE', key]));
  return keys.filter((_, i) => String(types[i]) === 'stream');
}
