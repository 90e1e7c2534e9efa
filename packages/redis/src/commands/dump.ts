/** DUMP and RESTORE, with which cluster clients rename a key across hash slots. */
import { bufferOf, type CollectionKind, type CollectionMember, limits } from '@holdfast/protocol';
import type { Key } from '../execution/key.ts';
import type { Keyspace } from '../execution/keyspace.ts';
import { requestStall } from '../execution/stalls.ts';
import { ok, type Reply, ReplyError } from '../protocol/reply.ts';
import { checkDumpSize, type DumpedValue, decodePayload, encodePayload } from '../values/dump-payload.ts';
import { fieldOf } from '../values/ids.ts';
import { NativeArray } from '../values/native-array.ts';
import { PagedValue } from '../values/paged-value.ts';
import { decodeText } from '../values/text-value.ts';
import { decodeField, EncodedValue, encodeValue, noValue } from '../values/value.ts';
import { type Call, type KeyCommand, readsMembers, writesMembers } from './call.ts';
import { type WorkLimit, workOf } from './collections/work-limit.ts';
import { SYNTAX_ERROR, timeIn, units } from './expiry-options.ts';

/** Before it handles this many members, the leader warns its followers that it may miss heartbeats. */
const BULK_MEMBERS = 10_000;
const FREQUENCY_MAX = 255n;

const memberOf = (name: Uint8Array, value: Uint8Array = noValue, score = 0): CollectionMember => ({
  name,
  value,
  score,
});

/** Converts a member from its form in a page to its form in a payload. */
const fromPage: Readonly<Record<CollectionKind, (member: CollectionMember) => CollectionMember>> = {
  hash: ({ name, value }) => memberOf(decodeField(name), value),
  set: ({ name }) => memberOf(decodeText(name)),
  list: ({ value }) => memberOf(decodeText(value)),
  zset: ({ name, score }) => memberOf(name, noValue, score),
  stream: ({ name, value }) => memberOf(name, value),
};

function dump(keyspace: Keyspace, call: Call): Reply {
  const value = keyspace.storedValue(call.key);
  if (value === undefined) return null;
  const work = workOf(keyspace, call);
  const payload = encodePayload(dumpedOf(value, keyspace, work));
  work.step(payload.length);
  return payload;
}

function dumpedOf(value: NonNullable<Key['value']>, keyspace: Keyspace, work: WorkLimit): DumpedValue {
  if (value instanceof PagedValue) {
    const { kind, size, sizeBytes } = value.collection;
    // The stored size only approximates the payload's, so `encodePayload` decides the close cases.
    // RESTORE logs the members in their stored form, in which binary names can be twice as long.
    checkDumpSize(kind, size, sizeBytes > limits.commandBytesMax ? sizeBytes : sizeBytes / 2);
    if (size >= BULK_MEMBERS) requestStall(keyspace.view);
    return { kind, members: Array.from(value.members(size), (member) => stepped(work, fromPage[kind](member))) };
  }
  if (value instanceof EncodedValue || value instanceof Uint8Array) return { kind: 'whole', data: encodeValue(value) };
  const remainder = value instanceof NativeArray ? value.remainder() : undefined;
  if (remainder !== undefined) return { kind: 'whole', data: remainder };
  // A hash or set that an earlier command has changed is still decoded, and may have outgrown the limits of one value.
  const kind = value instanceof Map ? 'hash' : 'set';
  checkDumpSize(kind, value.size, 0);
  const members =
    value instanceof Map
      ? Array.from(value, ([name, data]) => stepped(work, memberOf(fieldOf(name), data)))
      : Array.from(value, (name) => stepped(work, memberOf(Buffer.from(name, 'latin1'))));
  return { kind, members };
}

function stepped(work: WorkLimit, member: CollectionMember): CollectionMember {
  work.step(member.name.length + member.value.length);
  return member;
}

/** IDLETIME and FREQ are validated, and then ignored: a restored key counts as just used. */
function readOptions(call: Call): { isReplace: boolean; isAbsolute: boolean } {
  const options = { isReplace: false, isAbsolute: false };
  let statistic: string | undefined;
  for (let at = 4; at < call.args.length; at += 1) {
    const word = call.word(at);
    if (word === 'REPLACE') options.isReplace = true;
    else if (word === 'ABSTTL') options.isAbsolute = true;
    else if ((word === 'IDLETIME' || word === 'FREQ') && at + 1 < call.args.length && (statistic ?? word) === word) {
      statistic = word;
      const value = call.integer(++at);
      if (word === 'IDLETIME' && value < 0n) throw new ReplyError('ERR Invalid IDLETIME value, must be >= 0');
      if (word === 'FREQ' && (value < 0n || value > FREQUENCY_MAX))
        throw new ReplyError(`ERR Invalid FREQ value, must be >= 0 and <= ${FREQUENCY_MAX}`);
    } else throw new ReplyError(SYNTAX_ERROR);
  }
  return options;
}

function restore(keyspace: Keyspace, call: Call): Reply {
  const { isReplace, isAbsolute } = readOptions(call);
  if (!isReplace && keyspace.has(call.key)) throw new ReplyError('BUSYKEY Target key name already exists.');
  const ttl = call.integer(2);
  if (ttl < 0n) throw new ReplyError('ERR Invalid TTL value, must be >= 0');
  const expiresAt = ttl === 0n ? null : timeIn(call, 2, isAbsolute ? units.PXAT : units.PX, keyspace.view);
  const work = workOf(keyspace, call);
  const value = decodePayload(call.bytes(3), (sizeBytes) => work.step(sizeBytes));
  keyspace.delete(call.key);
  if (expiresAt !== null && expiresAt <= keyspace.nowMs) return ok;
  write(keyspace, call.key, value, work);
  keyspace.expire(call.key, expiresAt);
  return ok;
}

/** Writes a value to a missing key. */
function write(keyspace: Keyspace, id: string, value: DumpedValue, work: WorkLimit): void {
  if (value.kind === 'whole') {
    keyspace.set(id, new EncodedValue(value.data));
    return;
  }
  const { kind, members } = value;
  if (members.length >= BULK_MEMBERS) requestStall(keyspace.view);
  const add = adderOf(keyspace, id, kind);
  for (const member of members) add(stepped(work, member));
}

function adderOf(keyspace: Keyspace, id: string, kind: CollectionKind): (member: CollectionMember) => void {
  switch (kind) {
    case 'hash': {
      const hash = keyspace.hashAt(id);
      return ({ name, value }) => hash.setEncoded(bufferOf(name), value);
    }
    case 'set': {
      const set = keyspace.setAt(id);
      return ({ name }) => set.add(bufferOf(name));
    }
    case 'list': {
      const list = keyspace.listAt(id);
      return ({ name }) => list.insert(list.size, bufferOf(name));
    }
    case 'zset': {
      const sortedSet = keyspace.sortedSetAt(id);
      return ({ name, score }) => sortedSet.set(bufferOf(name), score);
    }
    case 'stream': {
      const { apply } = keyspace.streamAt(id);
      return (row) => apply({ type: 'put', ...row });
    }
  }
}

export const dumpAndRestore: readonly KeyCommand[] = [
  { ...readsMembers, name: 'dump', arity: 2, run: dump },
  { ...writesMembers, name: 'restore', arity: -4, run: restore },
];
