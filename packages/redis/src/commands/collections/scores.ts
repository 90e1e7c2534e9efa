/** Parses, returns and stores the members of sorted sets with their scores. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { parseDouble } from '../../protocol/doubles.ts';
import { DoubleReply, PairsReply, type Reply, ReplyError } from '../../protocol/reply.ts';
import type { ScoredMember, SortedSetValue } from '../../values/collections.ts';
import type { Call } from '../call.ts';
import { NOT_FLOAT } from '../numbers-in-text.ts';
import { workOf } from './work-limit.ts';

export function scoreIn(bytes: Buffer, message = NOT_FLOAT): number {
  const score = parseDouble(bytes);
  if (score === undefined) throw new ReplyError(message);
  return score;
}

export function scoreReply(score: number | undefined): Reply {
  return score === undefined ? null : new DoubleReply(score);
}

export function pairOf({ member, score }: ScoredMember): [Reply, Reply] {
  return [member, new DoubleReply(score)];
}

export function membersReply(items: readonly ScoredMember[], withScores: boolean): Reply {
  return withScores ? new PairsReply(items.map(pairOf)) : items.map(({ member }) => member);
}

/** Stores -0 as 0, as Redis does in small sorted sets. Returns whether the member is new. */
export function setScore(set: SortedSetValue, member: Buffer, score: number): boolean {
  return set.set(member, score === 0 ? 0 : score);
}

/** Replaces the call's first key, whatever it holds. */
export function storeSortedSet(keyspace: Keyspace, call: Call, items: readonly ScoredMember[]): number {
  keyspace.delete(call.key);
  const set = keyspace.sortedSetAt(call.key);
  return workOf(keyspace, call).count(items, ({ member, score }) => setScore(set, member, score));
}
