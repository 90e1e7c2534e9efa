/**
 * The logins in a backup or on a recovered node: login records, and keys with a user or a policy. A command that cannot
 * know the logouts after such a source lets the operator choose whether to end or to keep them.
 */
import {
  invalid,
  KeyPattern,
  loginKeyOf,
  mayBeMarker,
  type PolicyKeys,
  type RequestError,
  sessionsPrefixOf,
} from '@holdfast/protocol';

export type LoginChoice = 'end' | 'keep';

export interface LoginOptions {
  /** Leave out the source's logins, and keep its other keys. Their users must log in again. */
  readonly endLogins?: boolean | undefined;
  /** Keep the source's logins, even those whose logout the cluster cannot know. */
  readonly keepLogins?: boolean | undefined;
}

export interface LoginCounts {
  readonly logins: number;
  /** The other keys whose names look like a web framework's sessions. Ending the logins keeps them. */
  readonly sessionLikeKeys: number;
}

/** Tells logins from other keys, and counts them. */
export class LoginCounter {
  readonly counts = { logins: 0, sessionLikeKeys: 0 };
  readonly #patterns: readonly KeyPattern[];

  constructor(policies: readonly PolicyKeys[]) {
    this.#patterns = policies.map(({ pattern, db }) => new KeyPattern(pattern, db));
  }

  /** Counts a key that has not expired. @returns whether it is a login */
  add(id: string, hasUser: boolean, hasExpiry: boolean): boolean {
    // A policy can cover the marker of a transition, also a tenant's. Without it, a second transition would admit old cookies.
    if (!hasUser && !hasExpiry && (mayBeMarker(id) || id.includes('transition:'))) return false;
    const isLogin = hasUser || this.#patterns.some((keys) => keys.matches(id)) || loginKeyOf(id) !== undefined;
    if (isLogin) this.counts.logins += 1;
    else if (sessionsPrefixOf(id) !== undefined) this.counts.sessionLikeKeys += 1;
    return isLogin;
  }
}

/** @throws {RequestError} VALIDATION if both options are set */
export function loginChoiceOf({ endLogins, keepLogins }: LoginOptions): LoginChoice | undefined {
  if (endLogins && keepLogins)
    throw invalid('--end-logins and --keep-logins are mutually exclusive', 'specify only one of them');
  return endLogins ? 'end' : keepLogins ? 'keep' : undefined;
}

/** Why the operator must choose. It becomes a question on a terminal, and otherwise an error. */
export function loginsAtRisk(source: string, logins: number, reason: string): string {
  return `${source} holds ${logins} ${logins === 1 ? 'login' : 'logins'} that may have been ended later, because ${reason}`;
}

export function missingLoginChoice(problem: string): RequestError {
  return invalid(
    `${problem}; nothing was changed`,
    'add --end-logins to make those users log in again and keep all other keys, or --keep-logins to accept undone logouts',
  );
}
