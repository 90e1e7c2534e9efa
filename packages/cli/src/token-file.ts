/** Secrets come from files that only their owner can change, never from the command line. */
import { stat } from 'node:fs/promises';
import { decodeText } from '@holdfast/api-json';
import { isRequestError, isSameAuthCode, RequestError, tokenNameOf } from '@holdfast/protocol';
import { openFile, reasonOf } from '@holdfast/storage';
import { checkSecretFile } from '@holdfast/storage/key-file';
import { usageError } from './parse.ts';

const TOKEN_BYTES_MAX = 4_096;

/** Likely mistakes. They are not corrected, because a root secret may contain any text. */
const mistakes: readonly (readonly [pattern: RegExp, description: string])[] = [
  [/\0/, 'NUL characters, as in UTF-16'],
  [/^#.*[\r\n]|\s#/, 'a comment'],
  [/^["'`“‘].*["'`”’]$/s, 'quotes'],
  [/^(export )?[A-Z_]*(TOKEN|SECRET|PASSWORD)[A-Z_]*\s*[=:]/i, 'the name of a variable'],
  [/\r/, 'a Windows line end (CRLF) between its lines'],
  [/\p{Cf}/u, 'an invisible character'],
  [/^hft\..*\s/, 'a space or a second line'],
  [/.hft\.[^.]+\.[0-9a-f]{64}|^hft\.[^.]+\.[0-9a-f]{64}./s, 'text beside the token'],
];

/** Says what looks wrong in the secret that was read from `path`, without quoting it. */
export function likelyMistake(path: string, secret: Uint8Array): string | undefined {
  const text = new TextDecoder().decode(secret);
  const [, mistake] = mistakes.find(([pattern]) => pattern.test(text)) ?? [];
  return mistake && `the token file ${path} contains ${mistake}; all of its text is used as the secret`;
}

/**
 * Reads a token, ignoring surrounding whitespace and a byte-order mark.
 * @param warn called if the file is too widely readable, or seems to contain more than the secret
 * @throws {RequestError} VALIDATION: unreadable, writable by others, not UTF-8, empty, or too long
 */
export async function readToken(path: string, warn: (warning: string) => void, hint: string): Promise<Uint8Array> {
  try {
    await using file = await openFile(path);
    const stats = await file.stat();
    const { refusal, warning } = checkSecretFile(path, stats);
    if (refusal !== undefined) throw usageError(`the token file ${path}: ${refusal.problem}`, refusal.hint);
    const { size } = stats;
    if (size > TOKEN_BYTES_MAX)
      throw usageError(`the token file ${path} is larger than ${TOKEN_BYTES_MAX} bytes`, hint);
    // Invalid UTF-8 is rejected, because lossy decoding could map two secrets to the same text.
    const token = decodeText(await file.readFile(), `the token file ${path}`).trim();
    if (token === '') throw usageError(`the token file ${path} is empty`, hint);
    const secret = new TextEncoder().encode(token);
    for (const text of [warning, likelyMistake(path, secret)]) if (text !== undefined) warn(text);
    return secret;
  } catch (error) {
    if (error instanceof RequestError) throw error;
    throw usageError(
      `cannot read the token file ${path}: ${reasonOf(error)}`,
      isDenied(error) ? accessHint(hint === CLIENT_HINT) : hint,
    );
  }
}

/** The current secret and, during a rotation, the next. */
export type Secrets = readonly [current: Uint8Array] | readonly [current: Uint8Array, next: Uint8Array];

/**
 * Reads a token file and, during a rotation, the next secret from `FILE.next`. One file could not hold both on separate
 * lines, because a secret may itself span lines.
 * @param hint tells the user how to obtain the file's contents
 * @throws {RequestError} VALIDATION
 */
export async function readSecrets(
  path: string,
  warn: (warning: string) => void,
  hint: string = CLIENT_HINT,
): Promise<Secrets> {
  const nextPath = `${path}.next`;
  // Read FILE.next first, so that a concurrent rename to FILE cannot hide the new secret.
  const next = await readToken(nextPath, warn, hint).catch(async (error: unknown) => {
    const stats = await stat(nextPath).catch(() => undefined);
    if (stats !== undefined && stats.size > 0) throw error;
    return undefined;
  });
  const current = await readToken(path, warn, hint);
  return next === undefined || isSameAuthCode(current, next) ? [current] : [current, next];
}

/**
 * @throws {RequestError} VALIDATION if the file is unusable, or holds a client's token, which as the root secret would
 *   give that client all rights
 */
export async function readRootSecrets(path: string, warn: (warning: string) => void): Promise<Secrets> {
  const secrets = await readSecrets(path, warn, ROOT_SECRET_HINT);
  const at = secrets.findIndex((secret) => tokenNameOf(secret) !== null);
  if (at < 0) return secrets;
  throw usageError(`${path}${at > 0 ? '.next' : ''} contains a client token`, "a node needs the cluster's root secret");
}

/** Makes a likely mistake in the token file the hint of a refused login. */
export function withLikelyCause(error: unknown, path: string, [secret]: Secrets): unknown {
  const hint = likelyMistake(path, secret);
  if (hint === undefined || !isRequestError(error) || error.failure.code !== 'NOT_AUTHORISED') return error;
  return new RequestError({ ...error.failure, hint }, { cause: error });
}

const CLIENT_HINT = "specify a file that contains a token, or a copy of the cluster's root secret";
const ROOT_SECRET_HINT =
  "copy the cluster's root secret to this file; only for a new cluster, generate it once with: openssl rand -hex 32";

function isDenied(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'EACCES';
}

/**
 * The hint for an unreadable token file. Clients are not told to chown it, because a node that shares the file would
 * lose access.
 */
function accessHint(isClient: boolean): string {
  if (isClient) return 'run the command with sudo, or specify a token file that this user can read';
  // The hint uses the numeric ID, because a container's user may have no name on the host.
  return `run this as the file's owner, or, if the current user is the service's own, give it the file with chown ${process.getuid?.()}`;
}
