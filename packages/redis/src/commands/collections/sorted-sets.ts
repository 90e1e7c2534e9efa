/** Commands on individual members of a sorted set. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { formatDouble } from '../../protocol/doubles.ts';
import { nullList, type Reply, ReplyError } from '../../protocol/reply.ts';
import type { ScoredMember } from '../../values/collections.ts';
import { type Call, type KeyCommand, readsKey, readsMembers, writesKey, writesMembers, wrongArity } from '../call.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { countedKeys } from '../key-positions.ts';
import { multiPopOptions, popCount } from './arguments.ts';
import { memberScan } from './member-scan.ts';
import { popRange } from './ranges.ts';
import { sample, sampleOptions } from './sampling.ts';
import { membersReply, pairOf, scoreIn, scoreReply, setScore } from './scores.ts';
import { type WorkLimit, workOf } from './work-limit.ts';

export const extremes = ['MIN', 'MAX'] as const;
const addFlags = new Set(['NX', 'XX', 'GT', 'LT', 'CH', 'INCR']);

function parseAdd(work: WorkLimit, call: Call): { flags: ReadonlySet<string>; items: ScoredMember[] } {
  const flags = new Set(call.command.name === 'zincrby' ? ['INCR'] : []);
  let at = 2;
  while (addFlags.has(call.word(at))) flags.add(call.word(at++));
  const left = call.args.length - at;
  if (left === 0 || left % 2 === 1) throw new ReplyError(SYNTAX_ERROR);
  if (flags.has('NX') && flags.has('XX')) {
    throw new ReplyError('ERR XX and NX options at the same time are not compatible');
  }
  if (['GT', 'LT', 'NX'].filter((flag) => flags.has(flag)).length > 1) {
    throw new ReplyError('ERR GT, LT, and/or NX options at the same time are not compatible');
  }
  if (flags.has('INCR') && left > 2) throw new ReplyError('ERR INCR option supports a single increment-element pair');
  const items: ScoredMember[] = [];
  for (; at < call.args.length; at += 2) {
    work.step();
    items.push({ member: call.bytes(at + 1), score: scoreIn(call.bytes(at)) });
  }
  return { flags, items };
}

/** Undefined if the flags forbid the change. */
function nextScore(flags: ReadonlySet<string>, before: number | undefined, given: number): number | undefined {
  if (before === undefined) return flags.has('XX') ? undefined : given;
  if (flags.has('NX')) return undefined;
  const after = flags.has('INCR') ? before + given : given;
  if (Number.isNaN(after)) throw new ReplyError('ERR resulting score is not a number (NaN)');
  return (flags.has('GT') && after <= before) || (flags.has('LT') && after >= before) ? undefined : after;
}

function zadd(keyspace: Keyspace, call: Call): Reply {
  const work = workOf(keyspace, call);
  const { flags, items } = parseAdd(work, call);
  const set = keyspace.sortedSetAt(call.key);
  if (flags.size === 0) return work.count(items, ({ member, score }) => setScore(set, member, score));
  let after: number | undefined;
  const count = work.count(items, ({ member, score }) => {
    const before = set.score(member);
    after = nextScore(flags, before, score);
    return after !== undefined && after !== before && (setScore(set, member, after) || flags.has('CH'));
  });
  return flags.has('INCR') ? scoreReply(after) : count;
}

function zrem(keyspace: Keyspace, call: Call): Reply {
  const set = keyspace.sortedSetAt(call.key);
  return workOf(keyspace, call).count(call.args.slice(2), (member) => set.delete(member));
}

function zmscore(keyspace: Keyspace, call: Call): Reply {
  const set = keyspace.sortedSetAt(call.key);
  return workOf(keyspace, call).map(call.args.slice(2), (member) => scoreReply(set.score(member)));
}

function ranking(isReverse: boolean): KeyCommand['run'] {
  return (keyspace, call) => {
    if (call.args.length > 4) throw wrongArity(call.command.name);
    const withScore = call.args.length === 4;
    if (withScore && call.word(3) !== 'WITHSCORE') throw new ReplyError(SYNTAX_ERROR);
    const set = keyspace.sortedSetAt(call.key);
    const below = set.rank(call.bytes(2));
    if (below === undefined) return withScore ? nullList : null;
    const rank = isReverse ? set.size - 1 - below : below;
    return withScore ? [rank, scoreReply(set.score(call.bytes(2)))] : rank;
  };
}

function popping(isLast: boolean): KeyCommand['run'] {
  return (keyspace, call) => {
    const count = popCount(call);
    const items = popRange(workOf(keyspace, call), keyspace.sortedSetAt(call.key), count ?? 1, isLast);
    return count === undefined ? items.flatMap(pairOf) : membersReply(items, true);
  };
}

export function zmpop(keyspace: Keyspace, call: Call): Reply {
  const { isLast, count } = multiPopOptions(call, extremes);
  for (const [i, id] of call.keys.entries()) {
    const set = keyspace.sortedSetAt(id);
    if (set.size > 0) return [call.bytes(2 + i), popRange(workOf(keyspace, call), set, count, isLast).map(pairOf)];
  }
  return nullList;
}

function zrandmember(keyspace: Keyspace, call: Call): Reply {
  const { count, hasOption } = sampleOptions(call, 'WITHSCORES');
  const chosen = sample(keyspace, call, keyspace.sortedSetAt(call.key), count);
  return count === undefined ? (chosen[0]?.member ?? null) : membersReply(chosen, hasOption);
}

const zscore: KeyCommand['run'] = (keyspace, call) => scoreReply(keyspace.sortedSetAt(call.key).score(call.bytes(2)));
const zscan = memberScan<ScoredMember>(
  (keyspace, id) => keyspace.sortedSetAt(id),
  ({ member, score }) => [member, formatDouble(score)],
);

export const sortedSets: readonly KeyCommand[] = [
  { ...writesKey, name: 'zadd', arity: -4, run: zadd },
  { ...writesKey, name: 'zincrby', arity: 4, run: zadd },
  { ...writesKey, name: 'zrem', arity: -3, run: zrem },
  { ...writesMembers, name: 'zpopmin', arity: -2, run: popping(false) },
  { ...writesMembers, name: 'zpopmax', arity: -2, run: popping(true) },
  { ...writesMembers, name: 'zmpop', arity: -4, ...countedKeys(1), run: zmpop },
  { ...readsKey, name: 'zcard', arity: 2, run: (keyspace, { key }) => keyspace.sortedSetAt(key).size },
  { ...readsKey, name: 'zscore', arity: 3, run: zscore },
  { ...readsKey, name: 'zmscore', arity: -3, run: zmscore },
  { ...readsKey, name: 'zrank', arity: -3, run: ranking(false) },
  { ...readsKey, name: 'zrevrank', arity: -3, run: ranking(true) },
  { ...readsMembers, name: 'zrandmember', arity: -2, run: zrandmember },
  { ...readsMembers, name: 'zscan', arity: -3, run: zscan },
];
