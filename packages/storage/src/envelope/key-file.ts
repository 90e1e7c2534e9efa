import { randomBytes } from 'node:crypto';
import { readFile, rm, stat, truncate } from 'node:fs/promises';
import { openFile } from '../disk/open-file.ts';
import { errnoOf, isNoSpace, StorageError } from '../errors.ts';
import { MASTER_KEY_BYTES, MasterKey } from './keyring.ts';
import { checkSecretFile } from './secret-file.ts';

/** Re-exported for callers that only manage key files, and load nothing else of this package. */
export { describeStorageFailure, StorageError } from '../errors.ts';
export { checkSecretFile } from './secret-file.ts';

/**
 * A key file has one key of 64 hexadecimal digits per line, newest last. Empty lines and lines that begin with # are
 * ignored. `(umask 077; openssl rand -hex 32 > keys)` creates one.
 */

const keyLinePattern = new RegExp(`^[0-9a-fA-F]{${2 * MASTER_KEY_BYTES}}$`);
const mistakes: readonly (readonly [pattern: RegExp, description: string])[] = [
  [/\0/, 'NUL characters, as in UTF-16'],
  [/#/, 'a comment'],
  [/["'“‘]/, 'quotes'],
  [/\p{Cf}/u, 'an invisible character'],
];
const COMMENT = '# Holdfast keys, 64 hexadecimal digits per line. The last key encrypts; all keys decrypt.\n';
/** About a thousand keys fit in this size, so a larger file is probably not a key file. */
const FILE_BYTES_MAX = 65_536;

/** Receives problems that do not prevent using the file. */
export type Warn = (warning: string) => void;

/**
 * Returns a file's keys, oldest first. The file must be writable only by its owner.
 * @throws {StorageError} `KEY_FILE_UNUSABLE`
 */
export async function readKeyFile(file: string, warn: Warn = () => {}): Promise<MasterKey[]> {
  const keys = parseKeys(file, await readPrivate(file, warn));
  if (keys.length === 0)
    throw unusable(file, 'the file contains no keys', `create one with holdfast key create ${file}`);
  return keys;
}

/**
 * Creates a key file with one new key, and returns the key's ID. An existing file is never changed.
 * @throws {StorageError} `KEY_FILE_UNUSABLE`
 */
export async function createKeyFile(file: string): Promise<string> {
  return append(file, 'wx', COMMENT);
}

/**
 * Appends a new key and returns its ID. Nodes encrypt with it after the next `holdfast key rotate` or restart.
 * @throws {StorageError} `KEY_FILE_UNUSABLE`
 */
export async function addKey(file: string, warn: Warn = () => {}): Promise<string> {
  const text = await readPrivate(file, warn);
  parseKeys(file, text);
  return append(file, 'a', text === '' || text.endsWith('\n') ? '' : '\n');
}

async function append(file: string, flags: 'wx' | 'a', before: string): Promise<string> {
  const secret = randomBytes(MASTER_KEY_BYTES);
  try {
    await using handle = await openFile(file, flags, 0o600);
    const { size } = await handle.stat();
    try {
      // A single write, so that a concurrent reader never sees a partial line.
      await handle.writeFile(`${before}${secret.toString('hex')}\n`);
      await handle.sync();
    } catch (error) {
      // Part of a key would make the whole file unusable.
      await (flags === 'wx' ? rm(file) : truncate(file, size));
      throw error;
    }
  } catch (error) {
    const errno = errnoOf(error);
    if (errno === 'EEXIST') {
      throw unusable(
        file,
        'the file already exists',
        'add a key to it with holdfast key add, or choose another file name',
        error,
      );
    }
    const hint = isNoSpace(error) ? 'free space on its volume' : 'check its directory, owner and permissions';
    throw unusable(file, `cannot write the file (${errno})`, hint, error);
  }
  return new MasterKey(secret).id;
}

async function readPrivate(file: string, warn: Warn): Promise<string> {
  try {
    const stats = await stat(file);
    const { refusal, warning } = checkSecretFile(file, stats);
    if (refusal !== undefined) throw unusable(file, refusal.problem, refusal.hint);
    const { size } = stats;
    if (size > FILE_BYTES_MAX)
      throw unusable(
        file,
        `the file is too large (${size} bytes)`,
        `a key file must not exceed ${FILE_BYTES_MAX} bytes`,
      );
    const bytes = await readFile(file);
    if (isUtf16(bytes)) throw unusable(file, 'it is UTF-16 text', 'save it as UTF-8');
    if (warning !== undefined) warn(warning);
    return bytes.toString('utf8');
  } catch (error) {
    if (error instanceof StorageError) throw error;
    const errno = errnoOf(error);
    const hint =
      errno === 'ENOENT'
        ? `copy the existing key file here; only if nothing is encrypted yet, run holdfast key create ${file}`
        : 'check its path, owner and permissions';
    throw unusable(file, errno === 'ENOENT' ? 'no such file' : `cannot read the file (${errno})`, hint, error);
  }
}

/** Detects a UTF-16 byte-order mark, as some Windows tools write. A key appended to such a file would be unreadable. */
function isUtf16([first, second]: Uint8Array): boolean {
  return (first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff);
}

/** Errors never quote an invalid line, because it may be a mistyped secret. */
function parseKeys(file: string, text: string): MasterKey[] {
  const keys: MasterKey[] = [];
  for (const [number, line] of text.split('\n').entries()) {
    const content = line.trim();
    if (content === '' || content.startsWith('#')) continue;
    if (!keyLinePattern.test(content)) {
      const hint = 'each key must be 64 hexadecimal digits on its own line';
      const [, mistake] = mistakes.find(([pattern]) => pattern.test(content)) ?? [];
      throw unusable(file, `line ${number + 1} is not a valid key${mistake ? `: it contains ${mistake}` : ''}`, hint);
    }
    const key = new MasterKey(Buffer.from(content, 'hex'));
    if (keys.some(({ id }) => id === key.id)) {
      throw unusable(file, `line ${number + 1} repeats key ${key.id}`, 'remove one of the two lines');
    }
    keys.push(key);
  }
  return keys;
}

function unusable(file: string, problem: string, hint: string, cause?: unknown): StorageError {
  return new StorageError({ code: 'KEY_FILE_UNUSABLE', file, problem, hint }, { cause });
}
