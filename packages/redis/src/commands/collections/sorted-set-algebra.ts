/** ZUNION, ZINTER, ZDIFF and their variants. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { ReplyError } from '../../protocol/reply.ts';
import { type Call, type KeyCommand, readsMembers, writesMembers } from '../call.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { countedKeys } from '../key-positions.ts';
import {
  type Combine,
  type CombineOptions,
  difference,
  intersection,
  type Operand,
  setOperand,
  sortedSetOperand,
  sum,
  union,
} from './algebra.ts';
import { integerAtLeast, NEGATIVE_LIMIT } from './arguments.ts';
import { membersReply, scoreIn, storeSortedSet } from './scores.ts';
import { workOf } from './work-limit.ts';

type Output = 'members' | 'store' | 'count';

const aggregates = new Map<string, typeof sum>([
  ['SUM', sum],
  ['MIN', Math.min],
  ['MAX', Math.max],
]);

function optionsOf(
  call: Call,
  countAt: number,
  permitted: readonly string[],
): CombineOptions & { withScores: boolean } {
  const keyCount = call.number(countAt);
  const options = { weights: [] as number[], aggregate: sum, limit: 0, withScores: false };
  for (let at = countAt + 1 + keyCount; at < call.args.length;) {
    const option = call.word(at++);
    const end = at + (option === 'WEIGHTS' ? keyCount : option === 'WITHSCORES' ? 0 : 1);
    if (!permitted.includes(option) || end > call.args.length) throw new ReplyError(SYNTAX_ERROR);
    if (option === 'WITHSCORES') options.withScores = true;
    else if (option === 'LIMIT') options.limit = integerAtLeast(call, at, 0, NEGATIVE_LIMIT);
    else if (option === 'WEIGHTS') {
      options.weights = call.args.slice(at, end).map((weight) => scoreIn(weight, 'ERR weight value is not a float'));
    } else {
      const aggregate = aggregates.get(call.word(at));
      if (aggregate === undefined) throw new ReplyError(SYNTAX_ERROR);
      options.aggregate = aggregate;
    }
    at = end;
  }
  return options;
}

function operandAt(keyspace: Keyspace, id: string): Operand {
  return keyspace.typeOf(id) === 'set' ? setOperand(keyspace.setAt(id)) : sortedSetOperand(keyspace.sortedSetAt(id));
}

function define(name: string, combine: Combine, output: Output, permitted: readonly string[]): KeyCommand {
  const countAt = output === 'store' ? 2 : 1;
  const run: KeyCommand['run'] = (keyspace, call) => {
    const keyCount = call.number(countAt);
    if (keyCount < 1) throw new ReplyError(`ERR at least 1 input key is needed for '${name}' command`);
    if (countAt + keyCount >= call.args.length) throw new ReplyError(SYNTAX_ERROR);
    const work = workOf(keyspace, call);
    const operands = work.map(call.keys.slice(-keyCount), (id) => {
      work.open(keyspace, id);
      return operandAt(keyspace, id);
    });
    const options = optionsOf(call, countAt, permitted);
    const items = combine(work, operands, options);
    if (output === 'count') return items.length;
    if (output === 'store') return storeSortedSet(keyspace, call, items);
    items.sort((a, b) => {
      work.step(a.member.length);
      return a.score - b.score || a.member.compare(b.member);
    });
    return membersReply(items, options.withScores);
  };
  return {
    ...(output === 'store' ? writesMembers : readsMembers),
    ...countedKeys(countAt),
    name,
    arity: -2 - countAt,
    run,
  };
}

export const sortedSetAlgebra: readonly KeyCommand[] = [
  define('zunion', union, 'members', ['WEIGHTS', 'AGGREGATE', 'WITHSCORES']),
  define('zinter', intersection, 'members', ['WEIGHTS', 'AGGREGATE', 'WITHSCORES']),
  define('zdiff', difference, 'members', ['WITHSCORES']),
  define('zunionstore', union, 'store', ['WEIGHTS', 'AGGREGATE']),
  define('zinterstore', intersection, 'store', ['WEIGHTS', 'AGGREGATE']),
  define('zdiffstore', difference, 'store', []),
  define('zintercard', intersection, 'count', ['LIMIT']),
];
