/** Finds the reasons why a user may still be logged in after a deletion by user. */
import { Selection, similarUsers } from '@holdfast/client/internal';
import { isRequestError, type ListFilter, type ListItem, locate, loginKeyOf } from '@holdfast/protocol';
import { betterAuthPrefixes, betterAuthWarnings, isBetterAuthKey } from './better-auth-keys.ts';
import { ADVICE_TIMEOUT_MS } from './filter-options.ts';
import type { SessionClient } from './io.ts';
import { definedOf } from './parse.ts';
import { SessionGroups } from './policies/session-groups.ts';
import { describeSimilarUser } from './similar-users.ts';

/** The search for sessions without a user, and for other spellings of the user, ends after this many sessions. */
const EXAMINED_MAX = 10_000;
const SPELLINGS_NAMED_MAX = 5;
const AGAIN =
  'this user has a session again, which was created or got its user during the deletion. Run this command again';
const call = { timeoutMs: ADVICE_TIMEOUT_MS };

interface UserDeletion {
  readonly user: string;
  readonly prefix: string | undefined;
  readonly db: number | undefined;
}

interface Sample {
  readonly items: readonly ListItem[];
  readonly isComplete: boolean;
}

interface MissedSessions {
  readonly warnings: readonly string[];
  /** Whether a login remains that is, or may be, this user's. */
  readonly needsAttention: boolean;
}

/** Call this before the deletion. The first of the sessions that it will delete. */
export async function sessionsBefore(client: SessionClient, deletion: UserDeletion): Promise<readonly ListItem[]> {
  const { user, prefix, db } = deletion;
  const request = { limit: 1_000, cursor: null, withData: false };
  const page = await new Selection(client, definedOf({ user, prefix }), db).list(request, call).catch(() => undefined);
  return page?.items ?? [];
}

/**
 * @param filter all conditions of the deletion
 * @param before the result of `sessionsBefore`
 */
export async function missedSessions(
  client: SessionClient,
  deletion: UserDeletion,
  filter: ListFilter,
  before: readonly ListItem[],
): Promise<MissedSessions> {
  const warnings: string[] = [];
  let needsAttention = false;
  try {
    const { items, isComplete } = await examine(client, deletion);
    const prefixes = betterAuthPrefixes(items);
    for (const prefix of prefixes) warnings.push(...(await betterAuthWarnings(client, prefix, deletion.user, items)));
    // A session that got its user after the deletion has escaped the search above, so this must come last.
    if (prefixes.length > 0 && (await new Selection(client, filter, deletion.db).count(call)) > 0) warnings.push(AGAIN);
    needsAttention = warnings.length > 0;
    warnings.push(...(await otherSpellings(client, deletion, items)));
    // Once a survivor is known, the warning that there could be one adds nothing.
    const others = {
      items: items.filter((item) => !prefixes.some((prefix) => isBetterAuthKey(item, prefix))),
      isComplete: isComplete || needsAttention,
    };
    warnings.push(...(await userlessWarnings(client, deletion, others, before)));
  } catch (error) {
    if (!isRequestError(error)) throw error;
    warnings.push(`could not check for sessions that this deletion may have missed (${error.code})`);
  }
  return { warnings, needsAttention };
}

async function userlessWarnings(
  client: SessionClient,
  deletion: UserDeletion,
  { items, isComplete }: Sample,
  before: readonly ListItem[],
): Promise<string[]> {
  const hasUserless = items.some(({ metadata }) => metadata.user === null);
  if (isComplete && !hasUserless) return [];
  const groups = new SessionGroups();
  for (const item of [...items, ...before]) groups.add(item);
  // If the user had no session, only the other users' sessions show how the application keeps its logins.
  const logins = before.length === 0 ? items.filter(({ metadata }) => metadata.user !== null) : before;
  const verdict = logins.every(({ id }) => loginKeyOf(id)) ? await groups.judge(client, ADVICE_TIMEOUT_MS) : undefined;
  // The other keys of an application with a package need no user.
  if (verdict?.hasPackage)
    return deletion.prefix === undefined ? verdict.withoutPackage.map(withoutPackageWarning) : [];
  return [
    hasUserless
      ? 'some sessions have no user, and were not deleted. If one of them is a login, as after an import, this user may still be logged in. See docs/using/without-a-package.md'
      : `the first ${EXAMINED_MAX} sessions all have a user, but the others were not examined. A login without a user would not have been deleted`,
  ];
}

function withoutPackageWarning(idPrefix: string): string {
  const { db, key } = locate(idPrefix);
  return `keys in database ${db} that begin with ${JSON.stringify(key)} look like the sessions of an application without a login package. They have no user, and were not deleted. To cover only one application, add its --db and --prefix`;
}

async function examine(client: SessionClient, { prefix, db }: UserDeletion): Promise<Sample> {
  const items: ListItem[] = [];
  let examined = 0;
  for await (const item of new Selection(client, definedOf({ prefix }), db).items(call)) {
    if (++examined > EXAMINED_MAX) return { items, isComplete: false };
    if (locate(item.id).db !== null) items.push(item);
  }
  return { items, isComplete: true };
}

/** Looks up the likely spellings, and those among the examined users. */
async function otherSpellings(
  client: SessionClient,
  deletion: UserDeletion,
  seen: readonly ListItem[],
): Promise<string[]> {
  const { user, prefix, db } = deletion;
  const counts = new Map<string, number>();
  const hasSessions = async (other: string): Promise<boolean> => {
    const count = await new Selection(client, definedOf({ user: other, prefix }), db).count(call);
    counts.set(other, count);
    return count > 0;
  };
  const seenUsers = seen.flatMap(({ metadata }) => metadata.user ?? []);
  return (await similarUsers(user, hasSessions, seenUsers)).slice(0, SPELLINGS_NAMED_MAX).map((other) => {
    const count = counts.get(other);
    return `${describeSimilarUser(other)}, and still has ${count} ${count === 1 ? 'session' : 'sessions'}`;
  });
}
