/**
 * Node.js reads arguments as UTF-8 and puts one same mark in the place of what is not. Two ids in another encoding would
 * become one session.
 */
import { textOfBytes } from '@holdfast/protocol';
import { usageError } from './parse.ts';

const mark = '\ufffd';

/**
 * @param argv arguments as Node.js has read them
 * @param commandLine of this process as the system has it, each word ended by a zero; undefined where that is not known
 * @throws {RequestError} VALIDATION for an argument that is not UTF-8
 */
export function refuseOtherEncodings(argv: readonly string[], commandLine: () => Uint8Array | undefined): void {
  if (!argv.some((argument) => argument.includes(mark))) return;
  const words = wordsOf(commandLine()).slice(-argv.length);
  for (const [i, argument] of argv.entries()) {
    const word = words[i];
    // The mark may have been typed.
    if (!argument.includes(mark) || (word !== undefined && textOfBytes(word) !== undefined)) continue;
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
