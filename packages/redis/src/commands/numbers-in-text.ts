/** Parses integers as Redis does: 64 bits, without spaces, a plus sign or leading zeros. */
import { textAt } from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';

const NOT_INTEGER = 'ERR value is not an integer or out of range';
export const NOT_FLOAT = 'ERR value is not a valid float';

export const INTEGER_MAX = 2n ** 63n - 1n;
export const INTEGER_MIN = -(2n ** 63n);
const pattern = /^(?:0|-?[1-9]\d{0,18})$/;

export function integerIn(bytes: Buffer): bigint | undefined {
  if (bytes.length > 20) return undefined;
  const text = textAt(bytes, 0, bytes.length) ?? '';
  if (!pattern.test(text)) return undefined;
  const value = BigInt(bytes.length <= 15 ? Number(text) : text);
  return value > INTEGER_MAX || value < INTEGER_MIN ? undefined : value;
}

/** @throws {ReplyError} */
export function requireInteger(bytes: Buffer | undefined, message = NOT_INTEGER): bigint {
  const value = bytes && integerIn(bytes);
  if (value === undefined) throw new ReplyError(message);
  return value;
}
