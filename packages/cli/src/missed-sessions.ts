/**
 * Finds the reasons why a user may still be logged in after a deletion by user. They decide the exit code, so unlike
 * advice, these requests get the command's whole timeout.
 */
import { Selection, similarUsers } from '@holdfast/client/internal';
import { isRequestError, type ListItem, locate, loginKeyOf } from '@holdfast/protocol';
import { betterAuthPrefixes, betterAuthWarnings, isBetterAuthKey } from './better-auth-keys.ts';
import { type Deletion, isMisdirected } from './empty-deletion.ts';
import { definedOf } from './parse.ts';
import { SessionGroups } from './policies/session-groups.ts';
import { describeSimilarUser } from './similar-users.ts';
import { hasUserlessLogin } from './userless-logins.ts';

/** This many keys show how the applications keep their logins, and how users are spelled. */
const EXAMINED_MAX = 10_000;
const SPELLINGS_NAMED_MAX = 5;
const AGAIN =
  'this user has a session again, which was created or got its user during the deletion. Run this command again, unless holdfast list --user shows it in another application';
const USERLESS =
  'some sessions have no user, and were not deleted. If one of them is a login, as after an import, this user may still be logged in. See docs/using/without-a-package.md';

interface MissedSessions {
  readonly warnings: readonly string[];
  /** Whether a login remains that is, or may be, this user's. */
  readonly needsAttention: boolean;
}

/** Call this before the deletion. The first of the sessions that it will delete. */
export async function sessionsBefore({ client, filter: { user, prefix }, db }: Deletion): Promise<readonly ListItem[]> {
  const request = { limit: 1_000, cursor: null, withData: false };
  const page = await new Selection(client, definedOf({ user, prefix }), db).list(request).catch(() => undefined);
  return page?.items ?? [];
}

/** @param before the result of `sessionsBefore` */
export async function missedSessions(
  deletion: Deletion,
  before: readonly ListItem[],
  deleted: number,
): Promise<MissedSessions> {
  const { client, filter, db } = deletion;
  const warnings: string[] = [];
  try {
    const items = await examine(deletion);
    const prefixes = betterAuthPrefixes(items);
    for (const prefix of prefixes)
      warnings.push(...(await betterAuthWarnings(client, prefix, filter.user ?? '', items)));
    warnings.push(...(await otherSpellings(deletion, items)));
    const isOfBetterAuth = (item: ListItem): boolean => prefixes.some((prefix) => isBetterAuthKey(item, prefix));
    const others = items.filter((item) => !isOfBetterAuth(item));
    const withoutPackage = await sessionsWithoutPackage(deletion, others, before);
    if (withoutPackage !== undefined) warnings.push(...withoutPackage.map(withoutPackageWarning));
    else if (await hasUserlessLogin(deletion, [...items, ...before], isOfBetterAuth)) warnings.push(USERLESS);
    // A session that got its user after the deletion has escaped the searches above, so this must come last.
    if ((await new Selection(client, filter, db).count()) > 0) warnings.push(AGAIN);
    return { warnings, needsAttention: warnings.length > 0 || (deleted === 0 && (await isMisdirected(deletion))) };
  } catch (error) {
    if (!isRequestError(error)) throw error;
    warnings.push(`could not check for sessions that this deletion may have missed (${error.code})`);
    return { warnings, needsAttention: true };
  }
}

/**
 * If the application has a login package, its other keys need no user. Returns the ID prefixes of other applications'
 * sessions then, and otherwise undefined.
 */
async function sessionsWithoutPackage(
  { client, filter }: Deletion,
  items: readonly ListItem[],
  before: readonly ListItem[],
): Promise<readonly string[] | undefined> {
  // If the user had no session, only the other users' sessions show how the application keeps its logins.
  const logins = before.length === 0 ? items.filter(({ metadata }) => metadata.user !== null) : before;
  if (!logins.every(({ id }) => loginKeyOf(id))) return undefined;
  const groups = new SessionGroups();
  for (const item of [...items, ...before]) groups.add(item);
  const { hasPackage, withoutPackage } = await groups.judge(client);
  if (!hasPackage) return undefined;
  return filter.prefix === undefined ? withoutPackage : [];
}

function withoutPackageWarning(idPrefix: string): string {
  const { db, key } = locate(idPrefix);
  return `keys in database ${db} that begin with ${JSON.stringify(key)} look like the sessions of an application without a login package. They have no user, and were not deleted. To cover only one application, add its --db and --prefix`;
}

async function examine({ client, filter: { prefix }, db }: Deletion): Promise<ListItem[]> {
  const items: ListItem[] = [];
  for await (const item of new Selection(client, definedOf({ prefix }), db).items())
    if (locate(item.id).db !== null && items.push(item) === EXAMINED_MAX) break;
  return items;
}

/** Looks up the likely spellings, and those among the examined users. */
async function otherSpellings({ client, filter, db }: Deletion, seen: readonly ListItem[]): Promise<string[]> {
  const { user = '', prefix } = filter;
  const counts = new Map<string, number>();
  const hasSessions = async (other: string): Promise<boolean> => {
    const count = await new Selection(client, definedOf({ user: other, prefix }), db).count();
    counts.set(other, count);
    return count > 0;
  };
  const seenUsers = seen.flatMap(({ metadata }) => metadata.user ?? []);
  return (await similarUsers(user, hasSessions, seenUsers)).slice(0, SPELLINGS_NAMED_MAX).map((other) => {
    const count = counts.get(other);
    return `${describeSimilarUser(other)}, and still has ${count} ${count === 1 ? 'session' : 'sessions'}`;
  });
}
