/** Commands on strings. */

import { limits, textAt } from '@holdfast/protocol';
import type { Keyspace } from '../execution/keyspace.ts';
import { tooLong } from '../execution/problems.ts';
import { ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { type Call, type KeyCommand, readsKey, writesKey, wrongArity } from './call.ts';
import { mapKeys } from './collections/work-limit.ts';
import { positiveTimeIn, syntaxError, type TimeUnit, units } from './expiry-options.ts';
import { setMany } from './many-keys.ts';

const empty = Buffer.alloc(0);
/** Longer strings are refused when they are written; no memory is taken for them before. */
const lengthMax = limits.valueBytesMax;

interface SetOptions {
  readonly expiry: { readonly unit: TimeUnit; readonly at: number } | undefined;
  readonly words: ReadonlySet<string>;
}

/** Words that may stand behind the value, and those that exclude each other. */
const setWords: readonly (readonly string[])[] = [['NX', 'XX'], ['GET'], ['KEEPTTL', 'EX', 'PX', 'EXAT', 'PXAT']];
const getexWords: readonly (readonly string[])[] = [['PERSIST', 'EX', 'PX', 'EXAT', 'PXAT']];

function optionsOf(call: Call, from: number, groups: readonly (readonly string[])[]): SetOptions {
  const words = new Set<string>();
  let expiry: SetOptions['expiry'];
  for (let at = from; at < call.args.length; at += 1) {
    const word = call.word(at);
    const group = groups.find((each) => each.includes(word));
    if (group === undefined || group.some((other) => other !== word && words.has(other)))
      throw new ReplyError(syntaxError);
    words.add(word);
    const unit = (units as Readonly<Record<string, TimeUnit>>)[word];
    if (unit === undefined) continue;
    at += 1;
    if (expiry !== undefined || at >= call.args.length) throw new ReplyError(syntaxError);
    expiry = { unit, at };
  }
  return { expiry, words };
}

function set(keyspace: Keyspace, call: Call): Reply {
  const { key } = call;
  const value = call.bytes(2);
  if (call.args.length === 3) {
    keyspace.set(key, value, null);
    return ok;
  }
  const { expiry, words } = optionsOf(call, 3, setWords);
  const expiresAt = expiry === undefined ? null : positiveTimeIn(call, expiry.at, expiry.unit, keyspace.view);
  const isGet = words.has('GET');
  const before = isGet ? (keyspace.string(key) ?? null) : null;
  const isRefused = (words.has('NX') && keyspace.has(key)) || (words.has('XX') && !keyspace.has(key));
  if (!isRefused) keyspace.set(key, value, words.has('KEEPTTL') ? undefined : expiresAt);
  if (isGet) return before;
  return isRefused ? null : ok;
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

/** Nine digits of seconds are within the limit of a time to live. */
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
  const { expiry, words } = optionsOf(call, 2, getexWords);
  const expiresAt = expiry === undefined ? null : positiveTimeIn(call, expiry.at, expiry.unit, keyspace.view);
  const value = keyspace.string(call.key);
  if (value === undefined) return null;
  if (expiry !== undefined || (words.has('PERSIST') && keyspace.expiresAt(call.key) !== null)) {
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
  // All are looked at: what is read must be read together.
  if (call.keys.filter((key) => keyspace.has(key)).length > 0) return 0;
  mset(keyspace, call);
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
  const placeOf = (at: number) => Math.max(0, at < 0 ? value.length + at : at);
  // A copy: a transaction would otherwise keep every version of a large value until it has replied.
  return Buffer.from(value.subarray(placeOf(first), placeOf(last) + 1));
}

function setrange(keyspace: Keyspace, call: Call): Reply {
  const at = Number(call.integer(2));
  const piece = call.bytes(3);
  if (at < 0) throw new ReplyError('ERR offset is out of range');
  const value = keyspace.string(call.key) ?? empty;
  if (piece.length === 0) return value.length;
  if (at + piece.length > lengthMax) throw new ReplyError(tooLong);
  const changed = Buffer.alloc(Math.max(value.length, at + piece.length));
  changed.set(value);
  changed.set(piece, at);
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
  { ...writesKey, name: 'getex', arity: -2, run: getex },
  { ...readsKey, name: 'mget', arity: -2, keys: [1, -1, 1], run: mget },
  { ...writesKey, name: 'mset', arity: -3, keys: [1, -1, 2], run: mset, inParts: setMany },
  { ...writesKey, name: 'msetnx', arity: -3, keys: [1, -1, 2], run: msetnx },
  { ...writesKey, name: 'append', arity: 3, run: append },
  { ...readsKey, name: 'strlen', arity: 2, run: strlen },
  { ...readsKey, name: 'getrange', arity: 4, run: getrange },
  { ...readsKey, name: 'substr', arity: 4, run: getrange },
  { ...writesKey, name: 'setrange', arity: 4, run: setrange },
];
