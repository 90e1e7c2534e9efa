/** Commands on keys of any type. */

import type { Keyspace } from '../execution/keyspace.ts';
import { ok, type Reply, ReplyError, Status } from '../protocol/reply.ts';
import { idOf } from '../values/ids.ts';
import type { Call, KeyCommand } from './call.ts';
import { readsKey, writesKey } from './call.ts';
import { mapKeys, workOf } from './collections/work-limit.ts';
import { databaseIn } from './connection.ts';
import { dumpAndRestore } from './dump.ts';
import { SYNTAX_ERROR } from './expiry-options.ts';
import { helpFor } from './help.ts';
import { deleteMany } from './many-keys.ts';
import { object } from './object.ts';

function del(keyspace: Keyspace, { keys }: Call): Reply {
  return keys.filter((key) => keyspace.delete(key)).length;
}

/** A key that is named twice counts twice. */
function exists(keyspace: Keyspace, call: Call): Reply {
  return mapKeys(keyspace, call, (key) => keyspace.has(key)).filter(Boolean).length;
}

function touch(keyspace: Keyspace, call: Call): Reply {
  return mapKeys(keyspace, call, (key) => keyspace.touch(key)).filter(Boolean).length;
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

/** The destination ID of MOVE or COPY. `Call` has already authorized the key name, and `databaseIn` the database. */
function destinationOf(call: Call, database: number, key: Buffer): string {
  const id = idOf(database, key);
  if (id === call.key) throw new ReplyError('ERR source and destination objects are the same');
  return id;
}

function move(keyspace: Keyspace, call: Call): Reply {
  const to = destinationOf(call, databaseIn(call.requester, call.args, 2), call.bytes(1));
  if (!keyspace.has(call.key) || keyspace.has(to)) return 0;
  keyspace.rename(call.key, to);
  return 1;
}

function copy(keyspace: Keyspace, call: Call): Reply {
  let [database, isReplace] = [call.database, false];
  for (let at = 3; at < call.args.length; at += 1) {
    if (call.word(at) === 'REPLACE') isReplace = true;
    else if (call.word(at) === 'DB' && at + 1 < call.args.length)
      database = databaseIn(call.requester, call.args, ++at);
    else throw new ReplyError(SYNTAX_ERROR);
  }
  const [from, to] = [call.key, destinationOf(call, database, call.bytes(2))];
  if (!keyspace.has(from) || (!isReplace && keyspace.has(to))) return 0;
  const work = workOf(keyspace, call);
  keyspace.copy(from, to, () => work.step());
  return 1;
}

/** MEMORY USAGE reports the value's encoded size, without overhead. */
function memory(keyspace: Keyspace, call: Call): Reply {
  if (call.word(1) !== 'USAGE' || call.args.length < 3) return helpFor(call.args, ['USAGE <key>']);
  return keyspace.valueBytes(call.key) ?? null;
}

const type: KeyCommand['run'] = (keyspace, { key }) => new Status(keyspace.typeOf(key) ?? 'none');

const all = { kind: 'keys', keys: [1, -1, 1], arity: -2 } as const;
const two = { kind: 'keys', keys: [1, 2, 1], arity: 3 } as const;

export const keys: readonly KeyCommand[] = [
  { ...all, name: 'del', access: 'write', run: del, inParts: deleteMany },
  { ...all, name: 'unlink', access: 'write', run: del, inParts: deleteMany },
  { ...all, name: 'exists', access: 'read', run: exists },
  { ...all, name: 'touch', access: 'read', run: touch },
  { kind: 'keys', name: 'memory', arity: -2, keys: [2, 2, 1], access: 'read', run: memory },
  { ...readsKey, name: 'type', arity: 2, run: type },
  { ...two, name: 'rename', access: 'write', run: rename },
  { ...two, name: 'renamenx', access: 'write', run: renamenx },
  { ...two, name: 'copy', arity: -3, access: 'write', isLinear: true, run: copy },
  { ...writesKey, name: 'move', arity: 3, run: move },
  object,
  ...dumpAndRestore,
];
