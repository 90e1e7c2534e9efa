/** Commands that add, list and remove the entries of a stream. */
import { formatStreamId, STREAM_ID_MAX, type StreamId } from '@holdfast/protocol';
import type { Keyspace } from '../../execution/keyspace.ts';
import { nullList, ok, type Reply, ReplyError } from '../../protocol/reply.ts';
import type { Stream } from '../../values/stream.ts';
import { type Call, type KeyCommand, readsKey, readsMembers, writesKey, writesMembers, wrongArity } from '../call.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import {
  boundAt,
  entryReply,
  existingStream,
  idAt,
  idsFrom,
  idText,
  openStream,
  requireId,
  SEQUENCE_MAX,
  wallTimeMs,
} from './arguments.ts';

/** Approximate trimming (`~`) removes whole batches of this many entries or bytes, so that most XADDs remove nothing. */
export const trimBatch = { entries: 100, bytes: 65_536 };
const DEFAULT_TRIM_LIMIT = 10_000;

interface Options {
  trim?: { readonly lengthMax: number } | { readonly idMin: StreamId };
  isApproximate?: boolean;
  limit?: number;
  mustExist?: boolean;
  /** The position of the first argument after the options. */
  end: number;
}

/** The new entry gets the lowest ID in this range that is above the stream's last. */
interface IdRange {
  readonly min: StreamId;
  readonly max: StreamId;
}

function notNegative(call: Call, at: number, option: string): number {
  const value = call.number(at);
  if (value < 0) throw new ReplyError(`ERR The ${option} argument must be >= 0.`);
  return value;
}

function readOptions(call: Call): Options {
  const options: Options = { end: 2 };
  for (; options.end < call.args.length; options.end += 1) {
    const word = call.word(options.end);
    const left = call.args.length - 1 - options.end;
    if ((word === 'MAXLEN' || word === 'MINID') && left > 0) {
      if (options.trim !== undefined)
        throw new ReplyError(`${SYNTAX_ERROR}, MAXLEN and MINID options at the same time are not compatible`);
      const sign = left > 1 ? call.word(options.end + 1) : '';
      options.isApproximate = sign === '~';
      options.end += sign === '~' || sign === '=' ? 2 : 1;
      options.trim =
        word === 'MINID' ? { idMin: idAt(call, options.end) } : { lengthMax: notNegative(call, options.end, word) };
    } else if (word === 'LIMIT' && left > 0) options.limit = notNegative(call, ++options.end, word);
    else if (call.command.name === 'xtrim') throw new ReplyError(SYNTAX_ERROR);
    else if (word === 'NOMKSTREAM') options.mustExist = true;
    else break;
  }
  return options;
}

function checkOptions(call: Call, { trim, limit, isApproximate }: Options): void {
  if (trim === undefined && limit)
    throw new ReplyError(`${SYNTAX_ERROR}, LIMIT cannot be used without specifying a trimming strategy`);
  if (trim === undefined && call.command.name === 'xtrim')
    throw new ReplyError(`${SYNTAX_ERROR}, XTRIM must be called with a trimming strategy`);
  if (limit !== undefined && !isApproximate)
    throw new ReplyError(`${SYNTAX_ERROR}, LIMIT cannot be used without the special ~ option`);
}

/** Returns the number of entries removed. */
function trimStream(stream: Stream, { trim, isApproximate, limit = DEFAULT_TRIM_LIMIT }: Options): number {
  if (trim === undefined) return 0;
  const length = stream.entries.count();
  let count = Math.max(0, length - ('idMin' in trim ? stream.entries.count(trim.idMin) : trim.lengthMax));
  if (isApproximate) {
    if (limit > 0) count = Math.min(count, limit);
    if (count < length) count -= count % Math.min(trimBatch.entries, Math.ceil(trimBatch.bytes / stream.meanRowBytes));
  }
  stream.entries.removeFirst(count);
  return count;
}

function idRangeOf(text: string, nowMs: number): IdRange {
  if (text === '*') return { min: BigInt(nowMs) << 64n, max: STREAM_ID_MAX };
  const min = requireId(text.replace(/-\*$/, '-0'));
  return { min, max: text.endsWith('*') ? min + SEQUENCE_MAX : min };
}

function xadd(keyspace: Keyspace, call: Call): Reply {
  const options = readOptions(call);
  const { min, max } = idRangeOf(
    options.end < call.args.length ? idText(call, options.end) : '*',
    wallTimeMs(keyspace),
  );
  checkOptions(call, options);
  const fields = call.args.slice(options.end + 1);
  if (fields.length === 0 || fields.length % 2 === 1) throw wrongArity('xadd');
  if (max === 0n) throw new ReplyError('ERR The ID specified in XADD must be greater than 0-0');
  const stream = openStream(keyspace, call);
  if (options.mustExist && !stream.exists) return null;
  const head = stream.head();
  if (head.lastId === STREAM_ID_MAX)
    throw new ReplyError('ERR The stream has exhausted the last possible ID, unable to add more items');
  const id = min > head.lastId ? min : head.lastId + 1n;
  if (id > max)
    throw new ReplyError('ERR The ID specified in XADD is equal or smaller than the target stream top item');
  stream.put({ ...head, lastId: id, entriesAdded: head.entriesAdded + 1n });
  stream.put({ type: 'entry', id, fields });
  trimStream(stream, options);
  stream.checkCapacity();
  return formatStreamId(id);
}

function xtrim(keyspace: Keyspace, call: Call): Reply {
  const options = readOptions(call);
  checkOptions(call, options);
  return trimStream(openStream(keyspace, call), options);
}

function ranging(isReverse: boolean): KeyCommand['run'] {
  return (keyspace, call) => {
    const start = boundAt(call, isReverse ? 3 : 2, 'start');
    const end = boundAt(call, isReverse ? 2 : 3, 'end');
    let count = Infinity;
    for (let at = 4; at < call.args.length; at += 2) {
      if (call.word(at) !== 'COUNT' || at + 1 === call.args.length) throw new ReplyError(SYNTAX_ERROR);
      count = call.number(at + 1);
    }
    const stream = openStream(keyspace, call);
    if (!stream.exists) return [];
    return count <= 0 ? nullList : Array.from(stream.entries.select({ start, end, count, isReverse }), entryReply);
  };
}

function xdel(keyspace: Keyspace, call: Call): Reply {
  const stream = openStream(keyspace, call);
  if (!stream.exists) return 0;
  const head = stream.head();
  let { maxDeletedId } = head;
  let count = 0;
  for (const id of idsFrom(keyspace, call, 2)) {
    if (!stream.entries.has(id)) continue;
    stream.entries.delete(id);
    if (id > maxDeletedId) maxDeletedId = id;
    count += 1;
  }
  if (maxDeletedId > head.maxDeletedId) stream.put({ ...head, maxDeletedId });
  return count;
}

function xsetid(keyspace: Keyspace, call: Call): Reply {
  const tooSmall = (than: string, what = 'ID') =>
    new ReplyError(`ERR The ${what} specified in XSETID is smaller than ${than}`);
  const lastId = idAt(call, 2);
  let entriesAdded: bigint | undefined;
  let maxDeletedId = 0n;
  for (let at = 3; at < call.args.length; at += 2) {
    const option = at + 1 < call.args.length ? call.word(at) : '';
    if (option === 'ENTRIESADDED') entriesAdded = call.integer(at + 1);
    else if (option === 'MAXDELETEDID') maxDeletedId = idAt(call, at + 1);
    else throw new ReplyError(SYNTAX_ERROR);
    if ((entriesAdded ?? 0n) < 0n) throw new ReplyError('ERR entries_added must be positive');
    if (lastId < maxDeletedId) throw tooSmall('the provided max_deleted_entry_id');
  }
  const stream = existingStream(keyspace, call);
  const head = stream.head();
  if (lastId < head.maxDeletedId) throw tooSmall('current max_deleted_entry_id');
  if (stream.entries.count(lastId + 1n) > 0) throw tooSmall('the target stream top item');
  entriesAdded ??= head.entriesAdded;
  if (entriesAdded < stream.entries.count()) throw tooSmall('the target stream length', 'entries_added');
  stream.put({ ...head, lastId, entriesAdded, maxDeletedId: maxDeletedId || head.maxDeletedId });
  return ok;
}

export const streamEntries: readonly KeyCommand[] = [
  { ...writesKey, name: 'xadd', arity: -5, run: xadd },
  { ...writesKey, name: 'xtrim', arity: -4, run: xtrim },
  { ...writesMembers, name: 'xdel', arity: -3, run: xdel },
  { ...writesKey, name: 'xsetid', arity: -3, run: xsetid },
  { ...readsKey, name: 'xlen', arity: 2, run: (keyspace, call) => openStream(keyspace, call).entries.count() },
  { ...readsMembers, name: 'xrange', arity: -4, run: ranging(false) },
  { ...readsMembers, name: 'xrevrange', arity: -4, run: ranging(true) },
];
