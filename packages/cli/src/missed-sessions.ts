/** Finds the reasons why a user may still be logged in after a deletion by user. */
import { locate, Selection } from '@holdfast/api-json';
import { isRequestError } from '@holdfast/protocol';
import { ADVICE_TIMEOUT_MS } from './filter-options.ts';
import type { SessionClient } from './io.ts';
import { definedOf } from './parse.ts';

/** The search for sessions without a user, and for other spellings of the user, ends after this many sessions. */
const EXAMINED_MAX = 10_000;
const SPELLINGS_NAMED_MAX = 5;
export const loginRecord = /login:[dit][0-9a-f]{31}$/;
const call = { timeoutMs: ADVICE_TIMEOUT_MS };

interface UserDeletion {
  readonly user: string;
  readonly prefix: string | undefined;
  readonly db: number | undefined;
}

/** Call this before the deletion. Whether the user has sessions, and all are login records. */
export async function usesLoginRecords(client: SessionClient, deletion: UserDeletion): Promise<boolean> {
  const { user, prefix, db } = deletion;
  const request = { limit: 1_000, cursor: null, withData: false };
  const page = await new Selection(client, definedOf({ user, prefix }), db).list(request, call).catch(() => undefined);
  return page !== undefined && page.items.length > 0 && page.items.every(({ id }) => loginRecord.test(id));
}

/** @param hasRecords the result of `usesLoginRecords`. The other keys of such an application need no user. */
export async function missedSessionWarnings(
  client: SessionClient,
  deletion: UserDeletion,
  deleted: number,
  hasRecords: boolean,
): Promise<string[]> {
  const warnings: string[] = [];
  if (deleted === 0) {
    warnings.push(
      `no matching session of the user ${JSON.stringify(deletion.user)} was found. The name must match exactly, including letter case and white space, and it is usually the account's ID, not its login name`,
    );
  }
  try {
    const { users, hasUserless, hasOnlyRecords, isComplete } = await examine(client, deletion);
    warnings.push(...(await otherSpellings(client, deletion, users)));
    // After an earlier deletion, only the other users' sessions show that the application has login records.
    if (deleted === 0 ? users.size > 0 && hasOnlyRecords : hasRecords) {
      if (deletion.prefix === undefined && (hasUserless || !isComplete)) {
        warnings.push(
          'if an application without a login package shares this cluster, its logins that have no user were not deleted. To cover only one application, add its --db and --prefix',
        );
      }
    } else if (hasUserless) {
      warnings.push(
        'some sessions have no user, and were not deleted. If one of them is a login, as after an import, this user may still be logged in. See docs/using/redis-users.md',
      );
    } else if (!isComplete) {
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

async function examine(client: SessionClient, { prefix, db }: UserDeletion) {
  const users = new Set<string>();
  let [examined, hasUserless, hasOnlyRecords] = [0, false, true];
  for await (const { id, metadata } of new Selection(client, definedOf({ prefix }), db).items(call)) {
    if (++examined > EXAMINED_MAX) return { users, hasUserless, hasOnlyRecords, isComplete: false };
    if (locate(id).db === null) continue;
    if (metadata.user === null) hasUserless = true;
    else {
      users.add(metadata.user);
      hasOnlyRecords &&= loginRecord.test(id);
    }
  }
  return { users, hasUserless, hasOnlyRecords, isComplete: true };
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
