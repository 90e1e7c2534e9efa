/** Sizes and soundness of text. */
import { TextDecoder } from 'node:util';

/** UTF-8 bytes of `text`. A lone surrogate counts three, as its replacement would. */
export function utf8Bytes(text: string): number {
  return Buffer.byteLength(text, 'utf8');
}

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Text of UTF-8 bytes; undefined when they are not UTF-8. */
export function textOfBytes(bytes: Uint8Array): string | undefined {
  try {
    return strict.decode(bytes);
  } catch {
    return undefined;
  }
}

/** A piece of unknown text, short enough and plain enough to stand in a message. */
export function excerpt(text: string, charactersMax = 40): string {
  const cut = text.length > charactersMax ? `${text.slice(0, charactersMax)}…` : text;
  return JSON.stringify(cut);
}

/**
 * `cart.items[3].when`, for messages; long ones without their middle.
 * @param path names of fields and places in lists, the outermost first
 */
export function fieldPath(path: readonly (string | number)[]): string {
  const places = path.map((place, i) => {
    if (typeof place === 'number') return `[${place}]`;
    if (!/^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u.test(place) || place.length > 40) return `[${excerpt(place)}]`;
    return i === 0 ? place : `.${place}`;
  });
  if (places.length > 12) places.splice(6, places.length - 12, '…');
  return places.join('');
}
