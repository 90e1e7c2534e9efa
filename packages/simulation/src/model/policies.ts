/**
 * The rule of policies, stated without the product's code.
 *
 * A write that removes a live key under a policy, and leaves it missing, has deleted it. For the policy's time, a write
 * that would create the key is then dropped, or refused if it depends on the key being missing.
 */
import { HOUSEKEEPING_TAG, type PolicyKeys } from '@holdfast/protocol';
import { keyOf } from '@holdfast/redis/values';
import type { Policy, State } from './history.ts';

const expressions = new Map<string, RegExp>();

/** Of several policies that match, the one with the longest time applies, and then the one with the longest pattern. */
export function policyOf({ policies }: Pick<State, 'policies'>, id: string): Policy | undefined {
  if (policies.length === 0) return undefined;
  return policies
    .filter((policy) => isMatch(policy, id))
    .sort(
      (a, b) =>
        b.stayDeletedMs - a.stayDeletedMs || b.pattern.length - a.pattern.length || (a.pattern < b.pattern ? -1 : 1),
    )[0];
}

export function staysDeleted(state: State, id: string): boolean {
  const deletedAt = state.deletedAt(id);
  return deletedAt !== undefined && state.timeMs < deletedAt + (policyOf(state, id)?.stayDeletedMs ?? -1 / 0);
}

/** Whether the removal of a live key with these tags counts as a deletion. Imports and caches tag theirs. */
export function isDeletion(state: State, id: string, tags: readonly string[]): boolean {
  return policyOf(state, id) !== undefined && !tags.includes(HOUSEKEEPING_TAG);
}

export function hasSameKeys(one: PolicyKeys, other: PolicyKeys): boolean {
  return one.pattern === other.pattern && one.db === other.db;
}

function isMatch({ pattern, db }: PolicyKeys, id: string): boolean {
  if (!expressions.has(pattern)) expressions.set(pattern, expressionOf(pattern));
  const key = keyOf(db, id);
  return key !== undefined && expressions.get(pattern)?.test(key.toString('latin1')) === true;
}

function expressionOf(pattern: string): RegExp {
  const source = Buffer.from(pattern)
    .toString('latin1')
    .replace(/\[.*?\]|\\?./gs, (element) => {
      if (element.startsWith('[')) return element;
      if (element === '*' || element === '?') return element === '*' ? '.*' : '.';
      return `\\x${Buffer.from(element.slice(-1), 'latin1').toString('hex')}`;
    });
  return new RegExp(`^${source}$`, 's');
}
