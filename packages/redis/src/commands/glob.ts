/** Redis glob patterns, matched bytewise: `*`, `?`, `[a-z]`, `[^a]`, and `\` as the escape. */

import { endOfMatch, globSigns } from '@holdfast/protocol';
import { Abort } from '../execution/interruptions.ts';
import { ReplyError } from '../protocol/reply.ts';

const SEGMENT_BYTES_MAX = 1_024;
/** Limits the comparison steps of pattern matching, which blocks the node. This many take about 100 ms. */
export const STEPS_MAX = 20_000_000;
/** Each searched key adds these steps to the `MatchBudget`. An ordinary pattern takes one or two steps per byte. */
const STEPS_PER_KEY = 1_024;
const STEPS_PER_BYTE = 32;
const { STAR, QUESTION_MARK, OPEN, CLOSE, BACKSLASH, DASH } = globSigns;

/** Limits the segment after each star, because it is compared at every offset of a key. @throws {ReplyError} */
export function checkPattern(pattern: Buffer): void {
  let starAt = Number.POSITIVE_INFINITY;
  let isInClass = false;
  for (let at = 0; at < pattern.length; at += 1) {
    if (pattern[at] === BACKSLASH) at += 1;
    else if (isInClass && pattern[at] !== CLOSE && pattern[at + 1] === DASH) at += 2;
    else if (pattern[at] === OPEN || pattern[at] === CLOSE) isInClass = pattern[at] === OPEN;
    else if (pattern[at] === STAR && !isInClass) starAt = at;
    if (at - starAt > SEGMENT_BYTES_MAX) {
      throw new ReplyError(`ERR pattern is too long: at most ${SEGMENT_BYTES_MAX} bytes may follow each '*'`);
    }
  }
}

/** The literal prefix of all matching keys. */
export function literalStart(pattern: Buffer): Buffer {
  const start: number[] = [];
  for (let at = 0; at < pattern.length; at += 1) {
    let byte = pattern[at] ?? 0;
    if (byte === STAR || byte === QUESTION_MARK || byte === OPEN) break;
    if (byte === BACKSLASH && at + 1 < pattern.length) byte = pattern[++at] ?? 0;
    start.push(byte);
  }
  return Buffer.from(start);
}

/** Limits the pattern-matching work of one command or page of keys. */
export class MatchBudget {
  #left = STEPS_MAX;

  /** @throws {Abort} */
  readonly spend = (steps: number): void => {
    this.#left -= steps;
    if (this.#left >= 0) return;
    throw new Abort('ERR the pattern is too expensive to match, and nothing was written: use a shorter one');
  };

  /** Matches one key, after refilling the budget, so that the allowed work grows with the keys searched. @throws {Abort} */
  matchesKey(pattern: Buffer, key: Buffer): boolean {
    this.#left = Math.min(STEPS_MAX, this.#left + STEPS_PER_KEY + STEPS_PER_BYTE * key.length);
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
    if (pattern[at] === STAR) {
      starAt = at++;
      starKeyAt = keyAt;
      if (at === pattern.length) break;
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
  while (pattern[at] === STAR) at += 1;
  spend?.(1 + at - spentAt);
  return at >= pattern.length;
}
