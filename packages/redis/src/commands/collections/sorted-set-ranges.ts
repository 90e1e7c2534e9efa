/** Commands on a range of a sorted set. Every kind of range is first converted to ranks, in logarithmic time. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { parseDoubleLeniently } from '../../protocol/doubles.ts';
import { type Reply, ReplyError } from '../../protocol/reply.ts';
import type { ScoredMember, SortedSetValue } from '../../values/collections.ts';
import { type Call, type KeyCommand, readsKey, readsMembers, writesKey, writesMembers } from '../call.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { limitRange, type RankRange, rangeOfIndexes } from './arguments.ts';
import { readRange } from './ranges.ts';
import { membersReply, storeSortedSet } from './scores.ts';
import { workOf } from './work-limit.ts';

type RangeKind = 'BYRANK' | 'BYSCORE' | 'BYLEX';
/** Returns a range bound's rank in a set. Bounds are parsed before the key is read, so syntax errors precede WRONGTYPE. */
type Bound = (set: SortedSetValue) => number;

interface RangeOptions {
  kind: RangeKind;
  isReverse: boolean;
  withScores: boolean;
  offset: number;
  count: number;
}

function scoreBound(bytes: Buffer, isMax: boolean): Bound {
  const isExclusive = bytes.toString('latin1', 0, 1) === '(';
  const score = parseDoubleLeniently(isExclusive ? bytes.subarray(1) : bytes, false);
  if (score === undefined) throw new ReplyError('ERR min or max is not a float');
  return (set) => set.countBelowScore(score, isMax !== isExclusive);
}

function memberBound(bytes: Buffer, isMax: boolean): Bound {
  const sign = bytes.toString('latin1', 0, 1);
  if (sign === '(' || sign === '[') return (set) => set.countBelowMember(bytes.subarray(1), isMax === (sign === '['));
  if (bytes.length === 1 && (sign === '-' || sign === '+')) return (set) => (sign === '-' ? 0 : set.size);
  throw new ReplyError('ERR min or max not valid string range item');
}

/** Parses the two bounds that follow the call's last key. */
function parseRange(call: Call, kind: RangeKind, isReverse = false): (set: SortedSetValue) => RankRange {
  const at = 1 + call.keys.length;
  const [minAt, maxAt] = isReverse ? [at + 1, at] : [at, at + 1];
  if (kind === 'BYRANK') {
    const [min, max] = [call.number(minAt), call.number(maxAt)];
    return ({ size }) => (isReverse ? rangeOfIndexes(-1 - min, -1 - max, size) : rangeOfIndexes(min, max, size));
  }
  const parseBound = kind === 'BYSCORE' ? scoreBound : memberBound;
  const [min, max] = [parseBound(call.bytes(minAt), false), parseBound(call.bytes(maxAt), true)];
  return (set) => {
    const from = min(set);
    return { from, to: Math.max(from, max(set)) };
  };
}

/** @param kind given if the command's name fixes the kind and the direction */
function optionsOf(call: Call, kind?: RangeKind, isReverse = false): RangeOptions {
  const options: RangeOptions = { kind: kind ?? 'BYRANK', isReverse, withScores: false, offset: 0, count: -1 };
  for (let at = 3 + call.keys.length; at < call.args.length; at += 1) {
    const word = call.word(at);
    if (word === 'WITHSCORES' && call.isRead) options.withScores = true;
    else if (word === 'LIMIT' && at + 2 < call.args.length) {
      options.offset = call.number(++at);
      options.count = call.number(++at);
    } else if (kind !== undefined) throw new ReplyError(SYNTAX_ERROR);
    else if (word === 'REV' && !options.isReverse) options.isReverse = true;
    else if ((word === 'BYSCORE' || word === 'BYLEX') && options.kind === 'BYRANK') options.kind = word;
    else throw new ReplyError(SYNTAX_ERROR);
  }
  if (options.kind === 'BYRANK' && options.count !== -1) {
    throw new ReplyError(`${SYNTAX_ERROR}, LIMIT is only supported in combination with either BYSCORE or BYLEX`);
  }
  if (options.kind === 'BYLEX' && options.withScores) {
    throw new ReplyError(`${SYNTAX_ERROR}, WITHSCORES not supported in combination with BYLEX`);
  }
  return options;
}

function select(keyspace: Keyspace, call: Call, { kind, isReverse, offset, count }: RangeOptions): ScoredMember[] {
  const ranksIn = parseRange(call, kind, isReverse);
  const set = keyspace.sortedSetAt(call.keys.at(-1) ?? '');
  const skipped = kind === 'BYRANK' ? 0 : offset;
  if (skipped < 0) return [];
  return readRange(workOf(keyspace, call), set, limitRange(ranksIn(set), skipped, count, isReverse), isReverse);
}

function returning(kind?: RangeKind, isReverse = false): KeyCommand['run'] {
  return (keyspace, call) => {
    const options = optionsOf(call, kind, isReverse);
    return membersReply(select(keyspace, call, options), options.withScores);
  };
}

function zrangestore(keyspace: Keyspace, call: Call): Reply {
  return storeSortedSet(keyspace, call, select(keyspace, call, optionsOf(call)));
}

function counting(kind: RangeKind): KeyCommand['run'] {
  return (keyspace, call) => {
    const { from, to } = parseRange(call, kind)(keyspace.sortedSetAt(call.key));
    return to - from;
  };
}

function removing(kind: RangeKind): KeyCommand['run'] {
  return (keyspace, call) => {
    const ranksIn = parseRange(call, kind);
    const set = keyspace.sortedSetAt(call.key);
    const { from, to } = ranksIn(set);
    return set.removeRange(from, to);
  };
}

export const sortedSetRanges: readonly KeyCommand[] = [
  { ...readsMembers, name: 'zrange', arity: -4, run: returning() },
  { ...readsMembers, name: 'zrevrange', arity: -4, run: returning('BYRANK', true) },
  { ...readsMembers, name: 'zrangebyscore', arity: -4, run: returning('BYSCORE') },
  { ...readsMembers, name: 'zrevrangebyscore', arity: -4, run: returning('BYSCORE', true) },
  { ...readsMembers, name: 'zrangebylex', arity: -4, run: returning('BYLEX') },
  { ...readsMembers, name: 'zrevrangebylex', arity: -4, run: returning('BYLEX', true) },
  { ...writesMembers, name: 'zrangestore', arity: -5, keys: [1, 2, 1], run: zrangestore },
  { ...readsKey, name: 'zcount', arity: 4, run: counting('BYSCORE') },
  { ...readsKey, name: 'zlexcount', arity: 4, run: counting('BYLEX') },
  { ...writesKey, name: 'zremrangebyrank', arity: 4, run: removing('BYRANK') },
  { ...writesKey, name: 'zremrangebyscore', arity: 4, run: removing('BYSCORE') },
  { ...writesKey, name: 'zremrangebylex', arity: 4, run: removing('BYLEX') },
];
