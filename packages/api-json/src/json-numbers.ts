/** Finds numbers in JSON text that a double cannot hold, which `JSON.parse` would silently change. */

export interface LostNumber {
  /** The number as written in the text. */
  readonly literal: string;
  /** The value that would be stored instead. */
  readonly stored: number;
  /** The number's position in the document: `$` for the root, then `.name`, `["odd name"]` or `[index]`. */
  readonly path: string;
}

/** A fast pre-check: every number that `findLostNumber` reports matches this pattern, and most documents do not. */
const suspicious = /\d{16}|\d[eE][+-]?\d/;
const number = /-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/**
 * Returns the first number that overflows, underflows to zero, or is an integer that would change. Fractions may be
 * rounded to the nearest double, as usual.
 * @param text valid JSON
 */
export function findLostNumber(text: string): LostNumber | undefined {
  if (!suspicious.test(text)) return undefined;
  /** The current key or index in each enclosing object or array. */
  const open: (string | number)[] = [];
  let isName = false;
  let at = 0;
  while (at < text.length) {
    const character = text[at];
    if (character === '"') {
      const end = endOfString(text, at);
      if (isName) open[open.length - 1] = text.slice(at, end);
      isName = false;
      at = end;
      continue;
    }
    if (character === '-' || (character !== undefined && character >= '0' && character <= '9')) {
      number.lastIndex = at;
      const literal = number.exec(text)?.[0] ?? character;
      const stored = Number(literal);
      if (!survives(literal, stored)) return { literal, stored, path: pathOf(open) };
      at += literal.length;
      continue;
    }
    if (character === '{') open.push('');
    else if (character === '[') open.push(0);
    else if (character === '}' || character === ']') open.pop();
    const top = open.at(-1);
    if (character === ',' && typeof top === 'number') open[open.length - 1] = top + 1;
    if (character === '{' || character === ',') isName = typeof top === 'string';
    at += 1;
  }
  return undefined;
}

/** Returns the offset after the closing quote of the string that begins at `start`. */
function endOfString(text: string, start: number): number {
  for (let quote = text.indexOf('"', start + 1); quote >= 0; quote = text.indexOf('"', quote + 1)) {
    let backslashes = 0;
    while (text[quote - 1 - backslashes] === '\\') backslashes += 1;
    if (backslashes % 2 === 0) return quote + 1;
  }
  return text.length;
}

function survives(literal: string, stored: number): boolean {
  if (!Number.isFinite(stored)) return false;
  const written = decimalOf(literal);
  if (written.digits === '') return true;
  if (stored === 0) return false;
  if (written.exponent < 0) return true;
  const kept = decimalOf(String(stored));
  return kept.digits === written.digits && kept.exponent === written.exponent;
}

/** Normalizes a number to `digits * 10^exponent`, ignoring its sign: -0.0120 gives '12' and -3. Zero has no digits. */
function decimalOf(literal: string): { digits: string; exponent: number } {
  const [mantissa = '', power = '0'] = literal.replace(/^-/, '').toLowerCase().split('e');
  const [whole = '', fraction = ''] = mantissa.split('.');
  const digits = `${whole}${fraction}`.replace(/^0+/, '');
  // A loop, because /0+$/ takes quadratic time on long runs of zeros.
  let end = digits.length;
  while (digits[end - 1] === '0') end -= 1;
  return { digits: digits.slice(0, end), exponent: Number(power) - fraction.length + digits.length - end };
}

function pathOf(open: readonly (string | number)[]): string {
  return `$${open.map((step) => (typeof step === 'number' ? `[${step}]` : nameStep(step))).join('')}`;
}

function nameStep(quoted: string): string {
  const name: unknown = JSON.parse(quoted);
  return typeof name === 'string' && /^[A-Za-z_]\w*$/.test(name) ? `.${name}` : `[${quoted}]`;
}
