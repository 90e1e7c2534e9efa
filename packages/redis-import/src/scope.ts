import { invalid } from '@holdfast/protocol';
import { DATABASES_MAX, databaseOf, idOf, keyOf, ReplyError } from '@holdfast/redis/values';

/** The keys that an import or export selects. */
export interface Scope {
  /** Undefined: all databases. */
  readonly database: number | undefined;
  readonly prefix: Buffer;
}

export interface StoredScope {
  readonly database: number | null;
  readonly prefix: Uint8Array;
}

/** @throws {RequestError} VALIDATION */
export function scopeOf(database: number | undefined, prefix = ''): Scope {
  if (database !== undefined && database >= DATABASES_MAX) {
    throw invalid(`Holdfast has no database ${database}`, `choose a database from 0 to ${DATABASES_MAX - 1}`);
  }
  return { database, prefix: Buffer.from(prefix) };
}

export function isEverything({ database, prefix }: Scope): boolean {
  return database === undefined && prefix.length === 0;
}

export function databasesIn({ database }: Scope): number[] {
  return database === undefined ? Array.from({ length: DATABASES_MAX }, (_, number) => number) : [database];
}

export function encodeScope({ database, prefix }: Scope): StoredScope {
  return { database: database ?? null, prefix: new Uint8Array(prefix) };
}

export function decodeScope({ database, prefix }: StoredScope): Scope {
  return { database: database ?? undefined, prefix: Buffer.from(prefix) };
}

/** The Redis key of a session, or undefined if it is outside the scope. */
export function keyWithin({ database, prefix }: Scope, id: string): Buffer | undefined {
  const own = databaseOf(id);
  if (Number.isNaN(own) || (database !== undefined && own !== database)) return undefined;
  const key = keyOf(own, id);
  return key?.subarray(0, prefix.length).equals(prefix) ? key : undefined;
}

/** Undefined for a key that is too long for the cluster. */
export function tryIdOf(database: number, key: Buffer): string | undefined {
  try {
    return idOf(database, key);
  } catch (error) {
    if (error instanceof ReplyError) return undefined;
    throw error;
  }
}

/** Whether all keys of `inner` are among those of `outer`. */
export function covers(outer: Scope, inner: Scope): boolean {
  const isWithin = outer.database === undefined || outer.database === inner.database;
  return isWithin && beginsWith(inner, outer);
}

export function overlap(left: Scope, right: Scope): boolean {
  const shareDatabase = left.database === undefined || right.database === undefined || left.database === right.database;
  return shareDatabase && (beginsWith(left, right) || beginsWith(right, left));
}

function beginsWith({ prefix }: Scope, start: Scope): boolean {
  return prefix.subarray(0, start.prefix.length).equals(start.prefix);
}
