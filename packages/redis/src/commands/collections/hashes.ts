/** Commands on hashes. An object stored through the native API counts as a hash, and its values are returned as text. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { MapReply, ok, PairsReply, type Reply, ReplyError } from '../../protocol/reply.ts';
import type { HashEntry } from '../../values/collections.ts';
import { type Call, type KeyCommand, readsKey, readsMembers, writesKey, wrongArity } from '../call.ts';
import { parseLongDouble, sumText } from '../long-double.ts';
import { INTEGER_MAX, INTEGER_MIN, NOT_FLOAT, requireInteger } from '../numbers-in-text.ts';
import { memberScan } from './member-scan.ts';
import { sample, sampleOptions } from './sampling.ts';
import { workOf } from './work-limit.ts';

const zero = Buffer.from('0');

function hset(keyspace: Keyspace, call: Call): number {
  if (call.args.length % 2 === 1) throw wrongArity(call.command.name);
  const hash = keyspace.hashAt(call.key);
  const work = workOf(keyspace, call);
  let added = 0;
  for (let at = 2; at < call.args.length; at += 2) {
    work.step();
    if (hash.set(call.bytes(at), call.bytes(at + 1))) added += 1;
  }
  return added;
}

function hmset(keyspace: Keyspace, call: Call): Reply {
  hset(keyspace, call);
  return ok;
}

function hsetnx(keyspace: Keyspace, call: Call): Reply {
  const hash = keyspace.hashAt(call.key);
  return Number(!hash.has(call.bytes(2)) && hash.set(call.bytes(2), call.bytes(3)));
}

function hget(keyspace: Keyspace, call: Call): Buffer | null {
  return workOf(keyspace, call).visit(keyspace.hashAt(call.key).get(call.bytes(2)) ?? null);
}

function hmget(keyspace: Keyspace, call: Call): Reply {
  const hash = keyspace.hashAt(call.key);
  const work = workOf(keyspace, call);
  return call.args.slice(2).map((field) => work.visit(hash.get(field) ?? null));
}

function hdel(keyspace: Keyspace, call: Call): Reply {
  const hash = keyspace.hashAt(call.key);
  return workOf(keyspace, call).count(call.args.slice(2), (field) => hash.delete(field));
}

function entries(keyspace: Keyspace, call: Call): HashEntry[] {
  const hash = keyspace.hashAt(call.key);
  return workOf(keyspace, call).collect(hash.size, () => hash.all());
}

function hgetall(keyspace: Keyspace, call: Call): Reply {
  const items: Buffer[] = [];
  for (const { field, value } of entries(keyspace, call)) items.push(field, value);
  return new MapReply(items);
}

function hrandfield(keyspace: Keyspace, call: Call): Reply {
  const { count, hasOption } = sampleOptions(call, 'WITHVALUES');
  const chosen = sample(keyspace, call, keyspace.hashAt(call.key), count);
  if (count === undefined) return chosen[0]?.field ?? null;
  return hasOption ? new PairsReply(chosen.map(pairOf)) : chosen.map(({ field }) => field);
}

function hincrby(keyspace: Keyspace, call: Call): Reply {
  const by = call.integer(3);
  const hash = keyspace.hashAt(call.key);
  const before = requireInteger(hash.get(call.bytes(2)) ?? zero, 'ERR hash value is not an integer');
  const after = before + by;
  if (after > INTEGER_MAX || after < INTEGER_MIN) throw new ReplyError('ERR increment or decrement would overflow');
  hash.setSum(call.bytes(2), Buffer.from(String(after)));
  return after;
}

function hincrbyfloat(keyspace: Keyspace, call: Call): Reply {
  const by = parseLongDouble(call.bytes(3));
  if (by === undefined) throw new ReplyError(NOT_FLOAT);
  if (by === 'infinite') throw new ReplyError('ERR value is NaN or Infinity');
  const hash = keyspace.hashAt(call.key);
  const before = parseLongDouble(hash.get(call.bytes(2)) ?? zero);
  if (before === undefined) throw new ReplyError('ERR hash value is not a float');
  return hash.setSum(call.bytes(2), Buffer.from(sumText(before, by)));
}

function pairOf({ field, value }: HashEntry): [Buffer, Buffer] {
  return [field, value];
}

const hkeys: KeyCommand['run'] = (keyspace, call) => entries(keyspace, call).map(({ field }) => field);
const hvals: KeyCommand['run'] = (keyspace, call) => entries(keyspace, call).map(({ value }) => value);
const hexists: KeyCommand['run'] = (keyspace, call) => Number(keyspace.hashAt(call.key).has(call.bytes(2)));

export const hashes: readonly KeyCommand[] = [
  { ...writesKey, name: 'hset', arity: -4, run: hset },
  { ...writesKey, name: 'hmset', arity: -4, run: hmset },
  { ...writesKey, name: 'hsetnx', arity: 4, run: hsetnx },
  { ...writesKey, name: 'hdel', arity: -3, run: hdel },
  { ...writesKey, name: 'hincrby', arity: 4, run: hincrby },
  { ...writesKey, name: 'hincrbyfloat', arity: 4, run: hincrbyfloat },
  { ...readsKey, name: 'hget', arity: 3, run: hget },
  { ...readsKey, name: 'hmget', arity: -3, run: hmget },
  { ...readsKey, name: 'hexists', arity: 3, run: hexists },
  { ...readsKey, name: 'hlen', arity: 2, run: (keyspace, { key }) => keyspace.hashAt(key).size },
  { ...readsKey, name: 'hstrlen', arity: 3, run: (keyspace, call) => hget(keyspace, call)?.length ?? 0 },
  { ...readsMembers, name: 'hgetall', arity: 2, run: hgetall },
  { ...readsMembers, name: 'hkeys', arity: 2, run: hkeys },
  { ...readsMembers, name: 'hvals', arity: 2, run: hvals },
  { ...readsMembers, name: 'hrandfield', arity: -2, run: hrandfield },
  { ...readsMembers, name: 'hscan', arity: -3, run: memberScan((keyspace, id) => keyspace.hashAt(id), pairOf) },
];
