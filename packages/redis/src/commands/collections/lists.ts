/** Commands that address the elements of a list by position. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { nullList, ok, type Reply, ReplyError } from '../../protocol/reply.ts';
import type { ListValue } from '../../values/collections.ts';
import { type Call, type KeyCommand, readsKey, readsMembers, writesKey, writesMembers, wrongArity } from '../call.ts';
import { countedKeys } from '../key-positions.ts';
import { isSecondOf, multiPopOptions, popCount, rangeOfIndexes } from './arguments.ts';
import { popRange, readRange } from './ranges.ts';
import { workOf } from './work-limit.ts';

export const ends = ['LEFT', 'RIGHT'] as const;
type End = (typeof ends)[number];

function pushing(end: End, { mustExist = false } = {}): KeyCommand['run'] {
  return (keyspace, call) => {
    const list = keyspace.listAt(call.key);
    if (mustExist && list.size === 0) return 0;
    workOf(keyspace, call).map(call.args.slice(2), (element) => list.insert(end === 'LEFT' ? 0 : list.size, element));
    return list.size;
  };
}

function popping(end: End): KeyCommand['run'] {
  return (keyspace, call) => {
    if (call.args.length > 3) throw wrongArity(call.command.name);
    const count = popCount(call);
    const list = keyspace.listAt(call.key);
    if (list.size === 0) return count === undefined ? null : nullList;
    const elements = popRange(workOf(keyspace, call), list, count ?? 1, end === 'RIGHT');
    return count === undefined ? (elements[0] ?? null) : elements;
  };
}

export function lmpop(keyspace: Keyspace, call: Call): Reply {
  const { isLast, count } = multiPopOptions(call, ends);
  for (const [i, id] of call.keys.entries()) {
    const list = keyspace.listAt(id);
    if (list.size > 0) return [call.bytes(2 + i), popRange(workOf(keyspace, call), list, count, isLast)];
  }
  return nullList;
}

function move(keyspace: Keyspace, call: Call, isFromRight: boolean, isToRight: boolean): Reply {
  const [from = '', to = ''] = call.keys;
  const source = keyspace.listAt(from);
  if (source.size === 0) return null;
  const destination = from === to ? source : keyspace.listAt(to);
  const element = source.at(isFromRight ? source.size - 1 : 0);
  // Pushing first keeps the TTL when a list of one element is rotated.
  destination.insert(isToRight ? destination.size : 0, element);
  const rank = isFromRight ? source.size - 1 : 0;
  source.removeRange(rank, rank + 1);
  return element;
}

function rankOf({ size }: ListValue, index: number): number | undefined {
  if (index < -size || index >= size) return undefined;
  return index < 0 ? size + index : index;
}

function lindex(keyspace: Keyspace, call: Call): Reply {
  const list = keyspace.listAt(call.key);
  const rank = list.size === 0 ? undefined : rankOf(list, call.number(2));
  return rank === undefined ? null : workOf(keyspace, call).visit(list.at(rank));
}

function lset(keyspace: Keyspace, call: Call): Reply {
  const list = keyspace.listAt(call.key);
  if (list.size === 0) throw new ReplyError('ERR no such key');
  const rank = rankOf(list, call.number(2));
  if (rank === undefined) throw new ReplyError('ERR index out of range');
  list.replace(rank, call.bytes(3));
  return ok;
}

function lrange(keyspace: Keyspace, call: Call): Reply {
  const [start, stop] = [call.number(2), call.number(3)];
  const list = keyspace.listAt(call.key);
  return readRange(workOf(keyspace, call), list, rangeOfIndexes(start, stop, list.size));
}

function ltrim(keyspace: Keyspace, call: Call): Reply {
  const [start, stop] = [call.number(2), call.number(3)];
  const list = keyspace.listAt(call.key);
  const { from, to } = rangeOfIndexes(start, stop, list.size);
  list.removeRange(to, list.size);
  list.removeRange(0, from);
  return ok;
}

export const lmove: KeyCommand['run'] = (keyspace, call) =>
  move(keyspace, call, isSecondOf(call, 3, ends), isSecondOf(call, 4, ends));
export const rpoplpush: KeyCommand['run'] = (keyspace, call) => move(keyspace, call, true, false);

export const lists: readonly KeyCommand[] = [
  { ...writesKey, name: 'lpush', arity: -3, run: pushing('LEFT') },
  { ...writesKey, name: 'rpush', arity: -3, run: pushing('RIGHT') },
  { ...writesKey, name: 'lpushx', arity: -3, run: pushing('LEFT', { mustExist: true }) },
  { ...writesKey, name: 'rpushx', arity: -3, run: pushing('RIGHT', { mustExist: true }) },
  { ...writesMembers, name: 'lpop', arity: -2, run: popping('LEFT') },
  { ...writesMembers, name: 'rpop', arity: -2, run: popping('RIGHT') },
  { ...writesMembers, name: 'lmpop', arity: -4, ...countedKeys(1), run: lmpop },
  { ...writesKey, name: 'lmove', arity: 5, keys: [1, 2, 1], run: lmove },
  { ...writesKey, name: 'rpoplpush', arity: 3, keys: [1, 2, 1], run: rpoplpush },
  { ...writesKey, name: 'lset', arity: 4, run: lset },
  { ...writesKey, name: 'ltrim', arity: 4, run: ltrim },
  { ...readsKey, name: 'llen', arity: 2, run: (keyspace, { key }) => keyspace.listAt(key).size },
  { ...readsKey, name: 'lindex', arity: 3, run: lindex },
  { ...readsMembers, name: 'lrange', arity: 4, run: lrange },
];
