import { decodeNumber, encodeNumber } from '@holdfast/protocol';
import { encodeText } from './text-value.ts';

const [UINT64, INT64] = [0xcf, 0xd3];

/**
 * Encodes the result of an increment as text. But if a non-Redis client stored the old value as a number or bigint, the
 * result keeps that type. A whole number that a double cannot hold exactly then becomes a bigint.
 */
export function encodeSum(sum: Buffer, before: Uint8Array | undefined): Uint8Array {
  const token = before?.[0] ?? 0xc0;
  const isNumber = before !== undefined && ((token >= 0xca && token <= INT64) || decodeNumber(before) !== undefined);
  const text = sum.toString('latin1');
  if (!isNumber || !Number.isFinite(Number(text))) return encodeText(sum);
  const needsBigint = token === UINT64 || token === INT64 || !Number.isSafeInteger(Number(text));
  if (!needsBigint || text.includes('.') || BigInt.asIntN(64, BigInt(text)) !== BigInt(text)) {
    return encodeNumber(Number(text));
  }
  const bytes = Buffer.alloc(9, INT64);
  bytes.writeBigInt64BE(BigInt(text), 1);
  return bytes;
}
