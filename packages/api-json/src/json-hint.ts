/** Suggests fixes for common JSON syntax errors. */

const nextSteps: readonly (readonly [pattern: RegExp, hint: string])[] = [
  [/^```/, 'remove the Markdown code fence around the JSON'],
  [/^(\/\/|\/\*|#)/, 'remove the comment; JSON does not allow comments'],
  [/^['‘’‚“”„«»`]/, 'enclose keys and strings in straight double quotes: "text"'],
  [/^(NaN|-?Infinity|undefined|None|nil)\b/i, 'JSON does not support this value; use null'],
  [/^true\b/i, 'use lowercase: true'],
  [/^false\b/i, 'use lowercase: false'],
  [/^\r?\n/, 'escape line breaks inside a string as \\n'],
  [/^\t/, 'write \\t for a tab within a string'],
  [/^[\u00a0\u2000-\u200b\u202f\u3000\ufeff]/, 'replace this invisible character with an ordinary space'],
];

/**
 * @param offset the position of the syntax error in `text`
 * @param otherwise the hint to return if no specific one applies
 */
export function jsonHint(text: string, offset: number, otherwise: string): string {
  if (text.trim() === '') return 'the input is empty; use null for no value, or "" for an empty string';
  if (offset >= text.length && /^\s*[[{]/.test(text)) return 'check whether the input was truncated';
  const rest = text.slice(offset, offset + 20);
  const before = text.slice(Math.max(0, offset - 200), offset).trimEnd();
  if (/^[\]}]/.test(rest) && before.endsWith(',')) return 'remove the trailing comma';
  return nextSteps.find(([pattern]) => pattern.test(rest))?.[1] ?? otherwise;
}
