/** Which writes a policy's `touchAfter` lets a node skip, stated without the product's code. */
import type { State } from './history.ts';
import { describeKey, keyOfSession, type PlainKeyspace } from './plain-keyspace.ts';
import { policyOf } from './policies.ts';
import type { Unit } from './redis-units.ts';

/** By the command's name, its number of words, and the option of a SET. */
const unconditional = /^(p?expire(at)? 3|p?setex 4|set 3|set 5 [EP]X(AT)?)$/;

/**
 * Whether a command may count as a read of `state`.
 * @param keyspace the result of running it on that state
 * @param latestMs the cluster's time when the reply arrived. A TTL counts from a time between the state's and this.
 */
export function maySkip(state: State, unit: Unit, keyspace: PlainKeyspace, latestMs: number): boolean {
  const [words = []] = unit.commands;
  const form = `${words[0]} ${words.length}${words.length === 5 ? ` ${words[3]}` : ''}`;
  const [id = ''] = keyspace.written;
  const { touchAfterMs, touchAfterPercent } = policyOf(state, id) ?? {};
  if (unit.isTransaction || !unconditional.test(form) || (touchAfterMs ?? touchAfterPercent) === undefined)
    return false;
  const [before, after] = [keyOfSession(state.get(id)), keyspace.keys.get(id)];
  if (before === undefined || after === undefined) return false;
  if (describeKey({ ...after, expiresAt: before.expiresAt }, state.timeMs) !== describeKey(before, state.timeMs))
    return false;
  if (before.expiresAt === null || after.expiresAt === null) return before.expiresAt === after.expiresAt;
  const postponedMs = after.expiresAt - before.expiresAt;
  const shareMs = ((after.expiresAt - state.timeMs) * (touchAfterPercent ?? 50)) / 100;
  const elapsedMs = /at\b/i.test(form) ? 0 : Math.max(0, latestMs - state.timeMs);
  return postponedMs + elapsedMs >= 0 && postponedMs < Math.min(shareMs, touchAfterMs ?? shareMs);
}
