/** SUNION, SINTER, SDIFF and their variants. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { type Reply, ReplyError, SetReply } from '../../protocol/reply.ts';
import { type Call, type KeyCommand, readsMembers, writesMembers } from '../call.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { countedKeys } from '../key-positions.ts';
import { type Combine, difference, intersection, setOperand, union } from './algebra.ts';
import { BAD_KEY_COUNT, integerAtLeast, NEGATIVE_LIMIT } from './arguments.ts';
import { workOf } from './work-limit.ts';

function combined(keyspace: Keyspace, call: Call, combine: Combine, ids: readonly string[], limit = 0): Buffer[] {
  const work = workOf(keyspace, call);
  const operands = work.map(ids, (id) => {
    work.open(keyspace, id);
    return setOperand(keyspace.setAt(id));
  });
  return combine(work, operands, { limit }).map(({ member }) => member);
}

function returning(combine: Combine): KeyCommand['run'] {
  return (keyspace, call) => new SetReply(combined(keyspace, call, combine, call.keys));
}

function storing(combine: Combine): KeyCommand['run'] {
  return (keyspace, call) => {
    const members = combined(keyspace, call, combine, call.keys.slice(1));
    keyspace.delete(call.key);
    const set = keyspace.setAt(call.key);
    return workOf(keyspace, call).count(members, (member) => set.add(member));
  };
}

function sintercard(keyspace: Keyspace, call: Call): Reply {
  const optionsAt = 2 + integerAtLeast(call, 1, 1, BAD_KEY_COUNT);
  if (optionsAt > call.args.length) throw new ReplyError("ERR Number of keys can't be greater than number of args");
  let limit = 0;
  for (let at = optionsAt; at < call.args.length; at += 2) {
    if (call.word(at) !== 'LIMIT' || at + 1 === call.args.length) throw new ReplyError(SYNTAX_ERROR);
    limit = integerAtLeast(call, at + 1, 0, NEGATIVE_LIMIT);
  }
  return combined(keyspace, call, intersection, call.keys, limit).length;
}

const reads = { ...readsMembers, arity: -2, keys: [1, -1, 1] } as const;
const writes = { ...writesMembers, arity: -3, keys: [1, -1, 1] } as const;

export const setAlgebra: readonly KeyCommand[] = [
  { ...reads, name: 'sunion', run: returning(union) },
  { ...reads, name: 'sinter', run: returning(intersection) },
  { ...reads, name: 'sdiff', run: returning(difference) },
  { ...reads, name: 'sintercard', arity: -3, ...countedKeys(1), run: sintercard },
  { ...writes, name: 'sunionstore', run: storing(union) },
  { ...writes, name: 'sinterstore', run: storing(intersection) },
  { ...writes, name: 'sdiffstore', run: storing(difference) },
];
