/** Commands on the bits of strings. Bit 0 is the highest of the first byte. A change stores the whole string again. */
import { limits } from '@holdfast/protocol';
import type { Keyspace } from '../execution/keyspace.ts';
import { TOO_LONG } from '../execution/problems.ts';
import { type Reply, ReplyError } from '../protocol/reply.ts';
import { type Call, type KeyCommand, readsKey, readsMembers, writesKey, writesMembers } from './call.ts';
import { workOf } from './collections/work-limit.ts';
import { SYNTAX_ERROR } from './expiry-options.ts';
import { requireInteger } from './numbers-in-text.ts';

interface Field {
  readonly action: string;
  readonly isSigned: boolean;
  readonly width: number;
  readonly offset: number;
  readonly operand: bigint;
  readonly overflow: string;
}

const empty = Buffer.alloc(0);
const BAD_OFFSET = 'ERR bit offset is not an integer or out of range';
const BAD_TYPE = 'ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.';
const fieldWords: Readonly<Record<string, number>> = { OVERFLOW: 2, GET: 3, SET: 4, INCRBY: 4 };
const onesInByte = Uint8Array.from({ length: 256 }, (_, byte) => byte.toString(2).replaceAll('0', '').length);

function offsetIn(digits: Buffer, unitBits = 1): number {
  const offset = Number(requireInteger(digits, BAD_OFFSET)) * unitBits;
  if (offset < 0 || offset >= 2 ** 32) throw new ReplyError(BAD_OFFSET);
  return offset;
}

/** Bits beyond the end are 0. */
function bitAt(value: Buffer, offset: number): number {
  return ((value[Math.floor(offset / 8)] ?? 0) >> (7 - (offset & 7))) & 1;
}

function putBit(value: Buffer, offset: number, bit: number): void {
  if (bitAt(value, offset) !== bit) value[offset >>> 3] = (value[offset >>> 3] as number) ^ (0x80 >> (offset & 7));
}

/** Edits a copy of the value, padded to `bits` bits. An unchanged value is not written, so WATCH notices nothing. */
function change(keyspace: Keyspace, id: string, bits: number, edit: (value: Buffer) => Reply): Reply {
  const before = keyspace.string(id) ?? empty;
  if (bits > limits.valueBytesMax * 8) throw new ReplyError(TOO_LONG);
  const value = Buffer.concat([before], Math.max(before.length, Math.ceil(bits / 8)));
  const reply = edit(value);
  if (!value.equals(before)) keyspace.set(id, value);
  return reply;
}

function getbit(keyspace: Keyspace, call: Call): Reply {
  const offset = offsetIn(call.bytes(2));
  return bitAt(keyspace.string(call.key) ?? empty, offset);
}

function setbit(keyspace: Keyspace, call: Call): Reply {
  const offset = offsetIn(call.bytes(2));
  if (!/^[01]$/.test(call.word(3))) throw new ReplyError('ERR bit is not an integer or out of range');
  return change(keyspace, call.key, offset + 1, (value) => {
    const before = bitAt(value, offset);
    putBit(value, offset, call.number(3));
    return before;
  });
}

/** Reads `[start [end [BYTE|BIT]]]`. Returns the string, the first bit of that range, and the bit after its last. */
function rangeIn(keyspace: Keyspace, call: Call, at: number): [value: Buffer, from: number, to: number] {
  const given = call.args.length - at;
  const [start, end] = [given > 0 ? call.number(at) : 0, given > 1 ? call.number(at + 1) : -1];
  if (given > 3 || (given === 3 && !/^(BYTE|BIT)$/.test(call.word(at + 2)))) throw new ReplyError(SYNTAX_ERROR);
  const value = keyspace.string(call.key) ?? empty;
  workOf(keyspace, call).step(value.length);
  const unitBits = call.word(at + 2) === 'BIT' ? 1 : 8;
  const offsetOf = (index: number): number => Math.max(0, index * unitBits + (index < 0 ? value.length * 8 : 0));
  return [value, offsetOf(start), Math.min(offsetOf(end) + unitBits, value.length * 8)];
}

function bitcount(keyspace: Keyspace, call: Call): Reply {
  let [value, from, to] = rangeIn(keyspace, call, 2);
  if (call.args.length > 3 && call.number(2) < 0 && call.number(2) > call.number(3)) return 0;
  let count = 0;
  for (; from < to && from % 8 > 0; from += 1) count += bitAt(value, from);
  for (; from + 8 <= to; from += 8) count += onesInByte[value[from >>> 3] as number] as number;
  for (; from < to; from += 1) count += bitAt(value, from);
  return count;
}

function bitpos(keyspace: Keyspace, call: Call): Reply {
  const bit = call.number(2);
  if (bit !== 0 && bit !== 1) throw new ReplyError('ERR The bit argument must be 1 or 0.');
  const [value, from, to] = rangeIn(keyspace, call, 3);
  if (!keyspace.has(call.key)) return bit === 0 ? 0 : -1;
  const byteWithout = bit === 0 ? 0xff : 0;
  for (let offset = from; offset < to; offset += 1) {
    if (value[offset >>> 3] === byteWithout) offset |= 7;
    else if (bitAt(value, offset) === bit) return offset;
  }
  // Without an `end` argument, the string counts as padded with zeros, so a search for 0 finds the first padding bit.
  return bit === 0 && from < to && call.args.length < 5 ? to : -1;
}

function combine(words: Int32Array, operand: Int32Array, operator: string): void {
  const [isAnd, isOr] = [operator === 'AND', operator === 'OR'];
  for (let at = 0; at < operand.length; at += 1) {
    const left = words[at] as number;
    const right = operand[at] as number;
    words[at] = isAnd ? left & right : isOr ? left | right : left ^ right;
  }
}

function bitop(keyspace: Keyspace, call: Call): Reply {
  const operator = call.word(1);
  if (!/^(AND|OR|XOR|NOT)$/.test(operator)) throw new ReplyError(SYNTAX_ERROR);
  if (operator === 'NOT' && call.keys.length > 2)
    throw new ReplyError('ERR BITOP NOT must be called with a single source key.');
  const work = workOf(keyspace, call);
  const sources = call.keys.slice(1).map((id) => work.visit(keyspace.string(id) ?? empty));
  const length = sources.reduce((longest, source) => Math.max(longest, source.length), 0);
  const shortest = sources.reduce((least, source) => Math.min(least, source.length), length);
  const [words, operand] = [new Int32Array(Math.ceil(length / 4)), new Int32Array(Math.ceil(length / 4))];
  // NOT is XOR with ones.
  const result = Buffer.from(words.buffer, 0, length).fill(0xff, 0, /AND|NOT/.test(operator) ? shortest : 0);
  for (const source of sources) {
    const padded = operand.subarray(0, Math.ceil(source.length / 4)).fill(0, -1);
    source.copy(new Uint8Array(operand.buffer));
    combine(words, padded, operator);
    work.step(source.length);
  }
  if (length === 0) keyspace.delete(call.key);
  else keyspace.set(call.key, result, null);
  return length;
}

function* fieldsIn(call: Call): Generator<Field> {
  let overflow = 'WRAP';
  for (let at = 2, words = 0; at < call.args.length; at += words) {
    const action = call.word(at);
    words = fieldWords[action] ?? Number.POSITIVE_INFINITY;
    if (at + words > call.args.length) throw new ReplyError(SYNTAX_ERROR);
    if (action === 'OVERFLOW') {
      overflow = call.word(at + 1);
      if (!/^(WRAP|SAT|FAIL)$/.test(overflow)) throw new ReplyError('ERR Invalid OVERFLOW type specified');
      continue;
    }
    const [type, position] = [call.bytes(at + 1).toString('latin1'), call.bytes(at + 2)];
    const [isSigned, width] = [type.startsWith('i'), Number(type.slice(1))];
    if (!/^[iu][1-9]\d?$/.test(type) || width > (isSigned ? 64 : 63)) throw new ReplyError(BAD_TYPE);
    const offset = position[0] === '#'.charCodeAt(0) ? offsetIn(position.subarray(1), width) : offsetIn(position);
    yield { action, isSigned, width, offset, overflow, operand: action === 'GET' ? 0n : call.integer(at + 3) };
  }
}

function applyField(value: Buffer, { action, isSigned, width, offset, operand, overflow }: Field): Reply {
  const wrap = isSigned ? BigInt.asIntN : BigInt.asUintN;
  let bits = 0n;
  for (let i = 0; i < width; i += 1) bits = (bits << 1n) | BigInt(bitAt(value, offset + i));
  const before = wrap(width, bits);
  if (action === 'GET') return before;
  // As in Redis, SET reads a negative operand for an unsigned field as a huge 64-bit number, so SAT gives the maximum.
  const exact = action === 'SET' ? wrap(64, operand) : before + operand;
  let after = wrap(width, exact);
  if (after !== exact && overflow === 'FAIL') return null;
  const max = (1n << BigInt(isSigned ? width - 1 : width)) - 1n;
  if (after !== exact && overflow === 'SAT') after = exact > max ? max : wrap(width, max + 1n);
  for (let i = 0; i < width; i += 1) putBit(value, offset + i, Number((after >> BigInt(width - 1 - i)) & 1n));
  return action === 'SET' ? before : after;
}

function bitfield(keyspace: Keyspace, call: Call): Reply {
  const work = workOf(keyspace, call);
  const fields: Field[] = [];
  let writtenBits = 0;
  for (const field of fieldsIn(call)) {
    work.step();
    fields.push(field);
    if (field.action !== 'GET') writtenBits = Math.max(writtenBits, field.offset + field.width);
  }
  const apply = (value: Buffer): Reply => work.map(fields, (field) => applyField(value, field));
  if (writtenBits === 0) return apply(keyspace.string(call.key) ?? empty);
  if (call.isRead) throw new ReplyError('ERR BITFIELD_RO only supports the GET subcommand');
  return change(keyspace, call.key, writtenBits, apply);
}

export const bitmaps: readonly KeyCommand[] = [
  { ...readsKey, name: 'getbit', arity: 3, run: getbit },
  { ...writesKey, name: 'setbit', arity: 4, run: setbit },
  { ...readsMembers, name: 'bitcount', arity: -2, run: bitcount },
  { ...readsMembers, name: 'bitpos', arity: -3, run: bitpos },
  { ...writesMembers, name: 'bitop', arity: -4, keys: [2, -1, 1], run: bitop },
  { ...writesMembers, name: 'bitfield', arity: -2, run: bitfield },
  { ...readsMembers, name: 'bitfield_ro', arity: -2, run: bitfield },
];
