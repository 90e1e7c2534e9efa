/** Finds the reasons why a user may still be logged in after a deletion by user. */
import { Selection } from '@holdfast/client/internal';
import { isRequestError, type ListItem, locate, loginKeyOf } from '@holdfast/protocol';
import { ADVICE_TIMEOUT_MS } from './filter-options.ts';
import type { SessionClient } from './io.ts';
import { definedOf } from './parse.ts';
import { SessionGroups } from './policies/session-groups.ts';

/** The search for sessions without a user, and for other spellings of the user, ends after this many sessions. */
const EXAMINED_MAX = 10_000;
const SPELLINGS_NAMED_MAX = 5;
const call = { timeoutMs: ADVICE_TIMEOUT_MS };

interface UserDeletion {
  readonly user: string;
  readonly prefix: string | undefined;
  readonly db: number | undefined;
}

interface Sample {
  readonly users: Set<string>;
  readonly groups: SessionGroups;
  readonly hasUserless: boolean;
  /** Whether all keys with a user are login records. */
  readonly hasOnlyRecords: boolean;
  readonly isComplete: boolean;
}

/** Call this before the deletion. The first of the sessions that it will delete. */
export async function sessionsBefore(client: SessionClient, deletion: UserDeletion): Promise<readonly ListItem[]> {
  const { user, prefix, db } = deletion;
  const request = { limit: 1_000, cursor: null, withData: false };
  const page = await new Selection(client, definedOf({ user, prefix }), db).list(request, call).catch(() => undefined);
  return page?.items ?? [];
}

/** @param before the result of `sessionsBefore` */
export async function missedSessionWarnings(
  client: SessionClient,
  deletion: UserDeletion,
  before: readonly ListItem[],
): Promise<string[]> {
  const warnings: string[] = [];
  try {
    const { users, groups, hasUserless, hasOnlyRecords, isComplete } = await examine(client, deletion);
    warnings.push(...(await otherSpellings(client, deletion, users)));
    if (isComplete && !hasUserless) return warnings;
    for (const item of before) groups.add(item);
    // If the user had no session, only the other users' sessions show how the application keeps its logins.
    const mayHavePackage = before.length === 0 ? hasOnlyRecords : before.every(({ id }) => loginKeyOf(id));
    const verdict = mayHavePackage ? await groups.judge(client, ADVICE_TIMEOUT_MS) : undefined;
    if (verdict?.hasPackage) {
      // The other keys of an application with a package need no user.
      if (deletion.prefix === undefined) warnings.push(...verdict.withoutPackage.map(withoutPackageWarning));
    } else if (hasUserless) {
      warnings.push(
        'some sessions have no user, and were not deleted. If one of them is a login, as after an import, this user may still be logged in. See docs/using/without-a-package.md',
      );
    } else {
      warnings.push(
        `the first ${EXAMINED_MAX} sessions all have a user, but the others were not examined. A login without a user would not have been deleted`,
      );
    }
  } catch (error) {
    if (!isRequestError(error)) throw error;
    warnings.push(`could not check for sessions that this deletion may have missed (${error.code})`);
  }
  return warnings;
}

function withoutPackageWarning(idPrefix: string): string {
  const { db, key } = locate(idPrefix);
  return `keys in database ${db} that begin with ${JSON.stringify(key)} look like the sessions of an application without a login package. They have no user, and were not deleted. To cover only one application, add its --db and --prefix`;
}

async function examine(client: SessionClient, { prefix, db }: UserDeletion): Promise<Sample> {
  const sample = { users: new Set<string>(), groups: new SessionGroups(), hasUserless: false, hasOnlyRecords: true };
  let examined = 0;
  for await (const item of new Selection(client, definedOf({ prefix }), db).items(call)) {
    if (++examined > EXAMINED_MAX) return { ...sample, isComplete: false };
    if (locate(item.id).db === null) continue;
    const { user } = item.metadata;
    sample.groups.add(item);
    if (user === null) sample.hasUserless = true;
    else {
      sample.users.add(user);
      sample.hasOnlyRecords &&= loginKeyOf(item.id) !== undefined;
    }
  }
  return { ...sample, isComplete: true };
}

/** Looks up the likely spellings, and those among the examined users. */
async function otherSpellings(client: SessionClient, deletion: UserDeletion, seen: Set<string>): Promise<string[]> {
  const { user, prefix, db } = deletion;
  const [bare, folded] = [user.trim(), user.trim().toLowerCase()];
  const spellings = new Set([
    ...[bare, folded, bare.toUpperCase(), folded.replace(/^./u, (first) => first.toUpperCase())],
    ...[' ', '\r', '\n'].map((space) => bare + space),
    ...[...seen].filter((other) => other.trim().toLowerCase() === folded),
  ]);
  const warnings: string[] = [];
  for (const other of spellings) {
    if (other === user || other === '' || warnings.length === SPELLINGS_NAMED_MAX) continue;
    const selection = new Selection(client, definedOf({ user: other, prefix }), db);
    const count = await selection.count(call).catch((error: unknown) => {
      // A spelling can be too long for a user.
      if (isRequestError(error) && error.code === 'TOO_LARGE') return 0;
      throw error;
    });
    if (count === 0) continue;
    warnings.push(
      `the user ${JSON.stringify(other)} differs only in letter case or white space, and still has ${count} ${count === 1 ? 'session' : 'sessions'}`,
    );
  }
  return warnings;
}
