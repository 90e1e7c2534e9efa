/**
 * Finds the database and the Redis key of a session ID. A text key in database 0 is its own ID. Policies match keys
 * while the log is applied, so changing these rules needs a new state machine version.
 */
import { legacyLimits } from '../limits/limits.ts';

export const DATABASES_MAX = 16;

/** Starts an ID outside database 0. The database number and a colon follow. */
export const DATABASE_SIGN = '\u0010';
/** Marks a binary key, whose bytes follow as Latin-1. */
export const BYTES_SIGN = '\u0011';
/** A binary key's bytes beyond this length are encoded in base64url, because Latin-1 can double in size as UTF-8. */
export const PLAIN_BYTES_MAX = legacyLimits.idBytesMax;

/** The ID prefix of a database. IDs in database 0 begin with anything but `DATABASE_SIGN`. */
export function prefixOf(database: number): string {
  return database === 0 ? '' : `${DATABASE_SIGN}${database}:`;
}

/**
 * The database of an ID. NaN if it starts with `DATABASE_SIGN` but names no database, which only non-Redis clients can
 * cause.
 */
export function databaseOf(id: string): number {
  if (!id.startsWith(DATABASE_SIGN)) return 0;
  const database = Number.parseInt(id.slice(1, 3), 10);
  return database > 0 && database < DATABASES_MAX && id.startsWith(prefixOf(database)) ? database : Number.NaN;
}

/** Splits an ID into its database and its key. The database is null for the internal records of an import. */
export function locate(id: string): { readonly db: number | null; readonly key: string } {
  const db = databaseOf(id);
  return Number.isNaN(db) ? { db: null, key: id } : { db, key: id.slice(prefixOf(db).length) };
}

/** The key of an id; undefined when it belongs to another database. */
export function keyOf(database: number, id: string): Buffer | undefined {
  const prefix = prefixOf(database);
  if (!id.startsWith(prefix) || (database === 0 && id.startsWith(DATABASE_SIGN))) return undefined;
  const name = id.slice(prefix.length);
  if (name.length <= 1 + PLAIN_BYTES_MAX || !name.startsWith(BYTES_SIGN)) return bytesOfName(name);
  return Buffer.concat([
    bytesOfName(name.slice(0, 1 + PLAIN_BYTES_MAX)),
    Buffer.from(name.slice(1 + PLAIN_BYTES_MAX), 'base64url'),
  ]);
}

/** The bytes of a key or hash field that is stored as text, or as `BYTES_SIGN` and Latin-1. */
export function bytesOfName(name: string): Buffer {
  return name.startsWith(BYTES_SIGN) ? Buffer.from(name.slice(1), 'latin1') : Buffer.from(name, 'utf8');
}
