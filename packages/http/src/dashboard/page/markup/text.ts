/** Prepares stored text for display. */

/** A longer part of a key is taken for a random ID. */
const PLAIN_CHARACTERS_MAX = 16;
const KEY_CHARACTERS_MAX = 64;
const INDENTATION_MAX = 32;

/** Escapes control characters, which could hide or reorder text. */
export function visible(text: string): string {
  return text.replace(/[\p{Cc}\p{Bidi_Control}]/gu, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Quotation marks reveal the white space around a name, and set a numeric one apart. */
export function quoted(text: string): string {
  return `“${visible(text)}”`;
}

/** Leaves enough of a key to recognize it, but not to use it: `session:Zk3v…9Qh1`. */
export function shortened(key: string): string {
  const short = key
    .split(':')
    .map((part) => (part.length > PLAIN_CHARACTERS_MAX ? `${part.slice(0, 4)}…${part.slice(-4)}` : part))
    .join(':');
  return visible(short.length > KEY_CHARACTERS_MAX ? `${short.slice(0, KEY_CHARACTERS_MAX)}…` : short);
}

/** Indents a value. A string that holds a JSON object or array, as Redis applications store, is shown as that. */
export function formatted(value: unknown): string {
  const json = typeof value === 'string' && isJsonText(value) ? value : JSON.stringify(value);
  let depth = 0;
  const newLine = (step: number): string => {
    depth += step;
    return `\n${'  '.repeat(Math.min(depth, INDENTATION_MAX))}`;
  };
  // Parsing would round large numbers, so only the white space between tokens changes.
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[{[]\s*[}\]]|[{}[\],:]|\s+/g, (token) => {
    if (token.startsWith('"')) return visible(token);
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine(0);
    return token === ':' ? ': ' : token.replace(/\s/g, '');
  });
}

function isJsonText(text: string): boolean {
  try {
    return /^\s*[{[]/.test(text) && typeof JSON.parse(text) === 'object';
  } catch {
    return false;
  }
}
