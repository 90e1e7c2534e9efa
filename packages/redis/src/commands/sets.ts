/** Commands on sets. A set is one value, which is written again as a whole: it is for hundreds of members, not for millions. */

import type { Keyspace } from '../execution/keyspace.ts';
import { type Reply, ReplyError, SetReply } from '../protocol/reply.ts';
import type { Members } from '../values/value.ts';
import type { Call, KeyCommand, KeyPlaces } from './call.ts';
import { readsKey, writesKey } from './call.ts';
import { syntaxError } from './expiry-options.ts';
import { matches } from './glob.ts';
import { oneOf, someOf } from './lots.ts';
import { integerIn } from './numbers-in-text.ts';

const memberOf = (bytes: Buffer): string => bytes.toString('latin1');
const bytesOf = (member: string): Buffer => Buffer.from(member, 'latin1');
const empty: ReadonlySet<string> = new Set();

function sadd(keyspace: Keyspace, call: Call): Reply {
  const members: Members = keyspace.members(call.key) ?? new Set();
  const { size } = members;
  for (const member of call.args.slice(2)) members.add(memberOf(member));
  if (members.size > size) keyspace.set(call.key, members);
  return members.size - size;
}

function srem(keyspace: Keyspace, call: Call): Reply {
  const members = keyspace.members(call.key);
  if (members === undefined) return 0;
  const removed = call.args.slice(2).filter((member) => members.delete(memberOf(member))).length;
  put(keyspace, call.key, members, removed > 0);
  return removed;
}

/** A set without members is none. */
function put(keyspace: Keyspace, key: string, members: Members, isChanged: boolean): void {
  if (members.size === 0) keyspace.delete(key);
  else if (isChanged) keyspace.set(key, members);
}

function smove(keyspace: Keyspace, call: Call): Reply {
  const [from = '', to = ''] = call.keys;
  const member = memberOf(call.bytes(3));
  const source = keyspace.members(from);
  // In this order, as in Redis: without a source the target may be anything.
  if (source === undefined) return 0;
  const target: Members = keyspace.members(to) ?? new Set();
  if (!source.has(member)) return 0;
  if (from === to) return 1;
  source.delete(member);
  put(keyspace, from, source, true);
  if (!target.has(member)) keyspace.set(to, target.add(member));
  return 1;
}

function smismember(keyspace: Keyspace, call: Call): Reply {
  const members = keyspace.members(call.key);
  return call.args.slice(2).map((member) => (members?.has(memberOf(member)) === true ? 1 : 0));
}

/** By lot. With a count: so many different ones, or, if it is negative, so many with repetitions. */
function srandmember(keyspace: Keyspace, call: Call): Reply {
  const members = [...(keyspace.members(call.key) ?? empty)];
  if (call.args.length === 2) return members.length === 0 ? null : bytesOf(oneOf(keyspace.environment.random, members));
  if (call.args.length > 3) throw new ReplyError(syntaxError);
  return someOf(keyspace.environment.random, members, call.integer(2)).map(bytesOf);
}

function spop(keyspace: Keyspace, call: Call): Reply {
  if (call.args.length > 3) throw new ReplyError(syntaxError);
  const count = call.args.length === 3 ? Number(call.integer(2)) : 1;
  if (count < 0) throw new ReplyError('ERR value is out of range, must be positive');
  const members = keyspace.members(call.key);
  const taken = someOf(keyspace.environment.random, [...(members ?? empty)], BigInt(count));
  if (members !== undefined) {
    for (const member of taken) members.delete(member);
    put(keyspace, call.key, members, taken.length > 0);
  }
  if (call.args.length === 3) return new SetReply(taken.map(bytesOf));
  return taken[0] === undefined ? null : bytesOf(taken[0]);
}

type Combine = (sets: readonly ReadonlySet<string>[]) => Members;

const union: Combine = (sets) => new Set(sets.flatMap((set) => [...set]));
const intersection: Combine = ([first = empty, ...others]) =>
  new Set([...first].filter((member) => others.every((set) => set.has(member))));
const difference: Combine = ([first = empty, ...others]) =>
  new Set([...first].filter((member) => !others.some((set) => set.has(member))));

function combined(combine: Combine): KeyCommand['run'] {
  return (keyspace, { keys }) =>
    new SetReply([...combine(keys.map((key) => keyspace.members(key) ?? empty))].map(bytesOf));
}

function stored(combine: Combine): KeyCommand['run'] {
  return (keyspace, { keys: [target = '', ...keys] }) => {
    const members = combine(keys.map((key) => keyspace.members(key) ?? empty));
    if (members.size === 0) keyspace.delete(target);
    else keyspace.set(target, members, null);
    return members.size;
  };
}

/** Keys stand behind their number. */
function keysOfSintercard(args: readonly Buffer[]): KeyPlaces {
  const count = Number(integerIn(args[1] ?? Buffer.alloc(0)) ?? 0n);
  if (count <= 0) throw new ReplyError('ERR numkeys should be greater than 0');
  if (count > args.length - 2) throw new ReplyError("ERR Number of keys can't be greater than number of args");
  return [2, 1 + count, 1];
}

function sintercard(keyspace: Keyspace, call: Call): Reply {
  const at = 2 + call.keys.length;
  const isLimited = call.args.length === at + 2 && call.word(at) === 'LIMIT';
  if (call.args.length > at && !isLimited) throw new ReplyError(syntaxError);
  const limit = isLimited ? Number(integerIn(call.bytes(at + 1)) ?? -1n) : 0;
  if (limit < 0) throw new ReplyError("ERR LIMIT can't be negative");
  const { size } = intersection(call.keys.map((key) => keyspace.members(key) ?? empty));
  return limit === 0 ? size : Math.min(size, limit);
}

function sscan(keyspace: Keyspace, call: Call): Reply {
  if (!/^\d{1,20}$/.test(String(call.bytes(2)))) throw new ReplyError('ERR invalid cursor');
  let members = Array.from(keyspace.members(call.key) ?? empty, bytesOf);
  for (let at = 3; at < call.args.length; at += 2) {
    const option = call.word(at);
    if (at + 1 >= call.args.length || (option !== 'MATCH' && option !== 'COUNT')) throw new ReplyError(syntaxError);
    if (option === 'MATCH') members = members.filter((member) => matches(call.bytes(at + 1), member));
    else if (call.integer(at + 1) < 1n) throw new ReplyError(syntaxError);
  }
  return ['0', members];
}

const smembers: KeyCommand['run'] = (keyspace, { key }) =>
  new SetReply(Array.from(keyspace.members(key) ?? empty, bytesOf));
const sismember: KeyCommand['run'] = (keyspace, call) =>
  keyspace.members(call.key)?.has(memberOf(call.bytes(2))) === true ? 1 : 0;
const scard: KeyCommand['run'] = (keyspace, { key }) => keyspace.members(key)?.size ?? 0;

const several = { kind: 'keys', keys: [1, -1, 1] } as const;

export const sets: readonly KeyCommand[] = [
  { ...writesKey, name: 'sadd', arity: -3, run: sadd },
  { ...writesKey, name: 'srem', arity: -3, run: srem },
  { ...writesKey, name: 'smove', arity: 4, keys: [1, 2, 1], run: smove },
  { ...writesKey, name: 'spop', arity: -2, run: spop },
  { ...readsKey, name: 'smembers', arity: 2, run: smembers },
  { ...readsKey, name: 'sismember', arity: 3, run: sismember },
  { ...readsKey, name: 'smismember', arity: -3, run: smismember },
  { ...readsKey, name: 'scard', arity: 2, run: scard },
  { ...readsKey, name: 'srandmember', arity: -2, run: srandmember },
  { ...readsKey, name: 'sscan', arity: -3, run: sscan },
  { ...several, name: 'sunion', arity: -2, access: 'read', run: combined(union) },
  { ...several, name: 'sinter', arity: -2, access: 'read', run: combined(intersection) },
  { ...readsKey, name: 'sintercard', arity: -3, keys: keysOfSintercard, run: sintercard },
  { ...several, name: 'sdiff', arity: -2, access: 'read', run: combined(difference) },
  { ...several, name: 'sunionstore', arity: -3, access: 'write', run: stored(union) },
  { ...several, name: 'sinterstore', arity: -3, access: 'write', run: stored(intersection) },
  { ...several, name: 'sdiffstore', arity: -3, access: 'write', run: stored(difference) },
];
