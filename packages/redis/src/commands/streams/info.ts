/** XINFO, which describes a stream, its groups or their consumers. */
import { formatStreamId } from '@holdfast/protocol';
import type { Keyspace } from '../../execution/keyspace.ts';
import { MapReply, type Reply } from '../../protocol/reply.ts';
import { type Consumer, ConsumerGroup, StreamHistory } from '../../values/consumer-group.ts';
import type { Stream } from '../../values/stream.ts';
import { type Call, type KeyCommand, readsMembers } from '../call.ts';
import {
  entryReply,
  existingStream,
  groupOfSubcommand,
  subcommandSyntaxError,
  wallTimeMs,
  withSubcommands,
} from './arguments.ts';
import { trimBatch } from './entries.ts';

type Properties = Readonly<Record<string, Reply>>;

const DEFAULT_FULL_COUNT = 10;

function mapOf(properties: Properties): MapReply {
  return new MapReply(Object.entries(properties).flat());
}

function groupsOf(stream: Stream): ConsumerGroup[] {
  return Array.from(stream.groups.select(), (row) => new ConsumerGroup(stream, row));
}

function progressOf(group: ConsumerGroup, history: StreamHistory): Properties {
  const { lastId, entriesRead } = group.row;
  return { 'last-delivered-id': formatStreamId(lastId), 'entries-read': entriesRead, lag: group.lag(history) };
}

function consumers(keyspace: Keyspace, call: Call): Reply {
  const group = groupOfSubcommand(existingStream(keyspace, call), call);
  const since = (timeMs: number | null): number => (timeMs === null ? -1 : Math.max(0, wallTimeMs(keyspace) - timeMs));
  return Array.from(group.consumers.select(), (consumer) => {
    const { name, seenAt, activeAt } = consumer;
    return mapOf({ name, pending: group.ownedBy(consumer).count(), idle: since(seenAt), inactive: since(activeAt) });
  });
}

function groups(keyspace: Keyspace, call: Call): Reply {
  const stream = existingStream(keyspace, call);
  const history = new StreamHistory(stream);
  return groupsOf(stream).map((group) => {
    const counts = { consumers: group.consumers.count(), pending: group.pending.count() };
    return mapOf({ name: group.row.name, ...counts, ...progressOf(group, history) });
  });
}

function fullConsumer(group: ConsumerGroup, consumer: Consumer, count: number): Reply {
  const pending = [...group.pendingOf(consumer, { count })];
  return mapOf({
    name: consumer.name,
    'seen-time': consumer.seenAt,
    'active-time': consumer.activeAt ?? -1,
    'pel-count': group.ownedBy(consumer).count(),
    pending: pending.map((entry) => [formatStreamId(entry.id), entry.deliveredAt, entry.deliveries]),
  });
}

function fullGroup(group: ConsumerGroup, history: StreamHistory, count: number): Reply {
  const pending = [...group.pending.select({ count })];
  return mapOf({
    name: group.row.name,
    ...progressOf(group, history),
    'pel-count': group.pending.count(),
    pending: pending.map((entry) => [formatStreamId(entry.id), entry.consumer, entry.deliveredAt, entry.deliveries]),
    consumers: Array.from(group.consumers.select(), (consumer) => fullConsumer(group, consumer, count)),
  });
}

/** The COUNT of XINFO STREAM FULL, which limits each list of entries in the reply. Undefined without FULL. */
function fullCountOf(call: Call): number | undefined {
  const { length } = call.args;
  if (length === 3) return undefined;
  const hasCount = length === 6 && call.word(4) === 'COUNT';
  if (call.word(3) !== 'FULL' || (length > 4 && !hasCount)) throw subcommandSyntaxError(call);
  const count = hasCount ? call.number(5) : -1;
  return count < 0 ? DEFAULT_FULL_COUNT : count || Infinity;
}

function describeStream(keyspace: Keyspace, call: Call): Reply {
  const stream = existingStream(keyspace, call);
  const count = fullCountOf(call);
  const history = new StreamHistory(stream);
  const { head, length, firstId } = history;
  // There is no radix tree, but libraries require these fields.
  const batches = Math.ceil(length / trimBatch.entries);
  const common = {
    length,
    'radix-tree-keys': batches,
    'radix-tree-nodes': batches + 1,
    'last-generated-id': formatStreamId(head.lastId),
    'max-deleted-entry-id': formatStreamId(head.maxDeletedId),
    'entries-added': head.entriesAdded,
    'recorded-first-entry-id': formatStreamId(firstId),
  };
  if (count !== undefined) {
    const entries = Array.from(stream.entries.select({ count }), entryReply);
    return mapOf({ ...common, entries, groups: groupsOf(stream).map((group) => fullGroup(group, history, count)) });
  }
  const [first = null, last = null] = [stream.entries.first(), stream.entries.last()].map(
    (row) => row && entryReply(row),
  );
  return mapOf({ ...common, groups: stream.groups.count(), 'first-entry': first, 'last-entry': last });
}

export const xinfo: KeyCommand = {
  ...readsMembers,
  name: 'xinfo',
  ...withSubcommands({
    CONSUMERS: { arity: 4, usage: '<key> <group>', run: consumers },
    GROUPS: { arity: 3, usage: '<key>', run: groups },
    STREAM: { arity: -3, usage: '<key> [FULL [COUNT <count>]]', run: describeStream },
  }),
};
