/**
 * The elements of a Redis glob pattern that match one byte: a literal, `?`, `[a-z]`, `[^a]`, and `\` as the escape.
 * Policies use them while the log is applied, so changing their meaning needs a new state machine version.
 */

const STAR = 0x2a;
const QUESTION_MARK = 0x3f;
const OPEN = 0x5b;
const CLOSE = 0x5d;
const BACKSLASH = 0x5c;
const CARET = 0x5e;
const DASH = 0x2d;

export const globSigns = { STAR, QUESTION_MARK, OPEN, CLOSE, BACKSLASH, DASH } as const;

/** The offset after the pattern element at `at`, negated if the byte does not match. */
export function endOfMatch(pattern: Buffer, at: number, byte: number): number {
  const sign = pattern[at];
  if (sign === QUESTION_MARK) return at + 1;
  if (sign === OPEN) return endOfClass(pattern, at + 1, byte);
  const literal = sign === BACKSLASH && at + 1 < pattern.length ? at + 1 : at;
  return pattern[literal] === byte ? literal + 1 : -(literal + 1);
}

function endOfClass(pattern: Buffer, from: number, byte: number): number {
  const isNot = pattern[from] === CARET;
  let at = isNot ? from + 1 : from;
  let isIn = false;
  while (at < pattern.length && pattern[at] !== CLOSE) {
    if (pattern[at] === BACKSLASH && at + 1 < pattern.length) at += 1;
    else if (pattern[at + 1] === DASH && at + 2 < pattern.length) {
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
