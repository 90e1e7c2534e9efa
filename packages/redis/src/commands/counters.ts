/** INCR, DECR and their variants. */

import type { Keyspace } from '../execution/keyspace.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { Call, KeyCommand } from './call.ts';
import { writesKey } from './call.ts';
import { parseLongDouble, sumText } from './long-double.ts';
import { INTEGER_MAX, INTEGER_MIN, NOT_FLOAT, requireInteger } from './numbers-in-text.ts';

const zero = Buffer.from('0');

function add(keyspace: Keyspace, { key }: Call, by: bigint): Reply {
  const after = requireInteger(keyspace.string(key) ?? zero) + by;
  if (after > INTEGER_MAX || after < INTEGER_MIN) throw new ReplyError('ERR increment or decrement would overflow');
  keyspace.setSum(key, Buffer.from(String(after)));
  return after;
}

function decrby(keyspace: Keyspace, call: Call): Reply {
  const by = call.integer(2);
  if (by === INTEGER_MIN) throw new ReplyError('ERR decrement would overflow');
  return add(keyspace, call, -by);
}

function incrbyfloat(keyspace: Keyspace, call: Call): Reply {
  const before = parseLongDouble(keyspace.string(call.key) ?? zero);
  const by = parseLongDouble(call.bytes(2));
  if (before === undefined || by === undefined) throw new ReplyError(NOT_FLOAT);
  return keyspace.setSum(call.key, Buffer.from(sumText(before, by)));
}

export const counters: readonly KeyCommand[] = [
  { ...writesKey, name: 'incr', arity: 2, run: (keyspace, call) => add(keyspace, call, 1n) },
  { ...writesKey, name: 'decr', arity: 2, run: (keyspace, call) => add(keyspace, call, -1n) },
  { ...writesKey, name: 'incrby', arity: 3, run: (keyspace, call) => add(keyspace, call, call.integer(2)) },
  { ...writesKey, name: 'decrby', arity: 3, run: decrby },
  { ...writesKey, name: 'incrbyfloat', arity: 3, run: incrbyfloat },
];
