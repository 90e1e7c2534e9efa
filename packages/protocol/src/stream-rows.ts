/**
 * The rows in which a Redis stream is stored. They are the members of a collection, sorted by name. A name is a u48 section
 * and a key, so each section is one range of ranks:
 *
 * | section | row      | key  | value                                                              |
 * | ------- | -------- | ---- | ------------------------------------------------------------------ |
 * | 0       | head     |      | last ID, highest deleted ID, i64 entries added, i64 next number    |
 * | 1       | entry    | ID   | fields and values, as a MessagePack array                          |
 * | 2       | group    | name | i64 number, last delivered ID, i64 entries read                    |
 * | 3g + 3  | consumer | name | i64 number, i64 time of its last attempt, i64 that of last success |
 * | 3g + 4  | pending  | ID   | i64 time of delivery, i64 deliveries, name of the consumer         |
 * | 3c + 5  | owned    | ID   |                                                                    |
 *
 * `g` is the number of a group, and `c` that of a consumer. An ID takes 16 bytes, and -1 stands for null. Numbers have fixed
 * widths, so that updating a number never makes the stream grow.
 */
import { bufferOf } from './bytes/in-place.ts';
import { encodeArray, readLength, scan } from './bytes/pack.ts';
import { textOfBytes } from './bytes/text.ts';
import type { Collection, CollectionMember } from './collection.ts';
import { invalid } from './errors.ts';
import { limits } from './limits/limits.ts';
import type { Effect } from './operations/internal/execute.ts';
import { decodeMemberChanges } from './operations/shared/member-changes.ts';

/** Milliseconds in the upper 64 bits, and a sequence number in the lower 64. */
export type StreamId = bigint;
export const STREAM_ID_MAX: StreamId = 2n ** 128n - 1n;

export const streamLimits = {
  /** Limits the encoded size of one entry's fields and values. */
  entryBytesMax: limits.valueBytesMax,
  entryFieldsMax: 65_536,
  /** Limits group and consumer names. */
  nameBytesMax: 1_024,
} as const;

/** Times are wall clock milliseconds. */
interface RowContents {
  /** Every stream has a head row, so an empty stream still exists. All group and consumer numbers are below `nextNumber`. */
  head: { lastId: StreamId; maxDeletedId: StreamId; entriesAdded: bigint; nextNumber: number };
  /** Fields alternate with their values. */
  entry: { id: StreamId; fields: readonly Buffer[] };
  group: { name: Buffer; number: number; lastId: StreamId; entriesRead: bigint | null };
  consumer: { group: number; name: Buffer; number: number; seenAt: number; activeAt: number | null };
  pending: { group: number; id: StreamId; consumer: Buffer; deliveredAt: number; deliveries: bigint };
  /** Indexes pending entries by consumer. Each `pending` row has one `owned` row. */
  owned: { consumer: number; id: StreamId };
}

export type StreamRowType = keyof RowContents;
export type StreamRow<T extends StreamRowType = StreamRowType> = {
  [Type in T]: Readonly<{ type: Type } & RowContents[Type]>;
}[T];

/**
 * Each row adds this many bytes to a stream's accounted size, besides its name and value. `packedStreamEntries` returns
 * IDs as text, which can be longer than the stored IDs. With this overhead, its output never exceeds the accounted
 * size.
 */
export const STREAM_ROW_OVERHEAD_BYTES = 22;

const rowTypes = ['head', 'entry', 'group', 'consumer', 'pending', 'owned'] as const;
const SECTION_BYTES = 6;
const ID_BYTES = 16;
const SPARE_CONSUMERS = 1_000;
const NUMBER_MAX = 2 ** 46;
const COUNTER_MAX = 2n ** 63n - 1n;
/** The width of the length field for each MessagePack bin and str type byte. A fixstr has no such field. */
const lengthBytesByToken: ReadonlyMap<number, number> = new Map(
  [0xc4, 0xc5, 0xc6, 0xd9, 0xda, 0xdb].map((token, at) => [token, 2 ** (at % 3)]),
);
const valueBytesMax = { head: 48, group: 32, consumer: 24, pending: 16 + streamLimits.nameBytesMax, owned: 0 } as const;
const none = Buffer.alloc(0);
const ENTRY_TOO_LONG = `an entry exceeds ${streamLimits.entryBytesMax} bytes`;

export function formatStreamId(id: StreamId): string {
  return `${id >> 64n}-${BigInt.asUintN(64, id)}`;
}

/** @param owner the number of the group or consumer, for the rows that belong to one */
export function streamSection(type: StreamRowType, owner = 0): number {
  return rowTypes.indexOf(type) + 3 * owner;
}

function sectionOf(name: Uint8Array): { type: StreamRowType; owner: number } {
  const section = readLength(name, 0, SECTION_BYTES);
  const owner = Math.max(0, Math.floor(section / 3) - 1);
  return { type: rowTypes[section - 3 * owner] as StreamRowType, owner };
}

export function streamRowName(section: number, key: StreamId | Buffer = none): Buffer {
  const name = Buffer.allocUnsafe(SECTION_BYTES + (typeof key === 'bigint' ? ID_BYTES : key.length));
  name.writeUIntBE(section, 0, SECTION_BYTES);
  if (typeof key === 'bigint') writeId(name, key, SECTION_BYTES);
  else name.set(key, SECTION_BYTES);
  return name;
}

/**
 * A row's score (numeric sort key), made of its section and its ID's milliseconds, so scores sort like names. Equal
 * scores for all rows would make searches slow: a collection is a tree whose inner pages hold only scores, so each tie
 * means loading a leaf page to compare names. Scores are stored, so all replicas must use the same formula.
 */
export function streamRowScore(name: Uint8Array): number {
  return readLength(name, 0, SECTION_BYTES) * 2 ** 43 + Math.min(readLength(name, SECTION_BYTES, 8), 2 ** 42);
}

/** The number of rows before a section, or before an ID in it. The ID may be `STREAM_ID_MAX + 1`. */
export function streamRank(rows: Pick<Collection, 'countBelow'>, section: number, id?: StreamId): number {
  const name = id !== undefined && id > STREAM_ID_MAX ? streamRowName(section + 1) : streamRowName(section, id);
  return rows.countBelow(streamRowScore(name), name, false);
}

/**
 * Whether a write records a consumer's read or claim, and adds no entry. Such writes may exceed a quota. They
 * add rows to the stream, so without this allowance consumers could never drain a queue that has filled its quota. All
 * replicas must decide this identically.
 */
export function isStreamDelivery(effect: Effect): boolean {
  if (effect.type !== 'collection' || effect.kind !== 'stream' || effect.source !== effect.store.id) return false;
  const written = new Set<StreamRowType>();
  for (const change of decodeMemberChanges(effect.store.data))
    if (change.type === 'put') written.add(sectionOf(change.name).type);
  return written.has('consumer') && !written.has('entry');
}

/**
 * Whether a delivery adds only rows whose number the stream's entries limit: it creates no group, and no consumer in a
 * group that already has `SPARE_CONSUMERS` more consumers than there are entries. An entry is pending at most once in
 * each group. All replicas must decide this identically.
 */
export function isBoundedDelivery(changes: Uint8Array, before: Collection, after: Collection): boolean {
  const count = (rows: Collection, section: number): number =>
    streamRank(rows, section + 1) - streamRank(rows, section);
  const grows = (section: number): boolean => count(after, section) > count(before, section);
  const consumersMax = SPARE_CONSUMERS + count(after, streamSection('entry'));
  for (const change of decodeMemberChanges(changes)) {
    if (change.type !== 'put') continue;
    const { type, owner } = sectionOf(change.name);
    const section = streamSection(type, owner);
    if (type === 'consumer' && count(after, section) > consumersMax && grows(section)) return false;
  }
  return !grows(streamSection('group'));
}

/** The entries as MessagePack pairs of an ID and its fields. It skips malformed IDs, as the state machine must not throw. */
export function* packedStreamEntries(rows: Collection): Generator<Uint8Array> {
  const section = streamSection('entry');
  for (const { name, value } of rows.range(streamRank(rows, section), streamRank(rows, section + 1))) {
    if (name.length !== SECTION_BYTES + ID_BYTES) continue;
    const id = formatStreamId(new RowReader(name, SECTION_BYTES).id());
    yield Buffer.concat([Uint8Array.of(0x92, 0xd9, id.length), Buffer.from(id), value]);
  }
}

/** The caller must check `streamLimits`. `score` is a placeholder: the collection computes it with `streamRowScore`. */
export function encodeStreamRow(row: StreamRow): CollectionMember {
  const member = (owner: number, key: StreamId | Buffer, ...value: Uint8Array[]): CollectionMember => ({
    name: streamRowName(streamSection(row.type, owner), key),
    value: Buffer.concat(value),
    score: 0,
  });
  switch (row.type) {
    case 'head':
      return member(0, none, id128(row.lastId), id128(row.maxDeletedId), i64(row.entriesAdded), i64(row.nextNumber));
    case 'entry':
      return member(0, row.id, encodeArray(row.fields.map((bytes) => textOfBytes(bytes) ?? bytes)));
    case 'group':
      return member(0, row.name, i64(row.number), id128(row.lastId), i64(row.entriesRead));
    case 'consumer':
      return member(row.group, row.name, i64(row.number), i64(row.seenAt), i64(row.activeAt));
    case 'pending':
      return member(row.group, row.id, i64(row.deliveredAt), i64(row.deliveries), row.consumer);
    case 'owned':
      return member(row.consumer, row.id);
  }
}

/** Decodes and fully validates one row, since rows can come from any client or backup. @throws {RequestError} VALIDATION */
export function decodeStreamRow(member: Pick<CollectionMember, 'name' | 'value'>): StreamRow {
  const [key, value] = [new RowReader(member.name, SECTION_BYTES), new RowReader(member.value, 0)];
  const row = readRow(member.name, key, value);
  demand(key.isAtEnd && value.isAtEnd, 'it is too long');
  return row;
}

/** Validates like `decodeStreamRow` without building an entry's fields, of which one command can hold millions. */
export function checkStreamRow(member: Pick<CollectionMember, 'name' | 'value'>): StreamRowType {
  if (sectionOf(member.name).type !== 'entry') return decodeStreamRow(member).type;
  demand(member.name.length === SECTION_BYTES + ID_BYTES, 'its ID has the wrong length');
  visitFields(member.value, () => {});
  return 'entry';
}

/** The type of the rows that can have this name, if any can. For a name that is stored apart from its value. */
export function streamTypeOfName(name: Uint8Array): StreamRowType | undefined {
  if (name.length < SECTION_BYTES) return undefined;
  const { type } = sectionOf(name);
  const keyBytes = name.length - SECTION_BYTES;
  if (type === 'group' || type === 'consumer') return keyBytes <= streamLimits.nameBytesMax ? type : undefined;
  return keyBytes === (type === 'head' ? 0 : ID_BYTES) ? type : undefined;
}

/** The types of the rows that can have this value. For a value that is stored apart from its name. */
export function streamTypesOfValue(value: Uint8Array): StreamRowType[] {
  return rowTypes.filter((type) => isStreamValue(type, value));
}

export function isStreamValue(type: StreamRowType, value: Uint8Array): boolean {
  // Rule out most other values first, because an exception is slow.
  if (type === 'entry' ? !isArrayToken(value[0] ?? 0) : value.length > valueBytesMax[type]) return false;
  try {
    checkStreamRow({ name: streamRowName(streamSection(type), type === 'head' ? none : 0n), value });
    return true;
  } catch {
    return false;
  }
}

function isArrayToken(token: number): boolean {
  return token >> 4 === 0x9 || token === 0xdc || token === 0xdd;
}

/** Checks the value of an entry, and passes the range of each field and value in it to `visit`. */
function visitFields(bytes: Uint8Array, visit: (from: number, to: number) => void): void {
  demand(bytes.length <= streamLimits.entryBytesMax, ENTRY_TOO_LONG);
  const problem = scan(bytes, { depthMax: 1, itemsMax: 1 + 2 * streamLimits.entryFieldsMax });
  demand(problem === undefined, problem ?? '');
  const first = bytes[0] ?? 0;
  demand(isArrayToken(first), 'an entry is not an array');
  let count = 0;
  for (let at = first === 0xdd ? 5 : first === 0xdc ? 3 : 1; at < bytes.length; count += 1) {
    const token = bytes[at] ?? 0;
    const lengthBytes = token >> 5 === 0b101 ? 0 : lengthBytesByToken.get(token);
    demand(lengthBytes !== undefined, 'a field or value is neither text nor bytes');
    const from = at + 1 + lengthBytes;
    at = from + (lengthBytes === 0 ? token & 0x1f : readLength(bytes, at + 1, lengthBytes));
    visit(from, at);
  }
  demand(count > 0 && count % 2 === 0, 'an entry does not consist of fields and values');
}

function readRow(name: Uint8Array, key: RowReader, value: RowReader): StreamRow {
  const { type, owner } = sectionOf(name);
  switch (type) {
    case 'head': {
      const ids = { lastId: value.id(), maxDeletedId: value.id() };
      return { type, ...ids, entriesAdded: value.counter(), nextNumber: value.number(NUMBER_MAX) };
    }
    case 'entry':
      return { type, id: key.id(), fields: value.fields() };
    case 'group': {
      const group = { type, name: key.name(), number: value.number(NUMBER_MAX), lastId: value.id() };
      return { ...group, entriesRead: value.skipNull() ? null : value.counter() };
    }
    case 'consumer': {
      const consumer = { type, group: owner, name: key.name(), number: value.number(NUMBER_MAX) };
      return { ...consumer, seenAt: value.number(), activeAt: value.skipNull() ? null : value.number() };
    }
    case 'pending': {
      const [deliveredAt, deliveries] = [value.number(), value.counter()];
      return { type, group: owner, id: key.id(), consumer: value.name(), deliveredAt, deliveries };
    }
    case 'owned':
      return { type, consumer: owner, id: key.id() };
  }
}

const word = new DataView(new ArrayBuffer(8));

class RowReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array, start: number) {
    this.#bytes = bytes;
    this.#take(start);
  }

  get isAtEnd(): boolean {
    return this.#at === this.#bytes.length;
  }

  id(): StreamId {
    const high = this.#word().getBigUint64(0);
    return (high << 64n) | this.#word().getBigUint64(0);
  }

  skipNull(): boolean {
    const isNull = this.#word().getBigInt64(0) === -1n;
    if (!isNull) this.#at -= 8;
    return isNull;
  }

  counter(): bigint {
    const value = this.#word().getBigInt64(0);
    demand(value >= 0n, 'a number is negative');
    return value;
  }

  number(max = Number.MAX_SAFE_INTEGER): number {
    const value = Number(this.counter());
    demand(value <= max, 'a number is too large');
    return value;
  }

  name(): Buffer {
    const name = bufferOf(this.#rest());
    demand(name.length <= streamLimits.nameBytesMax, `a name exceeds ${streamLimits.nameBytesMax} bytes`);
    return name;
  }

  fields(): Buffer[] {
    const bytes = this.#rest();
    const { buffer, byteOffset } = bytes;
    const fields: Buffer[] = [];
    visitFields(bytes, (from, to) => fields.push(Buffer.from(buffer, byteOffset + from, to - from)));
    return fields;
  }

  /** The next eight bytes. A view for each row would cost more than the copy. */
  #word(): DataView {
    const at = this.#take(8);
    for (let i = 0; i < 8; i += 1) word.setUint8(i, this.#bytes[at + i] as number);
    return word;
  }

  #rest(): Uint8Array {
    const at = this.#take(this.#bytes.length - this.#at);
    return at === 0 ? this.#bytes : this.#bytes.subarray(at);
  }

  #take(length: number): number {
    this.#at += length;
    demand(this.#at <= this.#bytes.length, 'it ends too early');
    return this.#at - length;
  }
}

function demand(condition: boolean, problem: string): asserts condition {
  if (!condition) throw invalid(`a row of a stream is malformed: ${problem}`, 'write streams with Redis commands');
}

function writeId(to: Buffer, id: StreamId, at: number): void {
  to.writeBigUInt64BE(BigInt.asUintN(64, id), to.writeBigUInt64BE(id >> 64n, at));
}

function id128(id: StreamId): Buffer {
  const bytes = Buffer.allocUnsafe(ID_BYTES);
  writeId(bytes, id, 0);
  return bytes;
}

/** Clamps to the largest i64, because a client can set a counter to that value and then cause an increment. */
function i64(value: bigint | number | null): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigInt64BE(value === null ? -1n : value > COUNTER_MAX ? COUNTER_MAX : BigInt(value));
  return bytes;
}
