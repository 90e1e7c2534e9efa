/** Who sent a write that can end a session, and why. The log carries both, and the history and the events show them. */
import { excerpt, utf8Bytes } from './bytes/text.ts';
import { invalid } from './errors.ts';
import { limits } from './limits/limits.ts';

export interface Actor {
  /** The name of the caller's token, or `root` or `local`. The node that has authenticated the caller sets it. */
  readonly by: string;
  /** The caller's own text, which nothing verifies. */
  readonly reason: string | null;
}

/** Control characters, line breaks, halves of surrogate pairs, and the characters that reorder the text around them. */
const unprintable = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}\uFEFF]/gu;
const HINT = `give 1 to ${limits.reasonBytesMax} bytes of printable text on one line, or no reason`;

/** @throws {RequestError} VALIDATION */
export function checkReason(reason: string): void {
  if (typeof reason !== 'string') throw invalid('the reason is not text', HINT);
  if (reason.trim() === '') throw invalid('the reason is empty', HINT);
  const sizeBytes = utf8Bytes(reason);
  if (sizeBytes > limits.reasonBytesMax) throw invalid(`the reason has ${sizeBytes} bytes`, HINT);
  if (reason.search(unprintable) >= 0) throw invalid(`the reason ${excerpt(reason)} is not printable`, HINT);
}

/** Makes any text a valid reason, for a caller whose deletion must not fail. Undefined if nothing is left of it. */
export function cleanReason(text: string): string | undefined {
  let reason = '';
  let sizeBytes = 0;
  for (const character of text.replace(unprintable, ' ').trimStart()) {
    sizeBytes += utf8Bytes(character);
    if (sizeBytes > limits.reasonBytesMax) break;
    reason += character;
  }
  return reason.trimEnd() || undefined;
}
