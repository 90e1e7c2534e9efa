/** The keys, IDs and replies that stream commands have in common. */
import { formatStreamId, STREAM_ID_MAX, type StreamId, type StreamRow } from '@holdfast/protocol';
import type { Keyspace } from '../../execution/keyspace.ts';
import { type Reply, ReplyError } from '../../protocol/reply.ts';
import { ConsumerGroup } from '../../values/consumer-group.ts';
import { Stream } from '../../values/stream.ts';
import { type Call, fitsArity, type KeyCommand, wrongArity } from '../call.ts';
import { workOf } from '../collections/work-limit.ts';
import { helpFor } from '../help.ts';

export const SEQUENCE_MAX = 2n ** 64n - 1n;
const ID_BYTES_MAX = 127;
const idPattern = /^[\t-\r ]*\+?(\d+)(?:-[\t-\r ]*\+?(\d+))?$/;

/** @throws {ReplyError} WRONGTYPE */
export function openStream(keyspace: Keyspace, call: Call, id = call.key): Stream {
  return new Stream(keyspace.streamAt(id), workOf(keyspace, call));
}

export function existingStream(keyspace: Keyspace, call: Call): Stream {
  const stream = openStream(keyspace, call);
  if (!stream.exists) throw new ReplyError('ERR no such key');
  return stream;
}

export function requireGroup(stream: Stream, key: Buffer, name: Buffer, context = ''): ConsumerGroup {
  const group = ConsumerGroup.find(stream, name);
  if (group === undefined) throw new ReplyError(`NOGROUP No such key '${key}' or consumer group '${name}'${context}`);
  return group;
}

/** Finds the group in `COMMAND SUBCOMMAND KEY GROUP`. */
export function groupOfSubcommand(stream: Stream, call: Call): ConsumerGroup {
  const group = ConsumerGroup.find(stream, call.bytes(3));
  if (group !== undefined) return group;
  throw new ReplyError(`NOGROUP No such consumer group '${call.bytes(3)}' for key name '${call.bytes(2)}'`);
}

export function wallTimeMs({ view }: Keyspace): number {
  return Math.max(0, Math.floor(view.nowMs + view.wallOffsetMs));
}

/** Reads an ID or a symbol such as `$`. Overlong text is truncated, but stays too long to be valid. */
export function idText(call: Call, at: number): string {
  return call.bytes(at).toString('latin1', 0, ID_BYTES_MAX + 2);
}

/** @param sequence the default for an ID that has only milliseconds */
export function idIn(text: string, sequence = 0n): StreamId | undefined {
  const match = text.length > ID_BYTES_MAX ? null : idPattern.exec(text);
  if (match === null) return undefined;
  const [high, low] = [BigInt(match[1] ?? 0), BigInt(match[2] ?? sequence)];
  return high > SEQUENCE_MAX || low > SEQUENCE_MAX ? undefined : (high << 64n) | low;
}

export function requireId(text: string, sequence = 0n): StreamId {
  const id = idIn(text, sequence);
  if (id === undefined) throw new ReplyError('ERR Invalid stream ID specified as stream command argument');
  return id;
}

export function idAt(call: Call, at: number): StreamId {
  return requireId(idText(call, at));
}

export function idsFrom(keyspace: Keyspace, call: Call, from: number): StreamId[] {
  return workOf(keyspace, call).map([...call.args.keys()].slice(from), (at) => idAt(call, at));
}

export function idOrExtreme(text: string, sequence = 0n): StreamId {
  return text === '-' ? 0n : text === '+' ? STREAM_ID_MAX : requireId(text, sequence);
}

/** Parses a range bound into an inclusive ID. A leading `(` makes the argument exclusive. */
export function boundAt(call: Call, at: number, side: 'start' | 'end'): StreamId {
  const text = idText(call, at);
  const sequence = side === 'start' ? 0n : SEQUENCE_MAX;
  if (!text.startsWith('(')) return idOrExtreme(text, sequence);
  const id = requireId(text.slice(1), sequence) + (side === 'start' ? 1n : -1n);
  if (id < 0n || id > STREAM_ID_MAX) throw new ReplyError(`ERR invalid ${side} ID for the interval`);
  return id;
}

export function entryReply({ id, fields }: StreamRow<'entry'>): Reply {
  return [formatStreamId(id), fields];
}

type Subcommands = Readonly<Record<string, Pick<KeyCommand, 'arity' | 'run'> & { readonly usage: string }>>;

export function withSubcommands(subcommands: Subcommands): Pick<KeyCommand, 'arity' | 'keys' | 'run'> {
  const help = Object.entries(subcommands).map(([name, { usage }]) => `${name} ${usage}`);
  const run: KeyCommand['run'] = (keyspace, call) => {
    const name = call.word(1);
    const subcommand = subcommands[name];
    if (!fitsArity(subcommand?.arity ?? (name === 'HELP' ? 2 : -2), call.args))
      throw wrongArity(`${call.command.name}|${name.toLowerCase()}`);
    return subcommand === undefined ? helpFor(call.args, help) : subcommand.run(keyspace, call);
  };
  return { arity: -2, keys: [2, 2, 1], run };
}

export function subcommandSyntaxError(call: Call): ReplyError {
  return new ReplyError(
    `ERR unknown subcommand or wrong number of arguments for '${call.bytes(1)}'. Try ${call.word(0)} HELP.`,
  );
}
