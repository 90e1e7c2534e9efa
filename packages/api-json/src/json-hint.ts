/** What to change in text that is almost JSON. */

const nextSteps: readonly (readonly [pattern: RegExp, hint: string])[] = [
  [/^```/, 'remove the lines of backquotes around it'],
  [/^(\/\/|\/\*|#)/, 'JSON has no comments: remove it'],
  [/^['‘’‚“”„«»`]/, 'names and text stand in straight double quotes: "text"'],
  [/^(NaN|-?Infinity|undefined|None|nil)\b/i, 'JSON has no such value: write null'],
  [/^true\b/i, 'write it in small letters: true'],
  [/^false\b/i, 'write it in small letters: false'],
  [/^\r?\n/, 'a string ends on its line: write \\n for a line end within it'],
  [/^\t/, 'write \\t for a tab within a string'],
  [/^[\u00a0\u2000-\u200b\u202f\u3000\ufeff]/, 'it only looks like a space: write a plain one'],
];

/**
 * @param offset of the place where `text` stops being JSON
 * @param otherwise when the place does not tell
 */
export function jsonHint(text: string, offset: number, otherwise: string): string {
  if (text.trim() === '') return 'it is empty: write null for nothing, "" for an empty text';
  if (offset >= text.length && /^\s*[[{]/.test(text)) return 'its end is missing: is that all of it?';
  const rest = text.slice(offset, offset + 20);
  const before = text.slice(Math.max(0, offset - 200), offset).trimEnd();
  if (/^[\]}]/.test(rest) && before.endsWith(',')) return 'remove the comma before it';
  return nextSteps.find(([pattern]) => pattern.test(rest))?.[1] ?? otherwise;
}
