import { setText, textAt, uint16At } from './in-place.ts';
import type { Codec } from './parts.ts';
import { pooledBytes } from './pooled-bytes.ts';
import { utf8Bytes } from './text.ts';

/** MessagePack type bytes. */
const tokens = { pair: 0x92, shortText: 0xa0, text8: 0xd9, null: 0xc0, false: 0xc2, true: 0xc3, uint32: 0xce } as const;
const SHORT_TEXT_BYTES_MAX = 31;

type Setting = boolean | number | null;

/**
 * A fast codec for requests of a session ID and one setting, such as a TTL. It handles the common encodings directly,
 * and leaves all others, including malformed ones, to `general`.
 *
 * `general` cannot replace it. Under `withLegacyText`, only this codec keeps an ID's leading byte order mark, and
 * replaying a `touch` from an old log must find the same session as before.
 * @param make builds the request, or returns undefined if the setting has the wrong type
 */
export function idRequest<R extends { readonly id: string }>(
  general: Codec<R>,
  settingOf: (request: R) => Setting,
  make: (id: string, setting: Setting) => R | undefined,
): Codec<R> {
  return {
    encode: (request) => write(request.id, settingOf(request)) ?? general.encode(request),
    decode: (bytes, what) => read(bytes, make) ?? general.decode(bytes, what),
  };
}

function write(id: string, setting: Setting): Uint8Array | undefined {
  const idBytes = utf8Bytes(id);
  if (idBytes > 0xff || (setting !== null && typeof setting !== 'boolean')) return undefined;
  const from = idBytes <= SHORT_TEXT_BYTES_MAX ? 2 : 3;
  const bytes = pooledBytes(from + idBytes + 1);
  bytes[0] = tokens.pair;
  bytes[1] = from === 2 ? tokens.shortText + idBytes : tokens.text8;
  bytes[2] = idBytes;
  bytes[setText(bytes, from, id)] = setting === null ? tokens.null : setting ? tokens.true : tokens.false;
  return bytes;
}

function read<R>(bytes: Uint8Array, make: (id: string, setting: Setting) => R | undefined): R | undefined {
  if (bytes.length < 3 || bytes[0] !== tokens.pair) return undefined;
  const token = bytes[1] as number;
  const isShort = token >= tokens.shortText && token <= tokens.shortText + SHORT_TEXT_BYTES_MAX;
  if (!isShort && token !== tokens.text8) return undefined;
  const from = isShort ? 2 : 3;
  const to = from + (isShort ? token - tokens.shortText : (bytes[2] as number));
  const setting = lastSettingAt(bytes, to);
  if (setting === undefined) return undefined;
  const id = textAt(bytes, from, to);
  return id === undefined ? undefined : make(id, setting);
}

function lastSettingAt(bytes: Uint8Array, at: number): Setting | undefined {
  const token = bytes[at];
  if (token === tokens.uint32 && at + 5 === bytes.length) {
    return uint16At(bytes, at + 1) * 65_536 + uint16At(bytes, at + 3);
  }
  if (at + 1 !== bytes.length) return undefined;
  if (token === tokens.null) return null;
  return token === tokens.true || token === tokens.false ? token === tokens.true : undefined;
}
