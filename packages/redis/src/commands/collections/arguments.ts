/** Arguments that the commands of several collection types share. */
import { ReplyError } from '../../protocol/reply.ts';
import type { Call } from '../call.ts';
import { SYNTAX_ERROR } from '../expiry-options.ts';
import { INTEGER_MAX, INTEGER_MIN, integerIn } from '../numbers-in-text.ts';

/** Excludes `to`, which is never less than `from`. */
export interface RankRange {
  readonly from: number;
  readonly to: number;
}

export const BAD_KEY_COUNT = 'ERR numkeys should be greater than 0';
export const NEGATIVE_LIMIT = "ERR LIMIT can't be negative";

export function integerAtLeast(call: Call, at: number, min: number, message: string): number {
  const value = integerIn(call.bytes(at));
  if (value === undefined || value < min) throw new ReplyError(message);
  return Number(value);
}

/** An integer whose negation also fits in 64 bits. */
export function signedCount(call: Call, at: number): bigint {
  const value = call.integer(at);
  if (value !== INTEGER_MIN) return value;
  throw new ReplyError(`ERR value is out of range, value must between ${-INTEGER_MAX} and ${INTEGER_MAX}`);
}

/** The optional count of LPOP, SPOP, ZPOPMIN and the like. */
export function popCount(call: Call): number | undefined {
  if (call.args.length > 3) throw new ReplyError(SYNTAX_ERROR);
  return call.args.length === 2 ? undefined : integerAtLeast(call, 2, 0, 'ERR value is out of range, must be positive');
}

export function isSecondOf(call: Call, at: number, words: readonly [string, string]): boolean {
  const index = words.indexOf(call.word(at));
  if (index < 0) throw new ReplyError(SYNTAX_ERROR);
  return index === 1;
}

/** The arguments of LMPOP and ZMPOP. */
export function multiPopOptions(call: Call, ends: readonly [string, string]): { isLast: boolean; count: number } {
  const at = 2 + integerAtLeast(call, 1, 1, BAD_KEY_COUNT);
  const isLast = isSecondOf(call, at, ends);
  const hasCount = call.args.length > at + 2 && call.word(at + 1) === 'COUNT';
  const count = hasCount ? integerAtLeast(call, at + 2, 1, 'ERR count should be greater than 0') : 1;
  if (call.args.length > at + (hasCount ? 3 : 1)) throw new ReplyError(SYNTAX_ERROR);
  return { isLast, count };
}

/** Converts Redis's inclusive `start` and `stop` indexes to a rank range. Negative indexes count from the end. */
export function rangeOfIndexes(start: number, stop: number, size: number): RankRange {
  const from = Math.min(size, start < 0 ? Math.max(0, size + start) : start);
  return { from, to: Math.max(from, Math.min(size, (stop < 0 ? size + stop : stop) + 1)) };
}

/** Skips `offset` ranks from one end and keeps `count`, or all if that is negative. */
export function limitRange({ from, to }: RankRange, offset: number, count: number, isReverse: boolean): RankRange {
  const skipped = Math.min(offset, to - from);
  const kept = Math.min(count < 0 ? to : count, to - from - skipped);
  const start = isReverse ? to - skipped - kept : from + skipped;
  return { from: start, to: start + kept };
}
