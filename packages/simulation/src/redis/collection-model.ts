/** Redis collections as plain arrays. Shares no code with the product. */
import type { Resp } from './resp-client.ts';

export const kinds = ['hash', 'set', 'list', 'zset'] as const;
export type Kind = (typeof kinds)[number];
export type Command = readonly [name: string, key: string, ...args: string[]];

/** The value is that of a hash field, or a score. It is empty in sets and lists. */
export type Member = readonly [name: string, value: string];
/** Empty collections are absent. */
export type Keyspace = Map<string, { readonly members: readonly Member[]; readonly hasTtl: boolean }>;

type Handler = (members: Member[], ...args: string[]) => Resp;

const indexOf = (members: readonly Member[], name: string): number => members.findIndex(([other]) => other === name);
const plain = (names: readonly string[]): Member[] => names.map((name) => [name, '']);
const namesOf = (members: readonly Member[]): string[] => members.map(([name]) => name);
const byName = ([one]: Member, [other]: Member): number => (one < other ? -1 : 1);
const byScore = (one: Member, other: Member): number => Number(one[1]) - Number(other[1]) || byName(one, other);
const scoreIn =
  (min: string, max: string) =>
  ([, score]: Member) =>
    Number(score) >= Number(min) && Number(score) <= Number(max);

const size: Handler = (members) => members.length;
const get: Handler = (members, name) => members[indexOf(members, name)]?.[1] ?? null;
const remove: Handler = (members, ...names) => removeIf(members, ([name]) => names.includes(name));

const handlers: Readonly<Record<string, Handler>> = {
  DEL: (members) => Math.min(1, members.splice(0).length),
  PEXPIRE: (members) => Math.min(1, members.length),
  HSET: (members, ...args) => put(members, pairsOf(args), byName),
  HDEL: remove,
  HGET: get,
  HLEN: size,
  HGETALL: (members) => members.flat(),
  SADD: (members, ...names) => put(members, plain(names), byName),
  SREM: remove,
  SISMEMBER: (members, name) => Number(indexOf(members, name) >= 0),
  SCARD: size,
  SMEMBERS: namesOf,
  RPUSH: (members, ...names) => members.push(...plain(names)),
  LPUSH: (members, ...names) => members.unshift(...plain(names).reverse()),
  LPOP: (members, count) => (members.length === 0 ? null : namesOf(members.splice(0, Number(count)))),
  RPOP: (members, count) => (members.length === 0 ? null : namesOf(members.splice(-Number(count))).reverse()),
  LREM: (members, _zero, name) => remove(members, name),
  LINSERT: (members, _before, pivot, name) => {
    const at = indexOf(members, pivot);
    if (at < 0) return members.length === 0 ? 0 : -1;
    members.splice(at, 0, [name, '']);
    return members.length;
  },
  LTRIM: (members, from, to) => {
    members.splice(0, members.length, ...range(members, from, to));
    return 'OK';
  },
  LINDEX: (members, at) => members.at(Number(at))?.[0] ?? null,
  LLEN: size,
  LRANGE: (members, from, to) => namesOf(range(members, from, to)),
  ZADD: (members, ...args) =>
    put(
      members,
      pairsOf(args).map(([score, name]) => [name, score]),
      byScore,
    ),
  ZREM: remove,
  ZPOPMIN: (members, count) => members.splice(0, Number(count)).flat(),
  ZREMRANGEBYRANK: (members, from, to) => remove(members, ...namesOf(range(members, from, to))),
  ZREMRANGEBYSCORE: (members, min, max) => removeIf(members, scoreIn(min, max)),
  ZCOUNT: (members, min, max) => members.filter(scoreIn(min, max)).length,
  ZSCORE: get,
  ZRANK: (members, name) => (indexOf(members, name) < 0 ? null : indexOf(members, name)),
  ZCARD: size,
  ZRANGE: (members, from, to, _withScores) => range(members, from, to).flat(),
};

/** Changes `keyspace`, and returns the reply of Redis. */
export function execute(keyspace: Keyspace, [name, key, ...args]: Command): Resp {
  const before = keyspace.get(key);
  if (name === 'COPY' || name === 'RENAME') {
    if (before === undefined) return name === 'COPY' ? 0 : 'ERR no such key';
    keyspace.set(args[0] ?? '', before);
    if (name === 'COPY') return 1;
    keyspace.delete(key);
    return 'OK';
  }
  const handler = handlers[name];
  if (handler === undefined) throw new Error(`${name} is not modeled`);
  const members = [...(before?.members ?? [])];
  const reply = handler(members, ...args);
  if (members.length === 0) keyspace.delete(key);
  else keyspace.set(key, { members, hasTtl: name === 'PEXPIRE' || before?.hasTtl === true });
  return reply;
}

/** Sorts replies whose order is unspecified, and replaces errors by their messages. */
export function normalized([name]: Command, reply: Resp): Resp {
  if (reply instanceof Error) return reply.message;
  if (!Array.isArray(reply)) return reply;
  if (name === 'HGETALL') return pairsOf(reply).sort(byName).flat();
  return name === 'SMEMBERS' ? reply.toSorted() : reply;
}

export function pairsOf(args: readonly string[]): Member[] {
  return args.flatMap((arg, i): Member[] => (i % 2 === 0 ? [[arg, args[i + 1] ?? '']] : []));
}

function put(members: Member[], added: readonly Member[], order: typeof byName): number {
  const before = members.length;
  members.splice(0, before, ...new Map([...members, ...added]));
  return members.sort(order).length - before;
}

function removeIf(members: Member[], matches: (member: Member) => boolean): number {
  const before = members.length;
  members.splice(0, before, ...members.filter((member) => !matches(member)));
  return before - members.length;
}

function range(members: readonly Member[], from: string, to: string): Member[] {
  return members.slice(Number(from), to === '-1' ? undefined : Number(to) + 1);
}
