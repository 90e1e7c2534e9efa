/**
 * The binary layout shared by bodies that hold a session. The head begins with u8 format, u8 flags, u16 ID length, u16
 * user length and u8 tag count. After the head come the ID, the user, each tag with a u8 length, and the data.
 */

import { setText, setUint16, uint16At } from '../../bytes/in-place.ts';
import { layoutBytes, readTags, readText, tagsBytes, writeTags } from '../../bytes/layout.ts';
import { malformed } from '../../bytes/pack.ts';
import { pooledBytes } from '../../bytes/pooled-bytes.ts';

export interface LabelledLayout {
  readonly format: number;
  /** The size of the head. From byte 7 on, it holds numbers specific to the kind of body. */
  readonly headBytes: number;
  /** The bitwise OR of all known flags. */
  readonly flagsMax: number;
  /** The flag that is set if the session has a user. */
  readonly userFlag: number;
}

export interface Labelled {
  readonly id: string;
  readonly user: string | null;
  readonly tags: readonly string[];
  readonly data: Uint8Array;
}

/**
 * Encodes the shared fields. The caller must fill in the rest of the head, from byte 7 on.
 * @param set the flags, except `userFlag`
 * @throws {RequestError} TOO_LARGE if an ID, user or tag overflows its length field
 */
export function writeLabelled(layout: LabelledLayout, set: number, { id, user, tags, data }: Labelled): Uint8Array {
  const { format, headBytes, userFlag } = layout;
  const idBytes = layoutBytes('the session id', id, 0xffff);
  const userBytes = user === null ? 0 : layoutBytes('the user', user, 0xffff);
  const body = pooledBytes(headBytes + idBytes + userBytes + tagsBytes(tags) + data.length);
  body[0] = format;
  body[1] = set | (user === null ? 0 : userFlag);
  setUint16(body, 2, idBytes);
  setUint16(body, 4, userBytes);
  body[6] = tags.length;
  setText(body, headBytes, id);
  if (user !== null) setText(body, headBytes + idBytes, user);
  const dataAt = writeTags(body, headBytes + idBytes + userBytes, tags);
  if (data.length > 0) body.set(data, dataAt);
  return body;
}

/** `data` is a view on `body`. @throws {RequestError} VALIDATION */
export function readLabelled(
  layout: LabelledLayout,
  body: Uint8Array,
  what: string,
): Labelled & { readonly set: number } {
  const { format, headBytes, flagsMax, userFlag } = layout;
  if (body.length < headBytes) throw malformed(what, 'it ends too early');
  if (body[0] !== format) throw malformed(what, `its format is ${body[0]}`);
  const set = body[1] ?? 0;
  if (set > flagsMax) throw malformed(what, `its flags are ${set}`);
  const idEnd = headBytes + uint16At(body, 2);
  const userEnd = idEnd + uint16At(body, 4);
  if (userEnd > body.length) throw malformed(what, 'it ends too early');
  const { tags, end } = readTags(body, userEnd, body[6] ?? 0, what);
  return {
    set,
    id: readText(body, headBytes, idEnd, what),
    user: (set & userFlag) === 0 ? null : readText(body, idEnd, userEnd, what),
    tags,
    data: body.subarray(end),
  };
}
