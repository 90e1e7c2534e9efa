/** Doubles as Redis 7.2 parses and prints them. */

const TEXT_BYTES_MAX = 5_119;
const decimal = /^[+-]?(\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const hexadecimal = /^[+-]?0x(?=\.?[\da-f])([\da-f]*)(?:\.([\da-f]*))?(?:p([+-]?\d+))?$/i;
const infinite = /^[+-]?inf(?:inity)?$/i;

/** A score, increment or weight. Undefined for NaN, overflow, underflow and anything that is not a number. */
export function parseDouble(bytes: Buffer): number | undefined {
  return bytes.length > TEXT_BYTES_MAX ? undefined : parse(bytes.toString('latin1'), true);
}

/** Like C's `strtod`: it skips leading white space, stops at a NUL byte, and reads empty text as 0. */
export function parseDoubleLeniently(bytes: Buffer, checksRange: boolean): number | undefined {
  const [text = ''] = bytes.toString('latin1', 0, TEXT_BYTES_MAX + 1).split('\0', 1);
  if (text.length > TEXT_BYTES_MAX) return undefined;
  return text === '' ? 0 : parse(text.replace(/^[ \t-\r]+/, ''), checksRange);
}

function parse(text: string, checksRange: boolean): number | undefined {
  let digits = decimal.exec(text)?.[1];
  let value = Number(text);
  if (digits === undefined) {
    const sign = text.startsWith('-') ? -1 : 1;
    if (infinite.test(text)) return sign * Number.POSITIVE_INFINITY;
    const [, whole, fraction = '', exponent = '0'] = hexadecimal.exec(text) ?? [];
    if (whole === undefined) return undefined;
    digits = whole + fraction;
    const power = Number(exponent) - 4 * fraction.length;
    // Multiply in two halves, because `2 ** power` can overflow or underflow although the result does not.
    const half = Math.trunc(power / 2);
    value = sign * (Number(`0x${digits}`) * 2 ** half * 2 ** (power - half) || 0);
  }
  const isOutOfRange = !Number.isFinite(value) || (value === 0 && /[^0.]/.test(digits));
  return checksRange && isOutOfRange ? undefined : value;
}

/** The shortest text that parses to the same value. Integers up to 2^62 are written in full. */
export function formatDouble(value: number): string {
  if (Number.isSafeInteger(value)) return Object.is(value, -0) ? '-0' : String(value);
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf';
  if (value < 0) return `-${formatDouble(-value)}`;
  if (Number.isInteger(value) && value <= 2 ** 62) return String(BigInt(value));
  const scientific = value.toExponential();
  const [digits = '', exponent] = scientific.replace('.', '').split('e');
  const decimals = digits.length - 1 - Number(exponent);
  if (decimals <= 0) return decimals > -8 ? digits + '0'.repeat(-decimals) : scientific;
  return decimals < 7 || Math.abs(Number(exponent)) < 4 ? String(value) : scientific;
}
