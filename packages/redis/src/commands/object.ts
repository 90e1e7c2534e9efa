/** OBJECT, which GUI clients call. OBJECT ENCODING reports the encoding that Redis would use for a similar value. */
import type { Keyspace } from '../execution/keyspace.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import type { ValueType } from '../values/value.ts';
import { type Call, type KeyCommand, wrongArity } from './call.ts';
import { helpFor } from './help.ts';
import { integerIn } from './numbers-in-text.ts';

const EMBEDDED_BYTES_MAX = 44;
const LISTPACK_BYTES_MAX = 4_096;
const largeEncodings = { hash: 'hashtable', set: 'hashtable', list: 'quicklist', zset: 'skiplist' } as const;
const help = ['ENCODING <key>: the closest Redis encoding.', 'REFCOUNT <key>: always 1.'];

function encodingOf(keyspace: Keyspace, id: string, type: ValueType): string {
  if (type === 'stream') return type;
  if (type !== 'string')
    return (keyspace.valueBytes(id) ?? 0) <= LISTPACK_BYTES_MAX ? 'listpack' : largeEncodings[type];
  const value = keyspace.string(id) ?? Buffer.alloc(0);
  if (integerIn(value) !== undefined) return 'int';
  return value.length <= EMBEDDED_BYTES_MAX ? 'embstr' : 'raw';
}

function run(keyspace: Keyspace, call: Call): Reply {
  const subcommand = call.word(1).toLowerCase();
  if (!['encoding', 'refcount', 'idletime', 'freq'].includes(subcommand)) return helpFor(call.args, help);
  if (call.args.length !== 3) throw wrongArity(`object|${subcommand}`);
  const type = keyspace.typeOf(call.key);
  if (type === undefined) return null;
  if (subcommand === 'encoding') return encodingOf(keyspace, call.key, type);
  if (subcommand === 'refcount') return 1;
  throw new ReplyError('ERR access times and frequencies are not reported, because reads are not replicated');
}

export const object: KeyCommand = { kind: 'keys', name: 'object', arity: -2, keys: [2, 2, 1], access: 'read', run };
