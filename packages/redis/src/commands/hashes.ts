/** Commands on hashes. A session that holds an object is one: its fields are told as text. */

import type { Keyspace } from '../execution/keyspace.ts';
import { MapReply, ok, PairsReply, type Reply, ReplyError } from '../protocol/reply.ts';
import { fieldNameOf, fieldOf } from '../values/ids.ts';
import { decodeText, encodeText } from '../values/text-value.ts';
import type { Hash } from '../values/value.ts';
import type { Call, KeyCommand } from './call.ts';
import { readsKey, writesKey } from './call.ts';
import { syntaxError } from './expiry-options.ts';
import { matches } from './glob.ts';
import { parseLongDouble, sumText } from './long-double.ts';
import { oneOf, someOf } from './lots.ts';
import { integerIn, integerMax, integerMin, notFloat } from './numbers-in-text.ts';

const zero = Buffer.from('0');

/** Sets fields; resolves to how many are new. */
function setFields(keyspace: Keyspace, call: Call): number {
  if (call.args.length % 2 === 1) {
    throw new ReplyError(`ERR wrong number of arguments for '${call.command.name}' command`);
  }
  const hash: Hash = keyspace.hash(call.key) ?? new Map();
  const { size } = hash;
  for (let at = 2; at < call.args.length; at += 2)
    hash.set(fieldNameOf(call.bytes(at)), encodeText(call.bytes(at + 1)));
  keyspace.set(call.key, hash);
  return hash.size - size;
}

function hmset(keyspace: Keyspace, call: Call): Reply {
  setFields(keyspace, call);
  return ok;
}

function hsetnx(keyspace: Keyspace, call: Call): Reply {
  return keyspace.hash(call.key)?.has(fieldNameOf(call.bytes(2))) === true ? 0 : setFields(keyspace, call);
}

/** The value of the field that the argument names. */
function field(keyspace: Keyspace, call: Call, at: number): Buffer | null {
  const value = keyspace.hash(call.key)?.get(fieldNameOf(call.bytes(at)));
  return value === undefined ? null : decodeText(value);
}

function hmget(keyspace: Keyspace, call: Call): Reply {
  // An empty key has no fields, but may hold something else.
  keyspace.hash(call.key);
  return call.args.slice(2).map((_, i) => field(keyspace, call, i + 2));
}

function hdel(keyspace: Keyspace, call: Call): Reply {
  const hash = keyspace.hash(call.key);
  if (hash === undefined) return 0;
  const removed = call.args.slice(2).filter((name) => hash.delete(fieldNameOf(name))).length;
  if (hash.size === 0) keyspace.delete(call.key);
  else if (removed > 0) keyspace.set(call.key, hash);
  return removed;
}

function hgetall(keyspace: Keyspace, { key }: Call): Reply {
  const entries = [...(keyspace.hash(key) ?? [])];
  return new MapReply(entries.flatMap(([name, value]) => [fieldOf(name), decodeText(value)]));
}

function hkeys(keyspace: Keyspace, { key }: Call): Reply {
  return Array.from(keyspace.hash(key)?.keys() ?? [], fieldOf);
}

function hvals(keyspace: Keyspace, { key }: Call): Reply {
  return Array.from(keyspace.hash(key)?.values() ?? [], decodeText);
}

/** By lot. With a count: so many different fields, or, if it is negative, so many with repetitions. */
function hrandfield(keyspace: Keyspace, call: Call): Reply {
  const hash: Hash = keyspace.hash(call.key) ?? new Map();
  const names = [...hash.keys()];
  if (call.args.length === 2) return names.length === 0 ? null : fieldOf(oneOf(keyspace.environment.random, names));
  const withValues = call.args.length === 4 && call.word(3) === 'WITHVALUES';
  if (call.args.length > 3 && !withValues) throw new ReplyError(syntaxError);
  const chosen = someOf(keyspace.environment.random, names, call.integer(2));
  if (!withValues) return chosen.map(fieldOf);
  const pairs = chosen.map((name) => [fieldOf(name), decodeText(hash.get(name) ?? Buffer.alloc(0))] as const);
  return new PairsReply(pairs);
}

function hincrby(keyspace: Keyspace, call: Call): Reply {
  const by = call.integer(3);
  const before = integerIn(field(keyspace, call, 2) ?? zero);
  if (before === undefined) throw new ReplyError('ERR hash value is not an integer');
  const after = before + by;
  if (after > integerMax || after < integerMin) throw new ReplyError('ERR increment or decrement would overflow');
  setField(keyspace, call, String(after));
  return after;
}

function hincrbyfloat(keyspace: Keyspace, call: Call): Reply {
  const by = parseLongDouble(call.bytes(3));
  if (by === undefined) throw new ReplyError(notFloat);
  if (by === 'infinite') throw new ReplyError('ERR value is NaN or Infinity');
  const before = parseLongDouble(field(keyspace, call, 2) ?? zero);
  if (before === undefined) throw new ReplyError('ERR hash value is not a float');
  return setField(keyspace, call, sumText(before, by));
}

function setField(keyspace: Keyspace, call: Call, text: string): string {
  const hash: Hash = keyspace.hash(call.key) ?? new Map();
  hash.set(fieldNameOf(call.bytes(2)), encodeText(Buffer.from(text)));
  keyspace.set(call.key, hash);
  return text;
}

/** All at once, whatever COUNT says: as Redis does with small hashes. */
function hscan(keyspace: Keyspace, call: Call): Reply {
  if (!/^\d{1,20}$/.test(String(call.bytes(2)))) throw new ReplyError('ERR invalid cursor');
  let pattern: Buffer = Buffer.from('*');
  for (let at = 3; at < call.args.length; at += 2) {
    const option = call.word(at);
    if (at + 1 >= call.args.length || (option !== 'MATCH' && option !== 'COUNT')) throw new ReplyError(syntaxError);
    if (option === 'MATCH') pattern = call.bytes(at + 1);
    else if (call.integer(at + 1) < 1n) throw new ReplyError(syntaxError);
  }
  const entries = [...(keyspace.hash(call.key) ?? [])].filter(([name]) => matches(pattern, fieldOf(name)));
  return ['0', entries.flatMap(([name, value]) => [fieldOf(name), decodeText(value)])];
}

const hget: KeyCommand['run'] = (keyspace, call) => field(keyspace, call, 2);
const hexists: KeyCommand['run'] = (keyspace, call) => (field(keyspace, call, 2) === null ? 0 : 1);
const hlen: KeyCommand['run'] = (keyspace, { key }) => keyspace.hash(key)?.size ?? 0;
const hstrlen: KeyCommand['run'] = (keyspace, call) => field(keyspace, call, 2)?.length ?? 0;

export const hashes: readonly KeyCommand[] = [
  { ...writesKey, name: 'hset', arity: -4, run: setFields },
  { ...writesKey, name: 'hmset', arity: -4, run: hmset },
  { ...writesKey, name: 'hsetnx', arity: 4, run: hsetnx },
  { ...writesKey, name: 'hdel', arity: -3, run: hdel },
  { ...writesKey, name: 'hincrby', arity: 4, run: hincrby },
  { ...writesKey, name: 'hincrbyfloat', arity: 4, run: hincrbyfloat },
  { ...readsKey, name: 'hget', arity: 3, run: hget },
  { ...readsKey, name: 'hmget', arity: -3, run: hmget },
  { ...readsKey, name: 'hgetall', arity: 2, run: hgetall },
  { ...readsKey, name: 'hkeys', arity: 2, run: hkeys },
  { ...readsKey, name: 'hvals', arity: 2, run: hvals },
  { ...readsKey, name: 'hexists', arity: 3, run: hexists },
  { ...readsKey, name: 'hlen', arity: 2, run: hlen },
  { ...readsKey, name: 'hstrlen', arity: 3, run: hstrlen },
  { ...readsKey, name: 'hrandfield', arity: -2, run: hrandfield },
  { ...readsKey, name: 'hscan', arity: -3, run: hscan },
];
