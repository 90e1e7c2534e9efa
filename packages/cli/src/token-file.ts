/** Secrets come from files that only their owner can change, never from the command line. */
import { open } from 'node:fs/promises';
import { decodeText } from '@holdfast/api-json';
import { RequestError } from '@holdfast/protocol';
import { reasonOf } from '@holdfast/storage';
import { checkSecretFile } from '@holdfast/storage/key-file';
import { usageError } from './parse.ts';

const tokenBytesMax = 4_096;

/**
 * Reads a token; spaces, line ends and a byte-order mark around it do not count.
 * @param warn hears of a file that others can read
 * @throws {RequestError} VALIDATION: unreadable, open to changes by others, not UTF-8, empty, or too long
 */
export async function readToken(path: string, warn: (warning: string) => void): Promise<Uint8Array> {
  try {
    await using file = await open(path);
    const stats = await file.stat();
    const { refusal, warning } = checkSecretFile(path, stats);
    if (refusal !== undefined) throw usageError(`the token file ${path}: ${refusal.problem}`, refusal.hint);
    const { size } = stats;
    if (size > tokenBytesMax) throw usageError(`the token file ${path} is larger than ${tokenBytesMax} bytes`, hint);
    // Two secrets must never become one: what is no text is refused, not read with gaps.
    const token = decodeText(await file.readFile(), `the token file ${path}`).trim();
    if (token === '') throw usageError(`the token file ${path} is empty`, hint);
    if (warning !== undefined) warn(warning);
    return new TextEncoder().encode(token);
  } catch (error) {
    if (error instanceof RequestError) throw error;
    throw usageError(`cannot read the token file ${path}: ${reasonOf(error)}`, isDenied(error) ? accessHint() : hint);
  }
}

const hint = 'put one line with the secret into it, such as the output of: openssl rand -hex 32';

function isDenied(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'EACCES';
}

/** Containers run as users that the machine outside may not know by name. */
function accessHint(): string {
  return `give it to the user that runs this, such as by chown ${process.getuid?.()}, or name a copy that it may read`;
}
