/**
 * Rejects arguments that are not UTF-8. Node.js replaces their invalid bytes with U+FFFD, so two different IDs in
 * another encoding could otherwise name the same session.
 */
import { textOfBytes } from '@holdfast/protocol';
import { usageError } from './parse.ts';

const MARK = '\ufffd';

/**
 * @param argv the arguments as decoded by Node.js
 * @param commandLine returns the raw, NUL-terminated arguments of this process, or undefined if unavailable
 * @throws {RequestError} VALIDATION for an argument that is not UTF-8
 */
export function refuseOtherEncodings(argv: readonly string[], commandLine: () => Uint8Array | undefined): void {
  if (!argv.some((argument) => argument.includes(MARK))) return;
  const words = wordsOf(commandLine()).slice(-argv.length);
  for (const [i, argument] of argv.entries()) {
    const word = words[i];
    // A U+FFFD that the user really typed is valid.
    if (!argument.includes(MARK) || (word !== undefined && textOfBytes(word) !== undefined)) continue;
    throw usageError(
      `the argument "${argument}" is not UTF-8 text`,
      'switch the terminal or calling script to UTF-8; for binary data, use --raw with a pipe or @FILE',
    );
  }
}

function wordsOf(commandLine: Uint8Array = new Uint8Array()): Uint8Array[] {
  const words: Uint8Array[] = [];
  for (let start = 0, end = 0; start < commandLine.length; start = end + 1) {
    end = commandLine.indexOf(0, start);
    if (end < 0) end = commandLine.length;
    words.push(commandLine.subarray(start, end));
  }
  return words;
}
