import { boolean, integerOrNull, number, request, response, text, trailing } from '../../bytes/parts.ts';
import { invalid } from '../../errors.ts';
import { checkId, checkTtl } from '../../limits/check-values.ts';
import { query } from '../definition.ts';
import { metadata, type SessionMetadata } from '../shared/session.ts';

/**
 * Checks whether a touch (a write that restarts a session's TTL) is due: whether it would change the TTL or move the
 * expiry by at least `skipBelow * TTL`. If not, the query records an access, and the caller may skip the touch.
 */
export interface TouchDueQuery {
  readonly type: 'touch-due';
  readonly id: string;
  readonly ttlMs: number | null;
  /** A fraction of the time to live, from 0 to 1. */
  readonly skipBelow: number;
  /** The access is recorded only if the session has this user. */
  readonly user?: string | undefined;
}
export interface TouchDue {
  readonly isDue: boolean;
  readonly metadata: SessionMetadata;
}

export const touchDue = query({
  type: 'touch-due',
  code: 73,
  access: 'write',
  keys: 'named',
  idsOf: ({ id }: TouchDueQuery) => [id],
  request: request<TouchDueQuery>('touch-due', {
    id: text,
    ttlMs: integerOrNull,
    skipBelow: number,
    user: trailing(text),
  }),
  check({ id, ttlMs, skipBelow }) {
    checkId(id);
    checkTtl(ttlMs);
    if (!(skipBelow >= 0 && skipBelow <= 1)) {
      throw invalid(`skipBelow is ${skipBelow}`, 'use a fraction of the time to live, from 0 to 1');
    }
  },
  answer: response<TouchDue>({ isDue: boolean, metadata }),
  isLinearizable: () => true,
  isQuick: true,
});
