/** Commands on keys, whatever they hold. */

import type { Keyspace } from '../execution/keyspace.ts';
import { ok, type Reply, ReplyError, Status } from '../protocol/reply.ts';
import { encodeValue } from '../values/value.ts';
import type { Call, KeyCommand } from './call.ts';
import { readsKey } from './call.ts';
import { syntaxError } from './expiry-options.ts';
import { deleteMany } from './many-keys.ts';
import { unknownSubcommand } from './server.ts';

function del(keyspace: Keyspace, { keys }: Call): Reply {
  return keys.filter((key) => keyspace.delete(key)).length;
}

/** A key that is named twice counts twice. */
function exists(keyspace: Keyspace, { keys }: Call): Reply {
  return keys.filter((key) => keyspace.has(key)).length;
}

function rename(keyspace: Keyspace, call: Call): Reply {
  const [from = '', to = ''] = call.keys;
  if (!keyspace.has(from)) throw new ReplyError('ERR no such key');
  keyspace.rename(from, to);
  return ok;
}

function renamenx(keyspace: Keyspace, call: Call): Reply {
  const [from = '', to = ''] = call.keys;
  if (!keyspace.has(from)) throw new ReplyError('ERR no such key');
  if (keyspace.has(to)) return 0;
  keyspace.rename(from, to);
  return 1;
}

function copy(keyspace: Keyspace, call: Call): Reply {
  const [from = '', to = ''] = call.keys;
  const isReplace = call.args.length === 4 && call.word(3) === 'REPLACE';
  if (call.args.length > 3 && !isReplace) throw new ReplyError(syntaxError);
  if (from === to) throw new ReplyError('ERR source and destination objects are the same');
  const value = keyspace.get(from);
  if (value === undefined || (!isReplace && keyspace.has(to))) return 0;
  // What one of them becomes later must not reach the other.
  const copied = value instanceof Map ? new Map(value) : value instanceof Set ? new Set(value) : value;
  keyspace.set(to, copied, keyspace.expiresAt(from));
  return 1;
}

/** MEMORY USAGE: the data as it is stored; what stands around it is not counted. */
function memory(keyspace: Keyspace, call: Call): Reply {
  if (call.word(1) !== 'USAGE' || call.args.length < 3) throw unknownSubcommand('memory', call.args);
  const value = keyspace.get(call.key);
  return value === undefined ? null : encodeValue(value).length;
}

const type: KeyCommand['run'] = (keyspace, { key }) => new Status(keyspace.typeOf(key) ?? 'none');

const all = { kind: 'keys', keys: [1, -1, 1], arity: -2 } as const;
const two = { kind: 'keys', keys: [1, 2, 1], arity: 3 } as const;

export const keys: readonly KeyCommand[] = [
  { ...all, name: 'del', access: 'write', run: del, inParts: deleteMany },
  { ...all, name: 'unlink', access: 'write', run: del, inParts: deleteMany },
  { ...all, name: 'exists', access: 'read', run: exists },
  { ...all, name: 'touch', access: 'read', run: exists },
  { kind: 'keys', name: 'memory', arity: -2, keys: [2, 2, 1], access: 'read', run: memory },
  { ...readsKey, name: 'type', arity: 2, run: type },
  { ...two, name: 'rename', access: 'write', run: rename },
  { ...two, name: 'renamenx', access: 'write', run: renamenx },
  { ...two, name: 'copy', arity: -3, access: 'write', run: copy },
];
