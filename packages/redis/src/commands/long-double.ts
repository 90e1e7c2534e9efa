/** The arithmetic of INCRBYFLOAT: Redis on x86-64 uses `long double`, whose significand has 64 bits. */
import { ReplyError } from '../protocol/reply.ts';

/** A finite value is an exact fraction. */
type LongDouble = { readonly numerator: bigint; readonly denominator: bigint } | 'infinite';

const SIGNIFICAND_BITS = 64;
const EXPONENT_MAX = 16_384;
const EXPONENT_MIN = -16_445;
const DECIMALS = 17;
const TEXT_BYTES_MAX = 5_119;
const decimal = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;
const hexadecimal = /^([+-]?)0x(?=\.?[\da-f])([\da-f]*)(?:\.([\da-f]*))?(?:p([+-]?\d+))?$/i;

/** Undefined for text that is not a number, or is out of range. */
export function parseLongDouble(bytes: Buffer): LongDouble | undefined {
  if (bytes.length > TEXT_BYTES_MAX) return undefined;
  const text = bytes.toString('latin1');
  if (/^[+-]?inf(?:inity)?$/i.test(text)) return 'infinite';
  const hex = hexadecimal.exec(text);
  const [, sign, whole, fraction = '', exponent = '0'] = hex ?? decimal.exec(text) ?? [];
  if (whole === undefined) return undefined;
  const digits = BigInt(`${hex ? '0x' : ''}${whole}${fraction}`) * (sign === '-' ? -1n : 1n);
  const power = digits === 0n ? 0 : Number(exponent) - fraction.length * (hex ? 4 : 1);
  if (Math.abs(power) > 3 * EXPONENT_MAX) return undefined;
  const scale = (hex ? 2n : 10n) ** BigInt(Math.abs(power));
  return power < 0 ? nearest(digits, scale) : nearest(digits * scale, 1n);
}

/** The sum with at most 17 decimals and no exponent. @throws {ReplyError} unless it is finite */
export function sumText(a: LongDouble, b: LongDouble): string {
  const sum =
    a === 'infinite' || b === 'infinite'
      ? undefined
      : nearest(a.numerator * b.denominator + b.numerator * a.denominator, a.denominator * b.denominator);
  if (sum === undefined) throw new ReplyError('ERR increment would produce NaN or Infinity');
  const scaled = divide(sum.numerator * 10n ** BigInt(DECIMALS), sum.denominator);
  const digits = String(abs(scaled)).padStart(DECIMALS + 1, '0');
  const fraction = `.${digits.slice(-DECIMALS)}`.replace(/\.?0+$/, '');
  return `${scaled < 0n ? '-' : ''}${digits.slice(0, -DECIMALS)}${fraction}`;
}

function nearest(numerator: bigint, denominator: bigint): Exclude<LongDouble, 'infinite'> | undefined {
  if (numerator === 0n) return { numerator, denominator: 1n };
  let exponent = abs(numerator).toString(2).length - denominator.toString(2).length;
  if (abs(numerator) >> BigInt(exponent) >= denominator) exponent += 1;
  if (exponent > EXPONENT_MAX || exponent < EXPONENT_MIN) return undefined;
  const shift = BigInt(SIGNIFICAND_BITS - exponent);
  return shift > 0n
    ? { numerator: divide(numerator << shift, denominator), denominator: 1n << shift }
    : { numerator: divide(numerator, denominator << -shift) << -shift, denominator: 1n };
}

/** Rounds half to even. */
function divide(dividend: bigint, divisor: bigint): bigint {
  if (dividend < 0n) return -divide(-dividend, divisor);
  const quotient = dividend / divisor;
  return 2n * (dividend % divisor) + (quotient & 1n) > divisor ? quotient + 1n : quotient;
}

function abs(value: bigint): bigint {
  return value < 0n ? -value : value;
}
