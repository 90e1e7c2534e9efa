import { choice, integer, members, nestedOrNull, type Part, textOrNull, texts } from '../../bytes/parts.ts';

/** Limits the number of live sessions per user. */
export interface UserLimit {
  /** 1 to `limits.sessionsPerUserMax`. */
  readonly sessions: number;
  /** At the limit, `reject` fails the write with USER_LIMIT and `drop-oldest` deletes the user's oldest sessions. */
  readonly whenFull: 'reject' | 'drop-oldest';
}

export interface Labels {
  readonly user: string | null;
  readonly tags: readonly string[];
  readonly userLimit: UserLimit | null;
}

export const labels: Part<Labels> = members({
  user: textOrNull,
  tags: texts,
  userLimit: nestedOrNull(members({ sessions: integer, whenFull: choice('reject', 'drop-oldest') })),
});
