/** XGROUP, which manages consumer groups and their consumers. */
import type { Keyspace } from '../../execution/keyspace.ts';
import { ok, type Reply, ReplyError } from '../../protocol/reply.ts';
import { ConsumerGroup } from '../../values/consumer-group.ts';
import type { Stream } from '../../values/stream.ts';
import { type Call, type KeyCommand, writesMembers } from '../call.ts';
import {
  groupOfSubcommand,
  idAt,
  idOrExtreme,
  idText,
  openStream,
  subcommandSyntaxError,
  wallTimeMs,
  withSubcommands,
} from './arguments.ts';

function readOptions(call: Call): { mayCreate: boolean; entriesRead: bigint | null } {
  let mayCreate = false;
  let entriesRead = -1n;
  for (let at = 5; at < call.args.length; at += 1) {
    if (call.word(at) === 'MKSTREAM' && call.word(1) === 'CREATE') mayCreate = true;
    else if (call.word(at) === 'ENTRIESREAD' && at + 1 < call.args.length) entriesRead = call.integer(++at);
    else throw subcommandSyntaxError(call);
    if (entriesRead < -1n) throw new ReplyError('ERR value for ENTRIESREAD must be positive or -1');
  }
  return { mayCreate, entriesRead: entriesRead < 0n ? null : entriesRead };
}

function streamOf(keyspace: Keyspace, call: Call, mayCreate = false): Stream {
  const stream = openStream(keyspace, call);
  if (stream.exists || mayCreate) return stream;
  throw new ReplyError(
    'ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.',
  );
}

function create(keyspace: Keyspace, call: Call): Reply {
  const { mayCreate, entriesRead } = readOptions(call);
  const stream = streamOf(keyspace, call, mayCreate);
  if (call.args.length > 8) throw subcommandSyntaxError(call);
  const lastId = idText(call, 4) === '$' ? stream.head().lastId : idAt(call, 4);
  const name = call.bytes(3);
  if (stream.groups.has(name)) throw new ReplyError('BUSYGROUP Consumer Group name already exists');
  stream.put({ type: 'group', name, number: stream.takeNumber(), lastId, entriesRead });
  return ok;
}

function setId(keyspace: Keyspace, call: Call): Reply {
  const { entriesRead } = readOptions(call);
  const group = groupOfSubcommand(streamOf(keyspace, call), call);
  if (call.args.length > 7) throw subcommandSyntaxError(call);
  const text = idText(call, 4);
  group.moveTo(text === '$' ? group.stream.head().lastId : idOrExtreme(text), entriesRead);
  return ok;
}

function destroy(keyspace: Keyspace, call: Call): Reply {
  const group = ConsumerGroup.find(streamOf(keyspace, call), call.bytes(3));
  group?.destroy();
  return group === undefined ? 0 : 1;
}

function createConsumer(keyspace: Keyspace, call: Call): Reply {
  const group = groupOfSubcommand(streamOf(keyspace, call), call);
  if (group.consumers.has(call.bytes(4))) return 0;
  group.touchConsumer(call.bytes(4), wallTimeMs(keyspace));
  return 1;
}

function deleteConsumer(keyspace: Keyspace, call: Call): Reply {
  const group = groupOfSubcommand(streamOf(keyspace, call), call);
  const consumer = group.consumers.get(call.bytes(4));
  return consumer === undefined ? 0 : group.deleteConsumer(consumer);
}

export const xgroup: KeyCommand = {
  ...writesMembers,
  name: 'xgroup',
  ...withSubcommands({
    CREATE: { arity: -5, usage: '<key> <group> <id|$> [MKSTREAM] [ENTRIESREAD <count>]', run: create },
    SETID: { arity: -5, usage: '<key> <group> <id|$> [ENTRIESREAD <count>]', run: setId },
    DESTROY: { arity: 4, usage: '<key> <group>', run: destroy },
    CREATECONSUMER: { arity: 5, usage: '<key> <group> <consumer>', run: createConsumer },
    DELCONSUMER: { arity: 5, usage: '<key> <group> <consumer>', run: deleteConsumer },
  }),
};
