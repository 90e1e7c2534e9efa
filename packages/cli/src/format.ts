/** Formats times and untrusted text for display. */
import { durationUnits } from '@holdfast/base';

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

/** Escapes the terminal and bidirectional controls that `JSON.stringify` leaves. JSON still parses to the same value. */
export function escapeUnicodeControls(text: string): string {
  return text.replace(/[\u007f-\u009f\u2028\u2029\p{Bidi_Control}]/gu, escaped);
}

function escaped(character: string): string {
  const known = { '\t': '\\t', '\n': '\\n', '\r': '\\r' }[character];
  return known ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
