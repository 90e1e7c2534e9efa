/** Parses user-supplied JSON, and rejects values that cannot be stored. */
import { invalid, limits, tooLarge } from '@holdfast/protocol';
import { jsonHint } from './json-hint.ts';
import { findLostNumber } from './json-numbers.ts';
import { findJsonProblem } from './json-problem.ts';
import { decodeText, utf16Error } from './utf8-text.ts';

const DEPTH_MAX = 200;

/**
 * @param bytes UTF-8, with an optional byte-order mark
 * @param source names the text in errors
 * @param otherwise the hint for syntax errors that have no specific one
 * @param sizeBytesMax the limit on the stored value
 * @throws {RequestError} VALIDATION, with line and column for a syntax error; TOO_LARGE
 */
export function readJson(
  bytes: Uint8Array,
  source: string,
  otherwise: string,
  sizeBytesMax: number = limits.commandBytesMax,
): unknown {
  // With a size limit above that of one stored value, the input may be a transaction holding several. Allow twice as
  // many items (JSON keys and values) then.
  const itemsMax = (sizeBytesMax > limits.valueBytesMax ? 2 : 1) * limits.valueItemsMax;
  if (bytes.length > Math.min(sizeBytesMax, itemsMax)) checkSize(bytes, source, sizeBytesMax, itemsMax);
  const text = decodeText(bytes, source).replace(/^\ufeff/, '');
  const value = parse(text, source, otherwise);
  checkStorable(value, source, 0);
  const lost = findLostNumber(text);
  if (lost === undefined) return value;
  throw invalid(
    `${source} contains the number ${truncate(lost.literal)} at ${truncate(lost.path)}, which would be stored as ${lost.stored}`,
    `store it as a string: "${truncate(lost.literal)}"`,
  );
}

/**
 * Rejects JSON that has too many items or is too large to store. It uses a lower bound for the stored size: one byte
 * per item, plus the length of the strings. This runs before parsing, because parsing millions of values would block
 * the node for seconds.
 */
function checkSize(json: Uint8Array, source: string, sizeBytesMax: number, itemsMax: number): void {
  let textBytes = 0;
  let items = 1;
  let isText = false;
  for (let at = 0; at < json.length; at += 1) {
    const byte = json[at];
    if (byte === quote) isText = !isText;
    else if (isText) {
      textBytes += 1;
      if (byte === backslash) at += json[at + 1] === unicode ? 5 : 1;
    } else if (byte === comma || byte === colon) items += 1;
    else if (byte === bracket && json[at + 1] !== closingBracket) items += 1;
  }
  if (textBytes + items > sizeBytesMax) throw tooLarge(source, textBytes + items, sizeBytesMax);
  if (items > itemsMax) throw invalid(`${source} has more than ${itemsMax} items`, 'split it over several keys');
}

const [quote, backslash, unicode, comma, colon, bracket, closingBracket] = Buffer.from('"\\u,:[]');

function parse(text: string, source: string, otherwise: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    const found = findJsonProblem(text) ?? { offset: text.length, problem: 'syntax error' };
    // A NUL suggests UTF-16, in which every second byte of ASCII text is 0. Valid JSON never contains one.
    if (text.includes('\0')) throw utf16Error(source);
    const before = text.slice(0, found.offset).split('\n');
    const where = `line ${before.length}, column ${(before.at(-1)?.length ?? 0) + 1} (position ${found.offset})`;
    throw invalid(`${source} is not valid JSON at ${where}: ${found.problem}`, jsonHint(text, found.offset, otherwise));
  }
}

/** Rejects excessive nesting, and unpaired surrogates, which UTF-8 cannot encode. */
function checkStorable(value: unknown, source: string, depth: number): void {
  if (typeof value === 'string') {
    if (value.isWellFormed()) return;
    throw invalid(
      `${source} contains an unpaired surrogate (\\ud800 to \\udfff)`,
      'complete the surrogate pair or remove it',
    );
  }
  if (typeof value !== 'object' || value === null) return;
  if (depth >= DEPTH_MAX) throw invalid(`${source} is nested deeper than ${DEPTH_MAX} levels`, 'store a flatter value');
  if (Array.isArray(value)) {
    for (const part of value) checkStorable(part, source, depth + 1);
    return;
  }
  for (const key of Object.keys(value)) {
    checkStorable(key, source, depth);
    checkStorable((value as Readonly<Record<string, unknown>>)[key], source, depth + 1);
  }
}

function truncate(text: string): string {
  return text.length <= 80 ? text : `${text.slice(0, 79)}…`;
}
