import { BYTES_SIGN, DATABASE_SIGN, prefixOf } from '../../keys/key-ids.ts';

/** The keys that a token is confined to. */
export interface Scope {
  /** The prefix of every key; empty for the whole database. */
  readonly prefix: string;
  /** The Redis database. Sessions of native and HTTP clients are in database 0. */
  readonly db: number;
}

/**
 * A query's filter, restricted by the node to a token's scope. The scope is not part of the query's encoding, so
 * clients cannot set it. A node that forwards the query sends the scope separately.
 */
export type Narrowed<Filter> = Filter & {
  /** If set, only IDs in this scope match. Needed when no prefix can express the scope, as for all of database 0. */
  readonly scope?: Scope;
};

/** Whether an id is outside database 0, which native clients use. */
export function isInOtherDatabase(id: string): boolean {
  return id.startsWith(DATABASE_SIGN);
}

/** Whether an ID is in the scope. Applying the log uses this rule, so changing it needs a new state machine version. */
export function isInScope({ prefix, db }: Scope, id: string): boolean {
  if (db === 0 && isInOtherDatabase(id)) return false;
  return id.startsWith(prefixOf(db) + prefix) || id.startsWith(binaryPrefix(prefix, db));
}

/** Disjoint filters that together match the whole scope, including its binary Redis keys. */
export function filtersOfScope({ prefix, db }: Scope): Narrowed<{ readonly prefix?: string }>[] {
  if (prefix === '') return [db === 0 ? { scope: { prefix, db } } : { prefix: prefixOf(db) }];
  return [{ prefix: prefixOf(db) + prefix }, { prefix: binaryPrefix(prefix, db) }];
}

/** Like `isInScope`, with the prefixes computed once for testing many IDs. */
export function scopeTest({ prefix, db }: Scope): (id: string) => boolean {
  if (prefix === '' && db === 0) return (id) => !isInOtherDatabase(id);
  const [text, binary] = [prefixOf(db) + prefix, binaryPrefix(prefix, db)];
  return (id) => id.startsWith(text) || id.startsWith(binary);
}

export function describeScope({ prefix, db }: Scope): string {
  return `${prefix === '' ? '' : `prefix ${JSON.stringify(prefix)} in `}database ${db}`;
}

/** Restricts a filter to the scope; undefined if the filter's prefix lies outside it. */
export function narrowToScope<Filter extends { readonly prefix?: string }>(
  scope: Scope,
  filter: Filter,
): Narrowed<Filter> | undefined {
  const { prefix = '' } = filter;
  const own = prefixOf(scope.db) + scope.prefix;
  if (own === '' && prefix === '') return { ...filter, scope: { prefix: scope.prefix, db: scope.db } };
  if (isInScope(scope, prefix)) return filter;
  return own.startsWith(prefix) ? { ...filter, prefix: own } : undefined;
}

export function scopeOfQuery(query: object): Scope | undefined {
  return 'filter' in query ? (query.filter as Narrowed<object>).scope : undefined;
}

function binaryPrefix(prefix: string, db: number): string {
  return prefixOf(db) + BYTES_SIGN + Buffer.from(prefix).toString('latin1');
}
