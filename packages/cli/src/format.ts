/** Formats times and untrusted text for display. */
import { durationUnits } from '@holdfast/base';

/** A spreadsheet takes a cell that begins with one of these signs for a formula, and may split a line at `,` and `;` too. */
const formulaStart = /((?:^|[,;])\s*)([=+\-@\uff1d\uff0b\uff0d\uff20])/g;
const signedNumber = /^[+-](inf|\d+(\.\d+)?(e[+-]\d+)?)$/;
/** The escapes of a backslash, a quote and the signs. */
const cellEscape = /\\u(005c|0022|003d|002b|002d|0040|ff1d|ff0b|ff0d|ff20)/g;

const units = ['d', 'h', 'm', 's'] as const;

/** `in 30m`, `2h ago`, `now`: one unit, rounded down. */
export function formatRelative(timeMs: number, nowMs: number): string {
  const distanceMs = Math.abs(timeMs - nowMs);
  const unit = units.find((name) => distanceMs >= durationUnits[name]);
  if (unit === undefined) return 'now';
  const amount = `${Math.floor(distanceMs / durationUnits[unit])}${unit}`;
  return timeMs > nowMs ? `in ${amount}` : `${amount} ago`;
}

/**
 * Makes text safe for a terminal and for one cell of a tab-separated line: control characters, also those that would
 * move the cursor or reorder text, become visible escapes.
 */
export function printable(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: finding them is its purpose
  return escapeUnicodeControls(text).replace(/[\u0000-\u001f]/g, escaped);
}

/** Escapes what the reader of a table would interpret: every quote, and the sign that would begin a formula. */
export function escapeCell(printed: string): string {
  return signedNumber.test(printed) ? printed : escapeSign(printed.replaceAll('"', escaped));
}

/** Escapes the backslash of whatever looks like an escape of `escapeCell`, so that `unescapeCell` restores the text. */
export function protectEscapes(text: string): string {
  return text.replace(cellEscape, '\\u005cu$1');
}

/** Reads an argument that a script may have taken from a table. */
export function unescapeCell(cell: string): string {
  return cell.replace(cellEscape, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
}

/** Like `escapeCell`, for a cell that must remain JSON of the same value. Only the quotes around strings are left. */
export function escapeJsonCell(json: string): string {
  const safe = json.replace(/\\./g, (pair) => (pair === '\\"' ? escaped('"') : pair));
  return safe.replace(/"([^"]*)"/g, (_, text: string) => `"${escapeSign(text)}"`);
}

/** Escapes the terminal and bidirectional controls that `JSON.stringify` leaves. JSON still parses to the same value. */
export function escapeUnicodeControls(text: string): string {
  return text.replace(/[\u007f-\u009f\u2028\u2029\p{Bidi_Control}]/gu, escaped);
}

function escapeSign(text: string): string {
  return text.replace(formulaStart, (_, before: string, sign: string) => before + escaped(sign));
}

function escaped(character: string): string {
  const known = { '\t': '\\t', '\n': '\\n', '\r': '\\r' }[character];
  return known ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
