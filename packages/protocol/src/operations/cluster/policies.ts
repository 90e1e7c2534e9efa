/** A policy declares that the keys which match a pattern are sessions, whose deletion is final. */

import { formatDuration } from '@holdfast/base';
import {
  boolean,
  each,
  integer,
  integerOrNull,
  members,
  nested,
  optional,
  request,
  response,
  single,
  text,
} from '../../bytes/parts.ts';
import { type Failure, invalid } from '../../errors.ts';
import { KeyPattern } from '../../keys/key-pattern.ts';
import { sinceVersion } from '../../machine-versions.ts';
import { administration, query, write } from '../definition.ts';
import { checkScope } from './tokens.ts';

export const POLICIES_MAX = 32;
export const STAY_DELETED_MS_DEFAULT = 3_600_000;
/** As long as the tombstone of a deleted session is kept. */
export const STAY_DELETED_MS_MAX = 7 * 86_400_000;
/** A write that postpones the expiry by this much of the TTL is never skipped, so that a key in use does not expire. */
export const TOUCH_AFTER_PERCENT_MAX = 50;

/** The keys of a policy. No two policies have the same. */
export interface PolicyKeys {
  /** A Redis glob pattern with at most one `*`. */
  readonly pattern: string;
  readonly db: number;
}

export interface PolicySettings extends PolicyKeys {
  /** For how long after its deletion a key cannot be created again. */
  readonly stayDeletedMs: number;
  /**
   * A Redis write that would only postpone a key's expiry by less than this time, or this percentage of its TTL, is
   * skipped. At most one of the two is set. By default, no write is skipped.
   */
  readonly touchAfterMs?: number | undefined;
  readonly touchAfterPercent?: number | undefined;
}

export interface PolicyInfo extends PolicySettings {
  /** The writes that had no effect, because their key was deleted. */
  readonly droppedTotal: number;
  /**
   * The time since a write was last dropped five minutes or more after its key's deletion, or in the second half of
   * `stayDeletedMs`. Requests rarely run so long, so an application probably reuses IDs. Null if that never happened.
   */
  readonly lateDropAgeMs: number | null;
}

/**
 * A policy as one node's health checks, log and metrics see it. It is never sent. The two ages are null if the drop came
 * before the last change of `stayDeletedMs`. `lateDropAgeMs` is also null if that time is less than a minute.
 */
export interface ObservedPolicy extends PolicyInfo {
  /** The writes that this node has skipped. */
  readonly skippedTotal: number;
  /** The time since the policy last dropped a write of a key whose writes it had been dropping for 30 s or more. */
  readonly repeatedDropAgeMs: number | null;
}

/** Creates or replaces a policy. */
export interface SetPolicyCommand extends PolicySettings {
  readonly type: 'set-policy';
}

export interface RemovePolicyCommand extends PolicyKeys {
  readonly type: 'remove-policy';
}

const keyParts = { pattern: text, db: integer };
const settingParts = {
  ...keyParts,
  stayDeletedMs: integer,
  touchAfterMs: optional(integerOrNull),
  touchAfterPercent: optional(single((from, name) => (from.skipNull() ? null : from.number(name)))),
};
export const policySettingsPart = members<PolicySettings>(settingParts);

const policyChange = {
  access: 'admin',
  keys: 'none',
  since: sinceVersion.policies,
  grows: false,
  ...administration,
  answer: response<{ readonly existed: boolean }>({ existed: boolean }),
} as const;

/** @throws {RequestError} VALIDATION, TOO_LARGE */
export function checkPolicy({ pattern, db, stayDeletedMs, touchAfterMs, touchAfterPercent }: PolicySettings): void {
  checkScope(null, db);
  new KeyPattern(pattern, db);
  const isTime = touchAfterMs === undefined || (Number.isSafeInteger(touchAfterMs) && touchAfterMs > 0);
  const isShare =
    touchAfterPercent === undefined ||
    (touchAfterMs === undefined && touchAfterPercent > 0 && touchAfterPercent <= TOUCH_AFTER_PERCENT_MAX);
  if (!isTime || !isShare)
    throw invalid(
      'touch-after is out of range',
      `use a time above 0, or a percentage up to ${TOUCH_AFTER_PERCENT_MAX}`,
    );
  if (Number.isSafeInteger(stayDeletedMs) && stayDeletedMs > 0 && stayDeletedMs <= STAY_DELETED_MS_MAX) return;
  throw invalid(
    `the time for which keys stay deleted is ${stayDeletedMs} ms`,
    `use up to ${formatDuration(STAY_DELETED_MS_MAX)}, and more than your longest request takes`,
  );
}

export const setPolicy = write({
  type: 'set-policy',
  code: 23,
  ...policyChange,
  request: request<SetPolicyCommand>('set-policy', settingParts),
  check: checkPolicy,
});

export const removePolicy = write({
  type: 'remove-policy',
  code: 24,
  ...policyChange,
  request: request<RemovePolicyCommand>('remove-policy', keyParts),
  check: (keys) => checkPolicy({ ...keys, stayDeletedMs: STAY_DELETED_MS_DEFAULT }),
});

export const listPolicies = query({
  type: 'list-policies',
  code: 92,
  access: 'monitor',
  keys: 'all',
  isLinearizable: () => true,
  isQuick: true,
  request: request<{ readonly type: 'list-policies' }>('list-policies', {}),
  answer: response<{ readonly items: readonly PolicyInfo[] }>({
    items: each(nested(members<PolicyInfo>({ ...settingParts, droppedTotal: integer, lateDropAgeMs: integerOrNull }))),
  }),
});

export function describePolicy({ pattern, db }: PolicyKeys): string {
  return `${JSON.stringify(pattern)}${db === 0 ? '' : ` in database ${db}`}`;
}

const STAYS_DELETED = 'the key was deleted, and stays deleted under the policy ';

/** The refusal of a write that would create a deleted key only if it is missing. Its caller may be taking a lock. */
export function staysDeleted(policy: PolicyKeys): Extract<Failure, { code: 'VALIDATION' }> {
  return {
    code: 'VALIDATION',
    problem: STAYS_DELETED + describePolicy(policy),
    hint: 'use a new session ID or, if the key is not a session, narrow the pattern of the policy',
  };
}

export function isStaysDeleted(failure: Failure): boolean {
  return failure.code === 'VALIDATION' && failure.problem.startsWith(STAYS_DELETED);
}
