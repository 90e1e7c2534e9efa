/** Redis glob patterns, matched bytewise: `*`, `?`, `[a-z]`, `[^a]`, and `\` as the escape. */

import { Abort } from '../execution/interruptions.ts';
import { ReplyError } from '../protocol/reply.ts';

const segmentBytesMax = 1_024;
/** Matching blocks the node. This many steps take about 100 ms. */
export const stepsMax = 20_000_000;
/** The budget that each searched key adds. An ordinary pattern takes one or two steps per byte. */
const stepsPerKey = 1_024;
const stepsPerByte = 32;
const star = 0x2a;
const QUESTION_MARK = 0x3f;
const open = 0x5b;
const close = 0x5d;
const backslash = 0x5c;
const caret = 0x5e;
const dash = 0x2d;

/** Limits the segment after each star, because it is compared at every offset of a key. @throws {ReplyError} */
export function checkPattern(pattern: Buffer): void {
  let starAt = Number.POSITIVE_INFINITY;
  let isInClass = false;
  for (let at = 0; at < pattern.length; at += 1) {
    if (pattern[at] === backslash) at += 1;
    else if (isInClass && pattern[at] !== close && pattern[at + 1] === dash) at += 2;
    else if (pattern[at] === open || pattern[at] === close) isInClass = pattern[at] === open;
    else if (pattern[at] === star && !isInClass) starAt = at;
    if (at - starAt > segmentBytesMax) {
      throw new ReplyError(`ERR pattern is too long: at most ${segmentBytesMax} bytes may follow each '*'`);
    }
  }
}

/** The literal prefix of all matching keys. */
export function literalStart(pattern: Buffer): Buffer {
  const start: number[] = [];
  for (let at = 0; at < pattern.length; at += 1) {
    let byte = pattern[at] ?? 0;
    if (byte === star || byte === QUESTION_MARK || byte === open) break;
    if (byte === backslash && at + 1 < pattern.length) byte = pattern[++at] ?? 0;
    start.push(byte);
  }
  return Buffer.from(start);
}

/** Bounds the steps of one request. */
export class MatchBudget {
  #left = stepsMax;

  /** @throws {Abort} */
  readonly spend = (steps: number): void => {
    this.#left -= steps;
    if (this.#left >= 0) return;
    throw new Abort('ERR the pattern is too expensive to match, and nothing was written: use a shorter one');
  };

  /** Refills the budget for each key, so that a search may take time in proportion to its keys. @throws {Abort} */
  matchesKey(pattern: Buffer, key: Buffer): boolean {
    this.#left = Math.min(stepsMax, this.#left + stepsPerKey + stepsPerByte * key.length);
    return matches(pattern, key, this.spend);
  }
}

/**
 * Takes O(pattern × key) steps, because it backtracks only to the last star.
 * @param spend receives the steps taken, at least before each backtrack. It may throw.
 */
export function matches(pattern: Buffer, key: Buffer, spend?: (steps: number) => void): boolean {
  let spentAt = 0;
  let at = 0;
  let keyAt = 0;
  let starAt = -1;
  let starKeyAt = 0;
  while (keyAt < key.length) {
    if (pattern[at] === star) {
      starAt = at++;
      starKeyAt = keyAt;
      continue;
    }
    const end = at < pattern.length ? endOfMatch(pattern, at, key[keyAt] ?? 0) : -(at + 1);
    if (end >= 0) {
      at = end;
      keyAt += 1;
      continue;
    }
    spend?.(1 - end - spentAt);
    if (starAt < 0) return false;
    at = starAt + 1;
    spentAt = at;
    keyAt = ++starKeyAt;
  }
  while (pattern[at] === star) at += 1;
  spend?.(1 + at - spentAt);
  return at >= pattern.length;
}

/** The offset after the pattern element at `at`, negated if the byte does not match. */
function endOfMatch(pattern: Buffer, at: number, byte: number): number {
  const sign = pattern[at];
  if (sign === QUESTION_MARK) return at + 1;
  if (sign === open) return endOfClass(pattern, at + 1, byte);
  const literal = sign === backslash && at + 1 < pattern.length ? at + 1 : at;
  return pattern[literal] === byte ? literal + 1 : -(literal + 1);
}

function endOfClass(pattern: Buffer, from: number, byte: number): number {
  const isNot = pattern[from] === caret;
  let at = isNot ? from + 1 : from;
  let isIn = false;
  while (at < pattern.length && pattern[at] !== close) {
    if (pattern[at] === backslash && at + 1 < pattern.length) at += 1;
    else if (pattern[at + 1] === dash && at + 2 < pattern.length) {
      const [left = 0, right = 0] = [pattern[at], pattern[at + 2]];
      if (byte >= Math.min(left, right) && byte <= Math.max(left, right)) isIn = true;
      at += 3;
      continue;
    }
    if (pattern[at] === byte) isIn = true;
    at += 1;
  }
  return isIn === isNot ? -(at + 1) : at + 1;
}
