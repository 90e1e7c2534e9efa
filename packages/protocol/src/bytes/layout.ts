/** Reads and writes strings, tags and integers in request and response bodies that do not use MessagePack. */
import { tooLarge } from '../errors.ts';
import { float64At, setText, textAt } from './in-place.ts';
import { malformed } from './pack.ts';

/** The UTF-8 size of a string, which must fit a u8 or u16 length prefix. @throws {RequestError} TOO_LARGE */
export function layoutBytes(what: string, text: string, sizeBytesMax: 0xff | 0xffff): number {
  const sizeBytes = text === '' ? 0 : Buffer.byteLength(text);
  if (sizeBytes > sizeBytesMax) throw tooLarge(what, sizeBytes, sizeBytesMax);
  return sizeBytes;
}

/** The encoded size of the tags, including their length prefixes. @throws {RequestError} TOO_LARGE */
export function tagsBytes(tags: readonly string[]): number {
  if (tags.length > 0xff) {
    throw tooLarge('the list of tags', tags.length, 0xff);
  }
  let total = 0;
  for (const tag of tags) total += 1 + layoutBytes('a tag', tag, 0xff);
  return total;
}

/** Writes each tag after a u8 length. Returns where they end. */
export function writeTags(body: Uint8Array, start: number, tags: readonly string[]): number {
  let at = start;
  for (const tag of tags) {
    const length = setText(body, at + 1, tag) - at - 1;
    body[at] = length;
    at += 1 + length;
  }
  return at;
}

/** @throws {RequestError} VALIDATION */
export function readTags(
  body: Uint8Array,
  start: number,
  count: number,
  what: string,
): { tags: string[]; end: number } {
  const tags: string[] = [];
  let at = start;
  for (let left = count; left > 0; left -= 1) {
    const end = at + 1 + (body[at] ?? 0);
    if (end > body.length) throw malformed(what, 'it ends too early');
    tags.push(readText(body, at + 1, end, what));
    at = end;
  }
  return { tags, end: at };
}

/** @throws {RequestError} VALIDATION */
export function readText(body: Uint8Array, from: number, to: number, what: string): string {
  const decoded = textAt(body, from, to);
  if (decoded === undefined) throw malformed(what, 'a text is not UTF-8');
  return decoded;
}

/** @throws {RequestError} VALIDATION */
export function readInteger(body: Uint8Array, at: number, name: string, what: string): number {
  const value = float64At(body, at);
  if (!Number.isSafeInteger(value)) throw malformed(what, `${name} is not a whole number`);
  return value;
}
