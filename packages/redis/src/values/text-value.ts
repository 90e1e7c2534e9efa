/** Converts between Redis strings and MessagePack. UTF-8 is stored as text, for tools to show; the rest as binary. */
import { isUtf8 } from 'node:buffer';
import { decodeStored, legacyLimits, limits, pooledBytes, stringHeadBytes, textHead } from '@holdfast/protocol';

/**
 * The longest MessagePack header. The header counts toward the value size limit for text, but not for binary. Text
 * within this many bytes of the limit is stored as binary, so that its header cannot push it over the limit.
 */
const HEAD_BYTES_MAX = 5;

export function encodeText(bytes: Uint8Array): Uint8Array {
  const { length } = bytes;
  const isText =
    !isJustWithin(legacyLimits.valueBytesMax, length) && !isJustWithin(limits.valueBytesMax, length) && isUtf8(bytes);
  return withHead(isText ? textHead(length) : bytesHead(length), bytes);
}

export function encodeString(text: string): Uint8Array {
  const bytes = Buffer.from(text);
  return withHead(textHead(bytes.length), bytes);
}

function withHead(head: readonly number[], bytes: Uint8Array): Uint8Array {
  const value = pooledBytes(head.length + bytes.length);
  value.set(head);
  value.set(bytes, head.length);
  return value;
}

function isJustWithin(bytesMax: number, length: number): boolean {
  return length > bytesMax - HEAD_BYTES_MAX && length <= bytesMax;
}

function bytesHead(length: number): readonly number[] {
  if (length <= 0xff) return [0xc4, length];
  if (length <= 0xffff) return [0xc5, length >>> 8, length & 0xff];
  return [0xc6, length >>> 24, (length >>> 16) & 0xff, (length >>> 8) & 0xff, length & 0xff];
}

/** The bytes of a value that is text or bytes, as a view; undefined for any other. */
export function textIn(value: Uint8Array): Uint8Array | undefined {
  const headBytes = stringHeadBytes(value[0] ?? 0xc0);
  return headBytes === undefined ? undefined : value.subarray(headBytes);
}

/** Returns any value as a Redis string. Numbers and objects stored by non-Redis clients become JSON. */
export function decodeText(value: Uint8Array): Buffer {
  const headBytes = stringHeadBytes(value[0] ?? 0xc0);
  if (headBytes === undefined) return nativeText(decodeStored(value));
  return Buffer.from(value.buffer, value.byteOffset + headBytes, value.length - headBytes);
}

export function nativeText(value: unknown): Buffer {
  if (value instanceof Uint8Array) return Buffer.from(value);
  if (value instanceof Date) return Buffer.from(String(value.toJSON()));
  if (typeof value !== 'object') return Buffer.from(String(value));
  return Buffer.from(JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? String(part) : part)));
}

/** The items of a MessagePack array, as Latin-1 strings. Undefined unless all are text or binary. */
export function textsIn(array: Uint8Array): Set<string> | undefined {
  const bytes = Buffer.from(array.buffer, array.byteOffset, array.length);
  const texts = new Set<string>();
  let at = bytes[0] === 0xdd ? 5 : bytes[0] === 0xdc ? 3 : 1;
  while (at < bytes.length) {
    const token = bytes[at] ?? 0xc0;
    const headBytes = stringHeadBytes(token);
    if (headBytes === undefined || at + headBytes > bytes.length) return undefined;
    const start = at + headBytes;
    at = start + (headBytes === 1 ? token & 0x1f : bytes.readUIntBE(at + 1, headBytes - 1));
    texts.add(bytes.toString('latin1', start, at));
  }
  return at === bytes.length ? texts : undefined;
}
