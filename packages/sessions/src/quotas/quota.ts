import {
  describeScope,
  type Failure,
  QUOTA_KEY_BYTES_MIN,
  type QuotaInfo,
  type QuotaLimits,
  type QuotaUsage,
  quotaCeiling,
  scopeTest,
  utf8Bytes,
} from '@holdfast/protocol';
import type { SessionHead } from '../records/record-codec.ts';

export interface UsageChange {
  sessions: number;
  sizeBytes: number;
  /** The change in the number of sessions that have no user. */
  anonymous: number;
}

type Evictable = Pick<SessionHead, 'user' | 'expiresAt' | 'accessCount' | 'lastAccessedAt'>;

/** A session's charge against a byte limit. @param dataBytes its size as clients see it */
export function quotaBytesOf(id: string, dataBytes: number): number {
  return (
    dataBytes +
    (3 * id.length <= QUOTA_KEY_BYTES_MIN ? QUOTA_KEY_BYTES_MIN : Math.max(QUOTA_KEY_BYTES_MIN, utf8Bytes(id)))
  );
}

/** Whether the session was never read, and has an expiry but no user. Quotas evict only such sessions. */
export function isUnclaimed(session: Evictable): boolean {
  return session.accessCount === 0 && session.expiresAt !== null && session.user === null;
}

/**
 * The limits and usage of one scope (a key prefix or database). Counting the existing sessions is too much work for one
 * log entry, so a new quota's usage starts at zero and tracks only changes. The leader later adds the usage of the
 * sessions that already existed (the baseline). Until then the usage is too low, and deletions can even make it
 * negative.
 */
export class Quota implements QuotaUsage {
  limits: QuotaLimits;
  sessions = 0;
  sizeBytes = 0;
  /** The log index at which the usage started at zero. Null once the baseline is added. */
  countingSince: number | null;
  evictedTotal = 0;
  readonly covers: (id: string) => boolean;

  constructor(limits: QuotaLimits, countingSince: number | null) {
    this.limits = limits;
    this.countingSince = countingSince;
    this.covers = scopeTest(limits);
  }

  get info(): QuotaInfo {
    const usage = { sessions: Math.max(0, this.sessions), sizeBytes: Math.max(0, this.sizeBytes) };
    return { ...this.limits, ...usage, isCounted: this.countingSince === null, evictedTotal: this.evictedTotal };
  }

  /** Whether the usage is over a limit, which starts eviction if enabled. */
  get isExceeded(): boolean {
    const { sessionsMax, sizeBytesMax } = this.limits;
    return this.sessions > (sessionsMax ?? this.sessions) || this.sizeBytes > (sizeBytesMax ?? this.sizeBytes);
  }

  /** How much eviction should remove to bring the usage down to 90% of each limit. */
  get excess(): QuotaUsage {
    const above = (used: number, max: number | null) =>
      max === null ? 0 : Math.max(0, used - max + Math.floor(max / 10));
    const { sessionsMax, sizeBytesMax } = this.limits;
    return { sessions: above(this.sessions, sessionsMax), sizeBytes: above(this.sizeBytes, sizeBytesMax) };
  }

  get hasExcess(): boolean {
    const { sessions, sizeBytes } = this.excess;
    return sessions > 0 || sizeBytes > 0;
  }

  /** Whether the usage has reached 90% of a limit. Expired sessions are then swept early. */
  get isNearlyFull(): boolean {
    const { sessionsMax, sizeBytesMax } = this.limits;
    const isNear = (used: number, max: number | null) => max !== null && used >= Math.floor(0.9 * max) && used > 0;
    return isNear(this.sessions, sessionsMax) || isNear(this.sizeBytes, sizeBytesMax);
  }

  /** Whether the session is unread, has an expiry but no user, and was last written at least `evictAfterMs` ago. */
  mayEvict(session: Evictable, timeMs: number): boolean {
    const { evictAfterMs } = this.limits;
    return evictAfterMs !== null && isUnclaimed(session) && timeMs - session.lastAccessedAt >= evictAfterMs;
  }

  /**
   * Refuses only growth, so sessions in a scope above its quota can still be rewritten or deleted.
   * @param pending changes that will be applied first
   * @param isDelivery the write delivers stream entries to a consumer group. It may exceed `quotaCeiling` by 10% of the
   *   limit, so that a full queue can be drained.
   */
  refusalOf(change: UsageChange, pending: QuotaUsage | undefined, isDelivery: boolean): Failure | undefined {
    const { sessionsMax, sizeBytesMax } = this.limits;
    const mayUseReserve = change.sessions <= 0 || change.anonymous <= 0;
    const passes = (measure: keyof QuotaUsage, max: number | null): boolean =>
      max !== null &&
      change[measure] > 0 &&
      this[measure] + (pending?.[measure] ?? 0) + change[measure] >
        quotaCeiling(this.limits, max, mayUseReserve) + (isDelivery ? max / 10 : 0);
    if (passes('sessions', sessionsMax)) return this.#exceeded(`${sessionsMax} sessions`);
    return passes('sizeBytes', sizeBytesMax) ? this.#exceeded(`${sizeBytesMax} bytes`) : undefined;
  }

  #exceeded(limit: string): Failure {
    const eviction = this.limits.evictAfterMs === null ? '' : ', and eviction has not freed enough';
    const problem = `the write exceeds the quota of ${limit} for ${describeScope(this.limits)}${eviction}`;
    return { code: 'QUOTA_EXCEEDED', problem };
  }
}
