/** Tells from login records which applications they belong to. The same user ID can be a different person in each. */
import { locate, prefixOf } from './key-ids.ts';
import { loginKeyOf } from './login-records.ts';

/** One application, or one of its tenants, in one database. */
export interface Application {
  readonly db: number;
  /** The start that its keys share, such as `shop:` or `shop:@acme:`. Without a tenant, its tenants' keys begin so too. */
  readonly prefix: string;
  /** What precedes `login:` in its records, such as `shop:` and `shop:admin:`. */
  readonly guards: readonly string[];
}

/** A tenant's mark follows the application's prefix, and precedes the name of a guard. */
const throughTenant = /^.*@[^@:]+:/s;

/**
 * The applications of the login records among these IDs, ordered by database and prefix. Nested prefixes are one
 * application, because a guard adds its name to the application's prefix. Only a tenant's mark separates them.
 * @param known the ID prefixes of applications that may have no record among the IDs
 */
export function applicationsOf(ids: Iterable<string>, known: readonly string[] = []): Application[] {
  const guards = new Set([...ids].flatMap((id) => loginKeyOf(id)?.applicationPrefix ?? []));
  const applications = new Map<string, Application & { readonly guards: string[] }>();
  let outer: Omit<Application, 'guards'> | undefined;
  // In this order, a prefix is followed by all that begin with it.
  for (const start of [...new Set([...guards, ...known])].sort()) {
    const { db, key } = locate(start);
    if (db === null) continue;
    let prefix = throughTenant.exec(key)?.[0];
    if (prefix === undefined) {
      if (outer?.db !== db || !key.startsWith(outer.prefix)) outer = { db, prefix: key };
      ({ prefix } = outer);
    }
    if (!guards.has(start)) continue;
    const name = `${db}:${prefix}`;
    if (applications.get(name)?.guards.push(key) === undefined) applications.set(name, { db, prefix, guards: [key] });
  }
  return [...applications.values()].sort((left, right) => left.db - right.db || (left.prefix < right.prefix ? -1 : 1));
}

/**
 * The ID prefixes under which some of these applications could be mere guards. Keys do not show whether `a:b:` and `a:c:` are
 * two applications or two guards of `a:`. Such a prefix ends in neither a letter nor a digit.
 * @param applications in the order of `applicationsOf`
 */
export function sharedPrefixesOf(applications: readonly Application[]): string[] {
  const plain = applications.filter(({ prefix }) => !throughTenant.test(prefix));
  const shared = plain.flatMap(({ db, prefix }, at) => {
    const next = plain[at + 1];
    return [...prefix.matchAll(/[^\p{L}\p{N}]/gu)]
      .map((separator) => prefix.slice(0, separator.index) + separator[0])
      .filter((start) => next?.db === db && next.prefix.startsWith(start))
      .map((start) => prefixOf(db) + start);
  });
  return [...new Set(shared)];
}
