/**
 * Protects the target's own streams, because users may have left their job queues in Redis. Without `replaceStreams`, an
 * export changes only streams that it, or the same export before it, has written.
 */
import { invalid } from '@holdfast/protocol';
import type { RedisConnection } from '../redis/connection.ts';
import { scanKeys } from '../redis/scan.ts';
import { countKeys } from '../redis/server.ts';
import { databasesIn, type Scope, tryIdOf } from '../scope.ts';
import type { SessionReader } from './session-reader.ts';
import type { TargetGuard } from './target-guard.ts';

export class StreamGuard {
  /** The IDs of the sessions that this run has last written as streams. */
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

  /** Runs before the first write. @throws {RequestError} VALIDATION if a session would overwrite a protected stream */
  async inspect(connection: RedisConnection, scope: Scope, reader: SessionReader): Promise<void> {
    this.#foundNone = true;
    if (this.#mayReplace || (await this.#guard.hasReceipt(connection, 'streams'))) return;
    for (const database of (await countKeys(connection, scope.database)).keys()) {
      if (!databasesIn(scope).includes(database)) continue;
      await connection.select(database);
      for await (const page of scanKeys(connection, scope.prefix)) {
        const streams = await streamsAmong(
          connection,
          page.map((key) => ({ key, id: tryIdOf(database, key) })),
        );
        this.#foundNone &&= streams.length === 0;
        const sessions = await Promise.all(streams.map(({ id }) => id && reader.metadata(id)));
        const name = streams.find((_, i) => sessions[i])?.key.toString('utf8', 0, 100);
        if (name === undefined) continue;
        throw invalid(
          `the export would overwrite a stream in Redis at ${connection.address}: ${name} in database ${database}`,
          'if nothing uses the streams in Redis any more, pass --replace --replace-streams, which also deletes those that ' +
            'Holdfast lacks; otherwise leave them out with --prefix or --db',
        );
      }
    }
  }

  /** Those keys of the selected database that must stay as they are. */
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
