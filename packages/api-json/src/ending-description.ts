/** Says in words why a session ended, for the command line, the HTTP API and the dashboard. */
import { type EndCause, type HistoryItem, packageReasons } from '@holdfast/protocol';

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

/**
 * Always names the token if it is known, because any Redis client can give a package's reason. A cause of a
 * later release is its own description.
 */
export function describeEnding(item: Pick<HistoryItem, 'cause' | 'by' | 'reason' | 'isOperatorReason'>): string {
  const { cause, by, reason, isOperatorReason } = item;
  const described = causes[cause] ?? cause;
  if (by === null) return described;
  const quoted = reason === null ? '' : `: ${JSON.stringify(reason)}`;
  if (!deletions.includes(cause)) return `${described} (by ${by}${quoted})`;
  const known = isOperatorReason ? undefined : packageReasons.get(reason ?? '');
  return known === undefined ? `ended by ${by}${quoted}` : `${known} (by ${by})`;
}
