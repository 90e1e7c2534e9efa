import { limits, textAt } from '@holdfast/protocol';
import type { Keyspace } from '../execution/keyspace.ts';
import { TOO_LONG } from '../execution/problems.ts';
import { ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { type Call, type KeyCommand, readsKey, writesKey, wrongArity } from './call.ts';
import { mapKeys } from './collections/work-limit.ts';
import { positiveTimeIn, SYNTAX_ERROR, type TimeUnit, units } from './expiry-options.ts';
import { setMany } from './many-keys.ts';
import { integerIn } from './numbers-in-text.ts';
import { comparisonWords, expiryWords, type OptionGroups, StringOptions } from './string-options.ts';

const empty = Buffer.alloc(0);
/** SETRANGE checks this limit before it allocates, because a longer string could not be stored. */
const LENGTH_MAX = limits.valueBytesMax;

const setWords: OptionGroups = [['NX', 'XX', ...comparisonWords], ['GET'], ['KEEPTTL', ...expiryWords]];
const msetexWords: OptionGroups = [
  ['NX', 'XX'],
  ['KEEPTTL', ...expiryWords],
];
const getexWords: OptionGroups = [['PERSIST', ...expiryWords]];

function set(keyspace: Keyspace, call: Call): Reply {
  const { key } = call;
  const value = call.bytes(2);
  if (call.args.length === 3) {
    keyspace.set(key, value, null);
    return ok;
  }
  const options = new StringOptions(keyspace, call, 3, setWords);
  const isGet = options.has('GET');
  const before = isGet ? (keyspace.string(key) ?? null) : null;
  const isAllowed = options.allows(keyspace, key);
  if (isAllowed) keyspace.set(key, value, options.expiresAt);
  if (isGet) return before;
  return isAllowed ? ok : null;
}

function plainSet(call: Call): Call['plainSet'] {
  if (call.args.length === 3) return { value: call.bytes(2), ttlMs: undefined };
  const unit = call.args.length === 5 ? textOf(call.bytes(3)).toUpperCase() : '';
  return unit === 'EX' || unit === 'PX'
    ? plainSetFor(call.bytes(2), call.bytes(4), unit === 'EX' ? 1_000 : 1)
    : undefined;
}

function plainSetex(call: Call): Call['plainSet'] {
  return plainSetFor(call.bytes(3), call.bytes(2), 1_000);
}

/** The fast path for SET takes a TTL of up to nine digits, which is within the TTL limit even in seconds. */
function plainSetFor(value: Buffer, digits: Buffer, unitMs: number): Call['plainSet'] {
  const time = textOf(digits);
  return /^[1-9]\d{0,8}$/.test(time) ? { value, ttlMs: Number(time) * unitMs } : undefined;
}

/** Cheaper than `Call.word` for short arguments. */
function textOf(bytes: Buffer): string {
  return textAt(bytes, 0, bytes.length) ?? '';
}

function setWithTime(unit: TimeUnit): KeyCommand['run'] {
  return (keyspace, call) => {
    keyspace.set(call.key, call.bytes(3), positiveTimeIn(call, 2, unit, keyspace.view));
    return ok;
  };
}

function getex(keyspace: Keyspace, call: Call): Reply {
  const options = new StringOptions(keyspace, call, 2, getexWords);
  const expiresAt = options.expiresAt ?? null;
  const value = keyspace.string(call.key);
  if (value === undefined) return null;
  if (expiresAt !== null || (options.has('PERSIST') && keyspace.expiresAt(call.key) !== null)) {
    keyspace.expire(call.key, expiresAt);
  }
  return value;
}

function getset(keyspace: Keyspace, call: Call): Reply {
  const before = keyspace.string(call.key) ?? null;
  keyspace.set(call.key, call.bytes(2), null);
  return before;
}

function getdel(keyspace: Keyspace, call: Call): Reply {
  const value = keyspace.string(call.key) ?? null;
  keyspace.delete(call.key);
  return value;
}

function delifeq(keyspace: Keyspace, call: Call): Reply {
  return keyspace.string(call.key)?.equals(call.bytes(2)) === true && keyspace.delete(call.key) ? 1 : 0;
}

function delex(keyspace: Keyspace, call: Call): Reply {
  const options = new StringOptions(keyspace, call, 2, [comparisonWords]);
  return options.allows(keyspace, call.key) && keyspace.delete(call.key) ? 1 : 0;
}

function mget(keyspace: Keyspace, call: Call): Reply {
  return mapKeys(keyspace, call, (key) => (keyspace.typeOf(key) === 'string' ? (keyspace.string(key) ?? null) : null));
}

function mset(keyspace: Keyspace, call: Call): Reply {
  if (call.args.length % 2 === 0) throw wrongArity(call.command.name);
  for (const [i, key] of call.keys.entries()) keyspace.set(key, call.bytes(2 + i * 2), null);
  return ok;
}

function msetnx(keyspace: Keyspace, call: Call): Reply {
  if (call.args.length % 2 === 0) throw wrongArity(call.command.name);
  if (call.keys.filter((key) => keyspace.has(key)).length > 0) return 0;
  mset(keyspace, call);
  return 1;
}

/** The positions of the keys of MSETEX. Empty if there are fewer key-value pairs than `numkeys` announces. */
function pairedKeys(args: readonly Buffer[]): readonly number[] {
  const count = Number(integerIn(args[1] ?? empty) ?? 0);
  return 2 + count * 2 <= args.length ? Array.from({ length: count }, (_, i) => 2 + i * 2) : [];
}

function msetex(keyspace: Keyspace, call: Call): Reply {
  const count = integerIn(call.bytes(1)) ?? 0n;
  if (count < 1n || count >= 2n ** 31n) throw new ReplyError('ERR invalid numkeys value or out of range');
  if (call.keys.length === 0) throw new ReplyError(SYNTAX_ERROR);
  const options = new StringOptions(keyspace, call, 2 + call.keys.length * 2, msetexWords);
  if (!call.keys.every((key) => options.allows(keyspace, key))) return 0;
  for (const [i, key] of call.keys.entries()) keyspace.set(key, call.bytes(3 + i * 2), options.expiresAt);
  return 1;
}

function append(keyspace: Keyspace, call: Call): Reply {
  const value = Buffer.concat([keyspace.string(call.key) ?? empty, call.bytes(2)]);
  keyspace.set(call.key, value);
  return value.length;
}

function getrange(keyspace: Keyspace, call: Call): Reply {
  const [first, last] = [Number(call.integer(2)), Number(call.integer(3))];
  const value = keyspace.string(call.key) ?? empty;
  if (first < 0 && last < 0 && first > last) return empty;
  const offsetOf = (at: number) => Math.max(0, at < 0 ? value.length + at : at);
  // Copy the range. With a view, a transaction would keep every version of a large value in memory until it replies.
  return Buffer.from(value.subarray(offsetOf(first), offsetOf(last) + 1));
}

function setrange(keyspace: Keyspace, call: Call): Reply {
  const at = Number(call.integer(2));
  const patch = call.bytes(3);
  if (at < 0) throw new ReplyError('ERR offset is out of range');
  const value = keyspace.string(call.key) ?? empty;
  if (patch.length === 0) return value.length;
  if (at + patch.length > LENGTH_MAX) throw new ReplyError(TOO_LONG);
  const changed = Buffer.alloc(Math.max(value.length, at + patch.length));
  changed.set(value);
  changed.set(patch, at);
  keyspace.set(call.key, changed);
  return changed.length;
}

const get: KeyCommand['run'] = (keyspace, { key }) => keyspace.string(key) ?? null;
const strlen: KeyCommand['run'] = (keyspace, { key }) => keyspace.string(key)?.length ?? 0;

function setnx(keyspace: Keyspace, call: Call): Reply {
  if (keyspace.has(call.key)) return 0;
  keyspace.set(call.key, call.bytes(2), null);
  return 1;
}

export const strings: readonly KeyCommand[] = [
  { ...readsKey, name: 'get', arity: 2, run: get },
  { ...writesKey, name: 'set', plainSet, arity: -3, run: set },
  { ...writesKey, name: 'setex', plainSet: plainSetex, arity: 4, run: setWithTime(units.EX) },
  { ...writesKey, name: 'psetex', arity: 4, run: setWithTime(units.PX) },
  { ...writesKey, name: 'setnx', arity: 3, run: setnx },
  { ...writesKey, name: 'getset', arity: 3, run: getset },
  { ...writesKey, name: 'getdel', arity: 2, run: getdel },
  { ...writesKey, name: 'delifeq', arity: 3, run: delifeq },
  { ...writesKey, name: 'delex', arity: -2, run: delex },
  { ...writesKey, name: 'getex', arity: -2, run: getex },
  { ...readsKey, name: 'mget', arity: -2, keys: [1, -1, 1], run: mget },
  { ...writesKey, name: 'mset', arity: -3, keys: [1, -1, 2], run: mset, inParts: setMany },
  { ...writesKey, name: 'msetnx', arity: -3, keys: [1, -1, 2], run: msetnx },
  { ...writesKey, name: 'msetex', arity: -4, keys: [1, 0, 1], movableKeys: pairedKeys, run: msetex },
  { ...writesKey, name: 'append', arity: 3, run: append },
  { ...readsKey, name: 'strlen', arity: 2, run: strlen },
  { ...readsKey, name: 'getrange', arity: 4, run: getrange },
  { ...readsKey, name: 'substr', arity: 4, run: getrange },
  { ...writesKey, name: 'setrange', arity: 4, run: setrange },
];
