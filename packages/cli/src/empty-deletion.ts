/** Finds out why a deletion by conditions has deleted nothing. */

import { formatTime } from '@holdfast/base';
import { Selection } from '@holdfast/client/internal';
import {
  DATABASES_MAX,
  type HistoryItem,
  isRequestError,
  type ListFilter,
  type ListItem,
  locate,
} from '@holdfast/protocol';
import { ADVICE_TIMEOUT_MS, type Databases } from './filter-options.ts';
import type { SessionClient } from './io.ts';
import { definedOf } from './parse.ts';
import { hasScope, scopeNamedIn } from './token-scope.ts';

const NOTHING = 'nothing was deleted';
const call = { timeoutMs: ADVICE_TIMEOUT_MS };

export interface Deletion {
  readonly client: SessionClient;
  readonly filter: ListFilter;
  readonly db: Databases;
  /** The given flags other than `--user`, `--prefix` and `--db`. */
  readonly otherFlags: readonly string[];
}

/** Returns a warning with the likeliest cause. A cause that cannot be checked is skipped. */
export async function explainEmptyDeletion(deletion: Deletion): Promise<string> {
  const { user } = deletion.filter;
  // Without a user, the scope comes before the other databases, which a token with a scope would be refused.
  const causes =
    user === undefined
      ? [pattern, otherConditions, tokenScope, otherDatabases]
      : [pattern, otherDatabases, otherConditions, stateOfUser, tokenScope];
  for (const cause of causes) {
    const found = await cause(deletion).catch((error: unknown) => {
      if (!isRequestError(error)) throw error;
      // The node refuses to read the history of a database that the token does not cover.
      const scope = scopeNamedIn(error);
      return scope && `the token covers only ${scope}. Check --db and --prefix, or use another token`;
    });
    if (found) return `${NOTHING}: ${found}`;
  }
  if (user === undefined) return `${NOTHING}: no key meets these conditions. Check them with holdfast list`;
  return `no matching session of the user ${JSON.stringify(user)} was found. The name must match exactly, including letter case and white space, and it is usually the account's ID, not its login name`;
}

/**
 * Whether a deletion by user that found nothing has looked in the wrong place: the user has sessions elsewhere, and has
 * never had one here. After a repeated deletion, the sessions elsewhere are another application's.
 */
export async function isMisdirected(deletion: Deletion): Promise<boolean> {
  const { client, filter, db, otherFlags } = deletion;
  const { user = '', prefix } = filter;
  const exists = async (selection: Selection) => (await firstOf(selection, 1, {})).length > 0;
  if (otherFlags.length > 0 && (await exists(new Selection(client, definedOf({ user, prefix }), db)))) return false;
  if ((prefix ?? db) === undefined || (await lastEnding(deletion, {})) !== undefined) return false;
  return exists(new Selection(client, { user }, undefined));
}

async function lastEnding({ client, filter, db }: Deletion, options: object): Promise<HistoryItem | undefined> {
  const { user = '', prefix } = filter;
  const named = prefix === undefined ? undefined : locate(prefix);
  const within = { db: db === 'all' ? undefined : (db ?? named?.db ?? undefined), prefix: named?.key };
  const { items } = await client.endedSessions(user, { ...within, ...options });
  return items.find(({ cause }) => cause !== 'restore');
}

async function pattern({ filter }: Deletion): Promise<string | undefined> {
  const { key } = locate(filter.prefix ?? '');
  const at = key.search(/[*?]|\[.*\]/);
  if (at < 0) return undefined;
  const remedy =
    at === 0 ? 'Specify the text with which the keys begin' : `Try --prefix ${JSON.stringify(key.slice(0, at))}`;
  return `--prefix is not a pattern, so its ${key[at]} matches only itself. ${remedy}`;
}

async function otherConditions({ client, filter, db, otherFlags }: Deletion): Promise<string | undefined> {
  const { user, prefix } = filter;
  if (otherFlags.length === 0 || (user ?? prefix) === undefined) return undefined;
  if ((await firstOf(new Selection(client, definedOf({ user, prefix }), db), 1)).length === 0) return undefined;
  const which = user === undefined ? 'there are keys with this prefix' : 'this user has sessions';
  const zone = otherFlags.some((flag) => /-(before|after)$/.test(flag)) ? '. A time without a zone is UTC' : '';
  return `${which}, but none meets ${otherFlags.join(' and ')}${zone}`;
}

async function otherDatabases({ client, filter, db }: Deletion): Promise<string | undefined> {
  if (db === 'all' || (db === undefined && filter.prefix === undefined)) return undefined;
  const anywhere = { ...filter, ...(filter.prefix !== undefined && { prefix: locate(filter.prefix).key }) };
  const searched = db ?? locate(filter.prefix ?? '').db;
  // One query finds a user's sessions in all databases, within the scope of any token.
  const databases = filter.user === undefined ? Array.from({ length: DATABASES_MAX }, (_, at) => at) : ['all' as const];
  const pages = await Promise.all(
    databases
      .filter((each) => each !== searched)
      .map((each) => firstOf(new Selection(client, anywhere, each), each === 'all' ? 1_000 : 1).catch(() => [])),
  );
  const found = new Set(pages.flat().flatMap(({ id }) => locate(id).db ?? []));
  const what = filter.user === undefined ? 'keys' : 'sessions of this user';
  const hints = [...found]
    .filter((each) => each !== searched)
    .map(
      (each) =>
        `database ${each} has ${what}${filter.prefix ? ' with this prefix' : ''}: ${db === undefined ? 'add' : 'use'} --db ${each}`,
    );
  return hints.length === 0 ? undefined : `this covered only database ${searched}, but ${hints.join('; ')}`;
}

/** One function makes all three checks, so that a user is never called logged out because one of them failed. */
async function stateOfUser(deletion: Deletion): Promise<string | undefined> {
  const {
    client,
    filter: { user = '' },
  } = deletion;
  const who = `the user ${JSON.stringify(user)}`;
  if ((await firstOf(new Selection(client, { user }, undefined), 1)).length > 0)
    return `${who} has sessions, but none that meets these conditions. holdfast list --user shows their keys`;
  const last = await lastEnding(deletion, call);
  if (last === undefined) return undefined;
  const where = (await hasScope(client, call)) ? " within the token's scope" : '';
  return `${who} is already logged out${where}, and the last session ended at ${formatTime(last.endedAt + client.wallOffsetMs())}`;
}

async function tokenScope({ client }: Deletion): Promise<string | undefined> {
  if (!(await hasScope(client, call))) return undefined;
  // A list shows only keys within the scope, and a scope lies in one database.
  const [key] = await firstOf(new Selection(client, {}, undefined), 1);
  const where = key === undefined ? '' : ` in database ${locate(key.id).db}`;
  return `the token has a scope${where}, and nothing within it meets these conditions. Check them, or use another token`;
}

async function firstOf(selection: Selection, limit: number, options: object = call): Promise<readonly ListItem[]> {
  return (await selection.list({ limit, cursor: null, withData: false }, options)).items;
}
