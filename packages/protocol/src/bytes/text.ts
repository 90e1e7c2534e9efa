/** UTF-8 helpers, and quoting for error messages. */
import { TextDecoder } from 'node:util';

/** The UTF-8 size of `text`. A lone surrogate counts as three bytes, like the U+FFFD that replaces it. */
export function utf8Bytes(text: string): number {
  return Buffer.byteLength(text, 'utf8');
}

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Decodes UTF-8; undefined if the bytes are invalid. */
export function textOfBytes(bytes: Uint8Array): string | undefined {
  try {
    return strict.decode(bytes);
  } catch {
    return undefined;
  }
}

/** Truncates and quotes untrusted text for an error message. */
export function excerpt(text: string, charactersMax = 40): string {
  const cut = text.length > charactersMax ? `${text.slice(0, charactersMax)}…` : text;
  return JSON.stringify(cut);
}

/**
 * Formats a path such as `cart.items[3].when` for error messages, eliding the middle of a long one.
 * @param path field names and array indexes, outermost first
 */
export function fieldPath(path: readonly (string | number)[]): string {
  const segments = path.map((segment, i) => {
    if (typeof segment === 'number') return `[${segment}]`;
    if (!/^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u.test(segment) || segment.length > 40) return `[${excerpt(segment)}]`;
    return i === 0 ? segment : `.${segment}`;
  });
  if (segments.length > 12) segments.splice(6, segments.length - 12, '…');
  return segments.join('');
}
