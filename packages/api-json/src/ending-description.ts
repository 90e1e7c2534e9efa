/** Says in words why a session ended, for the command line, the HTTP API and the dashboard. */
import type { EndCause, HistoryItem } from '@holdfast/protocol';

const causes: Readonly<Record<EndCause, string>> = {
  deleted: 'deleted by its ID, as at a logout',
  'deleted-by-filter': "deleted by a filter, a conditional request or a cache's eviction",
  revoked: "the user's sessions were deleted",
  'revoked-one': "this one of the user's devices was logged out",
  'revoked-others': "the user's sessions were deleted, except one",
  'user-limit': "a newer login exceeded the user's session limit",
  rejected: "the user's session limit refused this login",
  expired: 'inactive for too long',
  lifetime: 'it reached its maximum lifetime',
  evicted: 'a quota evicted it',
  flushed: 'its database was flushed',
  'user-removed': 'it was overwritten without this user, or its user was changed',
  restore: 'a backup was restored; any sessions that it removed are not listed',
};

/** The causes that only say by which command somebody ended the session. A token's name and a reason say more. */
const deletions: readonly EndCause[] = ['deleted', 'deleted-by-filter', 'revoked', 'revoked-one', 'revoked-others'];

/** The reasons that the login packages give. */
const packageReasons: ReadonlyMap<string, string> = new Map([
  ['logout', 'logged out'],
  ['other-device', "ended from another of the user's devices"],
  ['password-change', 'password changed'],
  ['account-deleted', 'account deleted'],
  ['replaced', 'another user logged in at this browser'],
  ['impersonation-end', 'the impersonation ended'],
  ['application', 'ended by the application'],
]);

/**
 * Always names the token if it is known, because anybody who may end a session can give a package's reason. A cause of a
 * later release is its own description.
 */
export function describeEnding({ cause, by, reason }: Pick<HistoryItem, 'cause' | 'by' | 'reason'>): string {
  const described = causes[cause] ?? cause;
  if (by === null) return described;
  const quoted = reason === null ? '' : `: ${JSON.stringify(reason)}`;
  if (!deletions.includes(cause)) return `${described} (by ${by}${quoted})`;
  const known = packageReasons.get(reason ?? '');
  return known === undefined ? `ended by ${by}${quoted}` : `${known} (by ${by})`;
}
