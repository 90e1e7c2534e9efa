/** The binary formats of `lua-redis-wasm`: argument lists and tagged values, little-endian. */
import { formatDouble } from '../protocol/doubles.ts';
import {
  DoubleReply,
  MapReply,
  PairsReply,
  type Reply,
  ReplyError,
  SetReply,
  Status,
  VerbatimText,
} from '../protocol/reply.ts';

const tag = {
  null: 0,
  integer: 1,
  bulk: 2,
  array: 3,
  status: 4,
  error: 5,
  double: 8,
  map: 9,
  set: 10,
  verbatim: 12,
} as const;
const HEADER_BYTES = 5;
const SHARED_BYTES_MAX = 1_024;
const smallIntegers = [0, 1].map(int64);

export function encodeArguments(args: readonly Buffer[]): Buffer {
  const bytes = Buffer.allocUnsafe(args.reduce((sum, arg) => sum + 4 + arg.length, 4));
  let at = bytes.writeUInt32LE(args.length);
  for (const arg of args) {
    bytes.set(arg, bytes.writeUInt32LE(arg.length, at));
    at += 4 + arg.length;
  }
  return bytes;
}

export function decodeArguments(bytes: Buffer): Buffer[] {
  const args: Buffer[] = [];
  for (let at = 4; at < bytes.length;) {
    const end = at + 4 + bytes.readUInt32LE(at);
    const arg = bytes.subarray(at + 4, end);
    // Copy an argument that is a small part of a large buffer, or storing it would keep the whole buffer in memory.
    args.push(bytes.length > SHARED_BYTES_MAX && 2 * arg.length < bytes.length ? Buffer.from(arg) : arg);
    at = end;
  }
  return args;
}

/** Decodes the flat list of strings and integers that the functions of `prelude.ts` return. */
export function decodeList(bytes: Buffer): (Buffer | bigint)[] {
  if (bytes[0] !== tag.array) throw new Error(`the Lua prelude failed: ${bytes.subarray(HEADER_BYTES)}`);
  const items: (Buffer | bigint)[] = [];
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = HEADER_BYTES; at < bytes.length;) {
    const start = at + HEADER_BYTES;
    const end = start + bytes.readUInt32LE(at + 1);
    items.push(bytes[at] === tag.integer ? view.getBigInt64(start, true) : bytes.subarray(start, end));
    at = end;
  }
  return items;
}

/** Raw bytes, or a value's header packed into a number: `length * 16 + tag`. */
export type Chunk = Uint8Array | number;

export function sizeOfChunks(chunks: readonly Chunk[]): number {
  return chunks.reduce<number>((sum, chunk) => sum + (typeof chunk === 'number' ? HEADER_BYTES : chunk.length), 0);
}

export function writeChunks(chunks: readonly Chunk[], memory: Buffer, start: number): void {
  let at = start;
  for (const chunk of chunks) {
    if (typeof chunk === 'number') {
      memory[at] = chunk % 16;
      at = memory.writeUInt32LE(Math.floor(chunk / 16), at + 1);
    } else {
      memory.set(chunk, at);
      at += chunk.length;
    }
  }
}

/**
 * Encodes a reply as chunks. A reply may repeat a large value many times, so the chunks are joined only inside the VM,
 * whose memory is limited.
 */
export function encodeReply(reply: Reply, isResp3: boolean, to: Chunk[] = []): Chunk[] {
  if (typeof reply === 'string' || reply instanceof Uint8Array) scalar(tag.bulk, reply, to);
  else if (typeof reply === 'number' || typeof reply === 'bigint')
    scalar(tag.integer, smallIntegers[Number(reply)] ?? int64(reply), to);
  else if (reply === null) to.push(tag.null);
  else if (Array.isArray(reply)) list(tag.array, reply, isResp3, to);
  else if (reply instanceof DoubleReply && isResp3) {
    const bytes = Buffer.allocUnsafe(8);
    bytes.writeDoubleLE(reply.value);
    scalar(tag.double, bytes, to);
  } else if (reply instanceof DoubleReply) scalar(tag.bulk, formatDouble(reply.value), to);
  else if (reply instanceof Status) scalar(tag.status, reply.text, to);
  else if (reply instanceof ReplyError) scalar(tag.error, reply.message, to);
  else if (reply instanceof MapReply)
    list(isResp3 ? tag.map : tag.array, isResp3 ? reply.items : reply.inResp2, isResp3, to);
  else if (reply instanceof SetReply) list(isResp3 ? tag.set : tag.array, reply.items, isResp3, to);
  else if (reply instanceof PairsReply) list(tag.array, isResp3 ? reply.pairs : reply.inResp2, isResp3, to);
  else if (reply instanceof VerbatimText && isResp3) scalar(tag.verbatim, `\x03\0\0\0txt${reply.text}`, to);
  else if (reply instanceof VerbatimText) scalar(tag.bulk, reply.text, to);
  else to.push(tag.null);
  return to;
}

function scalar(type: number, value: string | Uint8Array, to: Chunk[]): void {
  const bytes = typeof value === 'string' ? Buffer.from(value) : value;
  to.push(16 * bytes.length + type, bytes);
}

function list(type: number, items: readonly Reply[], isResp3: boolean, to: Chunk[]): void {
  to.push(16 * (type === tag.map ? items.length / 2 : items.length) + type);
  for (const item of items) encodeReply(item, isResp3, to);
}

function int64(value: number | bigint): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  // BigInt arithmetic is slow, and most integers are small.
  if (value >= 0 && value < 2 ** 32) bytes.writeUInt32LE(0, bytes.writeUInt32LE(Number(value)));
  else bytes.writeBigInt64LE(BigInt(value));
  return bytes;
}
