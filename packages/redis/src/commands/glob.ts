/** Patterns of keys: `*`, `?`, `[a-z]`, `[^a]`, and `\` before a character that means itself. Bytes, whatever they mean. */

import { ReplyError } from '../protocol/reply.ts';

const segmentBytesMax = 1_024;
const star = 0x2a;
const question = 0x3f;
const open = 0x5b;
const close = 0x5d;
const backslash = 0x5c;
const caret = 0x5e;
const dash = 0x2d;

/** What follows a star is compared at every offset of a key, so its length bounds the cost. @throws {ReplyError} */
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

/** What every key begins with that matches. */
export function literalStart(pattern: Buffer): Buffer {
  const start: number[] = [];
  for (let at = 0; at < pattern.length; at += 1) {
    let byte = pattern[at] ?? 0;
    if (byte === star || byte === question || byte === open) break;
    if (byte === backslash && at + 1 < pattern.length) byte = pattern[++at] ?? 0;
    start.push(byte);
  }
  return Buffer.from(start);
}

/** Takes no more steps than pattern and key are long, multiplied: only the last star is tried again. */
export function matches(pattern: Buffer, key: Buffer, onRetry?: () => void): boolean {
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
    const end = at < pattern.length ? endOfMatch(pattern, at, key[keyAt] ?? 0) : -1;
    if (end >= 0) {
      at = end;
      keyAt += 1;
    } else if (starAt >= 0) {
      onRetry?.();
      at = starAt + 1;
      keyAt = ++starKeyAt;
    } else return false;
  }
  while (pattern[at] === star) at += 1;
  return at >= pattern.length;
}

/** Where the pattern goes on behind what stands for this byte; -1 when it does not. */
function endOfMatch(pattern: Buffer, at: number, byte: number): number {
  const sign = pattern[at];
  if (sign === question) return at + 1;
  if (sign === open) return endOfClass(pattern, at + 1, byte);
  const literal = sign === backslash && at + 1 < pattern.length ? at + 1 : at;
  return pattern[literal] === byte ? literal + 1 : -1;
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
  return isIn === isNot ? -1 : at + 1;
}
