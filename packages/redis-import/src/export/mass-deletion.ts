import type { RedisConnection } from '../redis/connection.ts';
import { scanKeys } from '../redis/scan.ts';
import { countKeys } from '../redis/server.ts';
import { databasesIn, tryIdOf } from '../scope.ts';
import type { ExportContext } from './context.ts';

/** The sample size per database. SCAN returns keys in hash order, so the first keys are a fair sample. */
const SAMPLED_KEYS_MIN = 1_000;
/** A mass deletion removes at least this many of the examined keys, or all of them if fewer were examined. */
const MASS_DELETION_MIN = 10;

/**
 * Returns a warning if the export would delete most selected keys of a database. That suggests an export from the wrong
 * cluster.
 */
export async function findMassDeletion(
  { scope, reader }: ExportContext,
  connection: RedisConnection,
): Promise<string | undefined> {
  const losses: string[] = [];
  for (const database of (await countKeys(connection, scope.database)).keys()) {
    if (!databasesIn(scope).includes(database)) continue;
    await connection.select(database);
    let [examined, missing] = [0, 0];
    for await (const keys of scanKeys(connection, scope.prefix)) {
      const ids = keys.flatMap((key) => tryIdOf(database, key) ?? []);
      const found = await Promise.all(ids.map((id) => reader.metadata(id)));
      examined += keys.length;
      missing += keys.length - found.filter((metadata) => metadata !== undefined).length;
      if (examined >= SAMPLED_KEYS_MIN) break;
    }
    if (2 * missing > examined && missing >= Math.min(MASS_DELETION_MIN, examined))
      losses.push(`${missing} of the ${examined} keys examined in database ${database}`);
  }
  if (losses.length === 0) return undefined;
  return `--replace deletes the keys of Redis at ${connection.address} that this cluster lacks: ${losses.join(', ')}`;
}
