import { databaseSign, databasesMax, keyOf } from '@holdfast/redis/values';

/** Which keys an import is about. */
export interface Scope {
  /** Undefined: all of them. */
  readonly database: number | undefined;
  readonly prefix: Buffer;
}

export function databasesOf({ database }: Scope): readonly number[] {
  return database === undefined ? Array.from({ length: databasesMax }, (_, number) => number) : [database];
}

/** The key of a session; undefined: it is outside. */
export function keyWithin({ database, prefix }: Scope, id: string): Buffer | undefined {
  const own = id.startsWith(databaseSign) ? Number(/^\d+(?=:)/.exec(id.slice(databaseSign.length))?.[0] ?? -1) : 0;
  if (own < 0 || (database !== undefined && own !== database)) return undefined;
  const key = keyOf(own, id);
  return key?.subarray(0, prefix.length).equals(prefix) ? key : undefined;
}

/** Whether all keys of `inner` are among those of `outer`. */
export function covers(outer: Scope, inner: Scope): boolean {
  const isWithin = outer.database === undefined || outer.database === inner.database;
  return isWithin && beginsWith(inner, outer);
}

export function overlap(left: Scope, right: Scope): boolean {
  const isAlike = left.database === undefined || right.database === undefined || left.database === right.database;
  return isAlike && (beginsWith(left, right) || beginsWith(right, left));
}

function beginsWith({ prefix }: Scope, start: Scope): boolean {
  return prefix.subarray(0, start.prefix.length).equals(start.prefix);
}
