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
const headerBytes = 5;
const sharedBytesMax = 1_024;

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
  for (let at = 4; at < bytes.length; ) {
    const end = at + 4 + bytes.readUInt32LE(at);
    const arg = bytes.subarray(at + 4, end);
    // A short argument that is stored must not keep a long one in memory.
    args.push(bytes.length > sharedBytesMax && 2 * arg.length < bytes.length ? Buffer.from(arg) : arg);
    at = end;
  }
  return args;
}

/** Decodes the flat list of strings and integers that the functions of `prelude.ts` return. */
export function decodeList(bytes: Buffer): (Buffer | bigint)[] {
  if (bytes[0] !== tag.array) throw new Error(`the Lua prelude failed: ${bytes.subarray(headerBytes)}`);
  const items: (Buffer | bigint)[] = [];
  for (let at = headerBytes; at < bytes.length; ) {
    const start = at + headerBytes;
    const end = start + bytes.readUInt32LE(at + 1);
    items.push(bytes[at] === tag.integer ? bytes.readBigInt64LE(start) : bytes.subarray(start, end));
    at = end;
  }
  return items;
}

/** Returns pieces: a reply that repeats a large value is not assembled outside the VM's bounded memory. */
export function encodeReply(reply: Reply, isResp3: boolean, parts: Uint8Array[] = []): Uint8Array[] {
  const header = (type: number, length: number): void => {
    const bytes = Buffer.allocUnsafe(headerBytes);
    bytes.writeUInt32LE(length, bytes.writeUInt8(type));
    parts.push(bytes);
  };
  const scalar = (type: number, value: string | Uint8Array): void => {
    const bytes = typeof value === 'string' ? Buffer.from(value) : value;
    header(type, bytes.length);
    parts.push(bytes);
  };
  const list = (type: number, items: readonly Reply[]): void => {
    header(type, type === tag.map ? items.length / 2 : items.length);
    for (const item of items) encodeReply(item, isResp3, parts);
  };
  if (typeof reply === 'string' || reply instanceof Uint8Array) scalar(tag.bulk, reply);
  else if (typeof reply === 'number' || typeof reply === 'bigint') {
    const bytes = Buffer.allocUnsafe(8);
    // BigInt arithmetic is slow, and most integers are small.
    if (reply >= 0 && reply < 2 ** 32) bytes.writeUInt32LE(0, bytes.writeUInt32LE(Number(reply)));
    else bytes.writeBigInt64LE(BigInt(reply));
    scalar(tag.integer, bytes);
  } else if (reply instanceof DoubleReply && isResp3) {
    const bytes = Buffer.allocUnsafe(8);
    bytes.writeDoubleLE(reply.value);
    scalar(tag.double, bytes);
  } else if (reply instanceof DoubleReply) scalar(tag.bulk, formatDouble(reply.value));
  else if (reply instanceof Status) scalar(tag.status, reply.text);
  else if (reply instanceof ReplyError) scalar(tag.error, reply.message);
  else if (Array.isArray(reply)) list(tag.array, reply);
  else if (reply instanceof MapReply) list(isResp3 ? tag.map : tag.array, isResp3 ? reply.items : reply.inResp2);
  else if (reply instanceof SetReply) list(isResp3 ? tag.set : tag.array, reply.items);
  else if (reply instanceof PairsReply) list(tag.array, isResp3 ? reply.pairs : reply.pairs.flat());
  else if (reply instanceof VerbatimText && isResp3) scalar(tag.verbatim, `\x03\0\0\0txt${reply.text}`);
  else if (reply instanceof VerbatimText) scalar(tag.bulk, reply.text);
  else header(tag.null, 0);
  return parts;
}
