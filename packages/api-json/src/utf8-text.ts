/** Strict UTF-8 decoding for user input. */
import { invalid, textOfBytes } from '@holdfast/protocol';

/**
 * @param source names the bytes in the error
 * @returns the text, a byte-order mark included
 * @throws {RequestError} VALIDATION naming the encoding
 */
export function decodeText(bytes: Uint8Array, source: string): string {
  const text = textOfBytes(bytes);
  if (text !== undefined) return text;
  const [first, second] = bytes;
  if ((first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff)) throw utf16Error(source);
  throw invalid(
    `${source} is not UTF-8 text`,
    'it may be Windows-1252 or another code page: save it as UTF-8, or convert it: iconv -f WINDOWS-1252 -t UTF-8 FILE',
  );
}

export function utf16Error(source: string): Error {
  return invalid(
    `${source} is UTF-16, not UTF-8 text`,
    'save it as UTF-8, or convert it: iconv -f UTF-16 -t UTF-8 FILE',
  );
}
