/** The keys that a token is confined to. */
export interface Scope {
  /** The prefix of every key; empty for the whole database. */
  readonly prefix: string;
  /** The Redis database. Sessions of native and HTTP clients are in database 0. */
  readonly db: number;
}

/** Keys are stored under IDs. Outside database 0, an ID starts with this mark, the database number and a colon. */
const DATABASE_MARK = '\u0010';
/** Marks a Redis key that is not text. The rest of the ID has one Latin-1 character for each byte of the key. */
const BINARY_MARK = '\u0011';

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
  return id.startsWith(DATABASE_MARK);
}

/** Whether an ID is in the scope. Applying the log uses this rule, so changing it needs a new state machine version. */
export function isInScope({ prefix, db }: Scope, id: string): boolean {
  if (db === 0 && isInOtherDatabase(id)) return false;
  return id.startsWith(databasePrefix(db) + prefix) || id.startsWith(binaryPrefix(prefix, db));
}

/** Disjoint filters that together match the whole scope, including its binary Redis keys. */
export function filtersOfScope({ prefix, db }: Scope): Narrowed<{ readonly prefix?: string }>[] {
  if (prefix === '') return [db === 0 ? { scope: { prefix, db } } : { prefix: databasePrefix(db) }];
  return [{ prefix: databasePrefix(db) + prefix }, { prefix: binaryPrefix(prefix, db) }];
}

/** Like `isInScope`, with the prefixes computed once for testing many IDs. */
export function scopeTest({ prefix, db }: Scope): (id: string) => boolean {
  if (prefix === '' && db === 0) return (id) => !isInOtherDatabase(id);
  const [text, binary] = [databasePrefix(db) + prefix, binaryPrefix(prefix, db)];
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
  const own = databasePrefix(scope.db) + scope.prefix;
  if (own === '' && prefix === '') return { ...filter, scope: { prefix: scope.prefix, db: scope.db } };
  if (isInScope(scope, prefix)) return filter;
  return own.startsWith(prefix) ? { ...filter, prefix: own } : undefined;
}

export function scopeOfQuery(query: object): Scope | undefined {
  return 'filter' in query ? (query.filter as Narrowed<object>).scope : undefined;
}

function binaryPrefix(prefix: string, db: number): string {
  return databasePrefix(db) + BINARY_MARK + Buffer.from(prefix).toString('latin1');
}

function databasePrefix(db: number): string {
  return db === 0 ? '' : `${DATABASE_MARK}${db}:`;
}
