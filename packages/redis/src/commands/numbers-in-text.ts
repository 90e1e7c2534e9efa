/** Parses integers as Redis does: 64 bits, without spaces, a plus sign or leading zeros. */
import { textAt } from '@holdfast/protocol';
import { ReplyError } from '../protocol/reply.ts';

const notInteger = 'ERR value is not an integer or out of range';
export const notFloat = 'ERR value is not a valid float';

export const integerMax = 2n ** 63n - 1n;
export const integerMin = -(2n ** 63n);
const pattern = /^(?:0|-?[1-9]\d{0,18})$/;

export function integerIn(bytes: Buffer): bigint | undefined {
  if (bytes.length > 20) return undefined;
  const text = textAt(bytes, 0, bytes.length) ?? '';
  if (!pattern.test(text)) return undefined;
  const value = BigInt(bytes.length <= 15 ? Number(text) : text);
  return value > integerMax || value < integerMin ? undefined : value;
}

/** @throws {ReplyError} */
export function requireInteger(bytes: Buffer | undefined, message = notInteger): bigint {
  const value = bytes && integerIn(bytes);
  if (value === undefined) throw new ReplyError(message);
  return value;
}
