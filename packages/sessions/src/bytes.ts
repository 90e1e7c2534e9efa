/** Byte helpers, and conversions between strings and UTF-8. */

import { viewOf } from '@holdfast/base';
import { setText, textAt } from '@holdfast/protocol';

/** ASCII IDs up to this length are hashed without being encoded first. */
export const SHORT_TEXT_MAX = 512;

/**
 * The ID of a hidden record (a collection's page or cleanup job) is this byte followed by ASCII. The byte never occurs
 * in UTF-8, so no client can name such a record. In strings it is a lone surrogate, which session IDs cannot contain.
 */
export const HIDDEN_ID_BYTE = 0xff;
const HIDDEN_ID_CODE = 0xd800;
export const HIDDEN_ID_PREFIX = String.fromCharCode(HIDDEN_ID_CODE);

export function isHiddenId(id: string): boolean {
  // Check the second code unit too, because the characters U+10000 to U+103FF begin with the same surrogate.
  return id.charCodeAt(0) === HIDDEN_ID_CODE && id.charCodeAt(1) < 0x80;
}

function setHiddenId(bytes: Uint8Array, id: string): number {
  bytes[0] = HIDDEN_ID_BYTE;
  for (let i = 1; i < id.length; i++) bytes[i] = id.charCodeAt(i);
  return id.length;
}

/** Caches the UTF-8 encoding of the most recently encoded string. */
class LastText {
  bytes = new Uint8Array(4_096);
  view = viewOf(this.bytes);
  length = 0;
  #text = '';

  of(text: string): Utf8 {
    if (text === this.#text) return this;
    if (text.length * 3 > this.bytes.length) {
      this.bytes = new Uint8Array(text.length * 3);
      this.view = viewOf(this.bytes);
    }
    this.length = isHiddenId(text) ? setHiddenId(this.bytes, text) : setText(this.bytes, 0, text);
    this.#text = text;
    return this;
  }
}

interface Utf8 {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  readonly length: number;
}

const lastText = new LastText();
const lastId = new LastText();

/** UTF-8 of `text` in a shared buffer: use it before the next call. */
export function utf8(text: string): Utf8 {
  return lastText.of(text);
}

/** Like `utf8`, with a separate buffer for IDs, because a command encodes its session's ID many times. */
export function utf8OfId(id: string): Utf8 {
  return lastId.of(id);
}

export function utf8Length(text: string): number {
  return utf8(text).length;
}

export function utf8Copy(text: string): Uint8Array {
  const { bytes, length } = utf8(text);
  return bytes.slice(0, length);
}

/** Decodes UTF-8, and maps a leading `HIDDEN_ID_BYTE` to `HIDDEN_ID_PREFIX`. @throws {TypeError} for invalid UTF-8 */
export function textOf(bytes: Uint8Array, from = 0, to = bytes.length): string {
  const isHidden = to - from > 1 && bytes[from] === HIDDEN_ID_BYTE;
  const text = textAt(bytes, isHidden ? from + 1 : from, to);
  if (text === undefined) throw new TypeError('the bytes are not UTF-8');
  return isHidden ? HIDDEN_ID_PREFIX + text : text;
}

/** The first key after all keys that begin with `prefix`. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 0xff) length -= 1;
  const end = prefix.slice(0, length);
  if (length > 0) end[length - 1] = (end[length - 1] ?? 0) + 1;
  return end;
}
