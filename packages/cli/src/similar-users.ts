/** Warns that a search for a user has missed a name that looks the same. */
import { Selection, similarUsers } from '@holdfast/client/internal';
import { isRequestError, type ListFilter, SIMILAR_USERS_DIFFER } from '@holdfast/protocol';
import { ADVICE_TIMEOUT_MS, type Databases } from './filter-options.ts';
import type { SessionClient } from './io.ts';

const call = { timeoutMs: ADVICE_TIMEOUT_MS };

/** For a list or a count that has found nothing. */
export function similarSessionsWarnings(client: SessionClient, filter: ListFilter, db: Databases): Promise<string[]> {
  const hasSessions = async (user: string) => (await new Selection(client, { ...filter, user }, db).count(call)) > 0;
  return warningsOf(filter.user, hasSessions, 'has sessions');
}

/** For a history that has found nothing. */
export function similarHistoryWarnings(
  client: SessionClient,
  user: string,
  within: { readonly db?: number | undefined; readonly prefix?: string | undefined },
): Promise<string[]> {
  const hasEndings = async (other: string) =>
    (await client.endedSessions(other, { ...within, ...call })).items.some((item) => item.user !== null);
  return warningsOf(user, hasEndings, 'has ended sessions');
}

/** A name beyond ASCII is also given with escapes, because it would otherwise look like the one that was searched. */
export function describeSimilarUser(user: string): string {
  const name = JSON.stringify(user);
  const escaped = name.replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  return `the user ${name}${escaped === name ? '' : ` (${escaped})`} ${SIMILAR_USERS_DIFFER}`;
}

async function warningsOf(
  user: string | undefined,
  exists: (other: string) => Promise<boolean>,
  finding: string,
): Promise<string[]> {
  if (user === undefined) return [];
  try {
    return (await similarUsers(user, exists)).map((other) => `${describeSimilarUser(other)}, and ${finding}`);
  } catch (error) {
    if (!isRequestError(error)) throw error;
    return [`could not check for users with a similar name (${error.code})`];
  }
}
