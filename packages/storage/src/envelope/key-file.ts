import { randomBytes } from 'node:crypto';
import { open, readFile, stat } from 'node:fs/promises';
import { errnoOf, StorageError } from '../errors.ts';
import { MASTER_KEY_BYTES, MasterKey } from './keyring.ts';
import { checkSecretFile } from './secret-file.ts';

/** The door for those who only make key files, and load nothing else of this package. */
export { describeStorageFailure, StorageError } from '../errors.ts';
export { checkSecretFile } from './secret-file.ts';

/*
 * A key file is text: one key a line, 64 hexadecimal digits, the newest last; empty lines and lines that begin with #
 * are passed over. `(umask 077; openssl rand -hex 32 > keys)` makes one.
 */

const KEY_LINE = new RegExp(`^[0-9a-fA-F]{${2 * MASTER_KEY_BYTES}}$`);
const COMMENT = '# Holdfast keys, 64 hexadecimal digits per line. The last key encrypts; all keys decrypt.\n';
/** A file of thousands of keys is not one. */
const FILE_BYTES_MAX = 65_536;

/** Hears of what is no reason to refuse a file. */
export type Warn = (warning: string) => void;

/**
 * The keys in a file, oldest first. Nobody but its owner may change it.
 * @throws {StorageError} `KEY_FILE_UNUSABLE`
 */
export async function readKeyFile(file: string, warn: Warn = () => {}): Promise<MasterKey[]> {
  const keys = parseKeys(file, await readPrivate(file, warn));
  if (keys.length === 0)
    throw unusable(file, 'the file contains no keys', `create one with holdfast key create ${file}`);
  return keys;
}

/**
 * Makes a key file with one new key; one that is there is never touched.
 * @returns the id of the key
 * @throws {StorageError} `KEY_FILE_UNUSABLE`
 */
export async function createKeyFile(file: string): Promise<string> {
  return append(file, 'wx', COMMENT);
}

/**
 * Adds a new key, which seals from the next `holdfast key rotate`, or start, on.
 * @returns the id of the key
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
    const handle = await open(file, flags, 0o600);
    try {
      // One write: whoever reads the file meanwhile sees the line whole or not at all.
      await handle.writeFile(`${before}${secret.toString('hex')}\n`);
      await handle.sync();
    } finally {
      await handle.close();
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
    throw unusable(file, `cannot write the file (${errno})`, 'check its directory, owner and permissions', error);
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

/** By its byte-order mark: Windows writes such files, and a key added to one would be lost. */
function isUtf16([first, second]: Uint8Array): boolean {
  return (first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff);
}

/** What stands on a wrong line is not told: it may be a secret with a slip. */
function parseKeys(file: string, text: string): MasterKey[] {
  const keys: MasterKey[] = [];
  for (const [number, line] of text.split('\n').entries()) {
    const content = line.trim();
    if (content === '' || content.startsWith('#')) continue;
    if (!KEY_LINE.test(content)) {
      const hint = 'each key must be 64 hexadecimal digits on its own line';
      throw unusable(file, `line ${number + 1} is not a valid key`, hint);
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
