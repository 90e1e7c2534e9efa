import { formatTime } from '@holdfast/base';
import type { EndCause, UserHistory } from '@holdfast/protocol';

const descriptions: Readonly<Record<EndCause, string>> = {
  deleted: 'deleted by its ID, as at a logout',
  'deleted-by-filter': "deleted by a filter, a conditional request or a cache's eviction",
  revoked: "the user's sessions were deleted",
  'revoked-one': "this one of the user's devices was logged out",
  'revoked-others': "the user's sessions were deleted, except one",
  'user-limit': "a newer login exceeded the user's session limit",
  rejected: "the user's session limit refused this login",
  expired: 'its time to live ran out',
  lifetime: 'it reached its maximum lifetime',
  evicted: 'a quota evicted it',
  flushed: 'its database was flushed',
  'user-removed': 'it was overwritten without this user, or its user was changed',
  restore: 'a backup was restored; any sessions that it removed are not listed',
};

/** A cause of a later release is its own description. */
export function describeCause(cause: EndCause): string {
  return descriptions[cause] ?? cause;
}

export function historyDocument(user: string, history: UserHistory, wallOffsetMs: number): object {
  const time = (timeMs: number | null): string | null => (timeMs === null ? null : formatTime(timeMs + wallOffsetMs));
  return {
    user,
    enabled: history.completeSince !== null,
    completeSince: time(history.completeSince),
    items: history.items.map(({ endedAt, cause, device, db, createdAt, lastAccessedAt }) => ({
      endedAt: time(endedAt),
      cause,
      description: describeCause(cause),
      device,
      db,
      createdAt: time(createdAt),
      lastAccessedAt: time(lastAccessedAt),
    })),
    cursor: history.cursor,
  };
}
