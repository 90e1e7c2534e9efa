import { errnoOf, StorageError } from '../errors.ts';
import type { Engine } from './engine.ts';
import { type MarkerState, readMarkers, writeCheckpoint } from './engine-markers.ts';
import { damaged, failed, isDamage, messageOf } from './level-failures.ts';
import type { LevelDatabase, LevelEncoding } from './level-port.ts';
import type { RecordOptions } from './record-format.ts';

export interface LevelEngineOptions {
  readonly kind: Engine['kind'];
  /** Used in error messages. */
  readonly directory: string;
  /** Opens the database. If `discard` is given, `Engine.clear` calls this again after removing the files. */
  readonly open: () => Promise<LevelDatabase>;
  /** Whether the directory already held a database. If so, an empty database means data loss. */
  readonly existed: boolean;
  /**
   * The encoding that `Engine.get` and `Engine.write` use. Undefined if the database already defaults to `Uint8Array`
   * keys and values, because an explicit encoding doubles a batch's cost.
   */
  readonly encoding: LevelEncoding | undefined;
  /** Removes a closed database's files, durably and atomically. Without it, `Engine.clear` deletes key by key. */
  readonly discard: (() => Promise<void>) | undefined;
  readonly records: RecordOptions;
  /** Yields to the event loop during long operations. */
  readonly yieldTurn: () => Promise<void>;
}

/** @throws {StorageError} `ENGINE_LOCKED`, `ENGINE_FAILED`, `ENGINE_FULL`, `ENGINE_DAMAGED`, `NOT_SUPPORTED` */
export async function openDatabase({ kind, directory, existed, open }: LevelEngineOptions): Promise<LevelDatabase> {
  try {
    return await open();
  } catch (error) {
    if (error instanceof StorageError) throw error;
    // abstract-level wraps the real error in a generic "not open" error.
    const cause = error instanceof Error && error.cause !== undefined ? error.cause : error;
    const problem = messageOf(cause);
    if (errnoOf(cause) === 'LEVEL_LOCKED') {
      throw new StorageError({ code: 'ENGINE_LOCKED', directory }, { cause: error });
    }
    // A system error such as a missing permission does not imply damaged data, unless `isDamage` recognizes it.
    const isRefused = /^(LEVEL_IO_ERROR|E[A-Z]+)$/.test(errnoOf(cause)) && !isDamage(cause);
    if (isRefused) throw failed({ directory }, problem, error);
    if (kind !== 'external' || existed) throw damaged({ directory }, problem, error);
    // A new database cannot be damaged, so the module is at fault.
    const refusal = `the engine module failed to create a database in ${directory}: ${problem}`;
    throw new StorageError({ code: 'NOT_SUPPORTED', problem: refusal }, { cause: error });
  }
}

/**
 * Checks that the numbered marker records left by write batches have no gap, which would mean a lost batch. Returns
 * undefined for a new or in-memory database.
 * @throws {StorageError} `ENGINE_DAMAGED`
 */
export async function checkedMarkers(
  options: LevelEngineOptions,
  database: LevelDatabase,
): Promise<MarkerState | undefined> {
  if (database.supports.permanence === false) return undefined;
  const found = await readMarkers(database);
  if (typeof found === 'string') throw damaged(options, found);
  if (found !== undefined) return found;
  // An existing database that is empty has lost its data, for example through a truncated MANIFEST.
  if (options.existed) throw damaged(options, 'it is unexpectedly empty');
  await writeCheckpoint(database, 0, 0);
  return undefined;
}
