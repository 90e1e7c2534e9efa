/** Reads the two kinds of JSON in which Better Auth keeps logins: sessions, and each user's list of them. */

const LIST_PREFIX = 'active-sessions-';

export interface ListEntry {
  readonly token: string;
  /** In milliseconds since 1970. */
  readonly expiresAt: number;
  /** Marks the entries that Better Auth got from this storage. It is not stored, and reaches no client. */
  readonly wasRead?: true;
}

export interface StoredSession extends Omit<ListEntry, 'wasRead'> {
  readonly user: string;
  /** The administrator's ID, if this is an impersonation. */
  readonly impersonatedBy: string | undefined;
}

/** Returns undefined unless `key` names a user's list of sessions. */
export function userOfList(key: string): string | undefined {
  return key.startsWith(LIST_PREFIX) ? key.slice(LIST_PREFIX.length) : undefined;
}

export function entriesIn(list: unknown): ListEntry[] {
  const parsed = parse(list);
  return Array.isArray(parsed) ? parsed.filter((entry) => typeof entry?.token === 'string') : [];
}

/**
 * Returns undefined unless `value` is a session whose token is `key`. So a session of another application, whose prefix
 * begins with ours, is not one of ours.
 */
export function sessionIn(key: string, value: unknown): StoredSession | undefined {
  const { session } = (parse(value) ?? {}) as {
    session?: { token: string; userId: unknown; expiresAt: string; impersonatedBy?: unknown };
  };
  if (session?.token !== key) return undefined;
  return {
    token: session.token,
    user: String(session.userId),
    expiresAt: new Date(session.expiresAt).getTime(),
    impersonatedBy: session.impersonatedBy ? String(session.impersonatedBy) : undefined,
  };
}

function parse(value: unknown): unknown {
  try {
    return typeof value === 'string' ? JSON.parse(value) : undefined;
  } catch {
    return undefined;
  }
}
