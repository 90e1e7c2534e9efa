/** Tells from login records which applications they belong to. The same user ID can be a different person in each. */
import { locate } from './key-ids.ts';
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
const throughFirstColon = /^[^:]*:?/;

/**
 * The applications of the login records among these IDs, ordered by database and prefix.
 *
 * A key does not show where the application's prefix ends and a guard's name begins. A thief who logs in through another
 * guard must not make one application look like two, even if no record has the bare prefix. So prefixes are one application
 * if they agree up to the first colon, or if one begins with the other. Only a tenant's mark separates them.
 */
export function applicationsOf(ids: Iterable<string>): Application[] {
  const starts = new Set<string>();
  for (const id of ids) {
    const key = loginKeyOf(id);
    if (key !== undefined) starts.add(key.applicationPrefix);
  }
  const applications = new Map<string, Application & { readonly guards: string[] }>();
  let outer: Omit<Application, 'guards'> | undefined;
  // In this order, a prefix is followed by all that begin with it.
  for (const { db, key } of [...starts].sort().map(locate)) {
    if (db === null) continue;
    let prefix = throughTenant.exec(key)?.[0];
    if (prefix === undefined) {
      if (outer?.db !== db || !key.startsWith(outer.prefix))
        outer = { db, prefix: throughFirstColon.exec(key)?.[0] ?? '' };
      ({ prefix } = outer);
    }
    const name = `${db}:${prefix}`;
    if (applications.get(name)?.guards.push(key) === undefined) applications.set(name, { db, prefix, guards: [key] });
  }
  return [...applications.values()].sort((left, right) => left.db - right.db || (left.prefix < right.prefix ? -1 : 1));
}
