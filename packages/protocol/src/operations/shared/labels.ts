import { choice, integer, members, nestedOrNull, type Part, textOrNull, texts } from '../../bytes/parts.ts';
import { decodesVersion, sinceVersion } from '../../machine-versions.ts';

/** Limits the number of live sessions per user. */
export interface UserLimit {
  /** 1 to `limits.sessionsPerUserMax`. */
  readonly sessions: number;
  /** At the limit, `reject` fails the write with USER_LIMIT and `drop-oldest` deletes the user's oldest sessions. */
  readonly whenFull: 'reject' | 'drop-oldest';
  /**
   * Only the user's sessions whose IDs start with this prefix are counted and deleted. The ID of the written session
   * must start with it too. Default: all of the user's sessions.
   */
  readonly prefix?: string | undefined;
}

export interface Labels {
  readonly user: string | null;
  readonly tags: readonly string[];
  readonly userLimit: UserLimit | null;
}

/** A write either assigns a session to a user, or revokes the user's sessions whose IDs start with a prefix. */
export type UserChange =
  | { readonly action: 'assign'; readonly user: string; readonly limit: UserLimit | null }
  | { readonly action: 'revoke'; readonly user: string; readonly prefix: string };

export function assignmentsOf(given: Labels | null): readonly UserChange[] {
  return given === null || given.user === null ? [] : [{ action: 'assign', user: given.user, limit: given.userLimit }];
}

/** An empty prefix is omitted, as in the logs of versions that had none. */
const prefix: Part<string | undefined> = {
  write: (value, to) => (value ? void to.push(value) : undefined),
  read: (from, name) => (from.left > 0 && decodesVersion(sinceVersion.limitPrefix) ? from.text(name) : undefined),
};

export const userLimitOrNull = nestedOrNull(
  members<UserLimit>({ sessions: integer, whenFull: choice('reject', 'drop-oldest'), prefix }),
);

export const labels: Part<Labels> = members({ user: textOrNull, tags: texts, userLimit: userLimitOrNull });
