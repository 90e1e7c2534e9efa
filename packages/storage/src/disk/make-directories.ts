import { mkdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errnoOf } from '../errors.ts';

/** Owner only, because these directories hold all users' data. */
const MODE = 0o700;

/**
 * Creates a directory and its missing parents. Node 20's recursive `mkdir` is unsuitable: it loops forever under a
 * parent such as `/proc`, and misreports unwritable locations as ENOENT.
 * @throws the system's error for the directory that could not be created
 */
export async function makeDirectories(directory: string): Promise<void> {
  try {
    await mkdir(directory, { mode: MODE });
  } catch (error) {
    const parent = dirname(directory);
    if (errnoOf(error) === 'ENOENT' && parent !== directory) {
      await makeDirectories(parent);
      await makeOne(directory);
    } else if (!(await isDirectory(directory))) throw error;
  }
}

/** Tolerates concurrent creation of the same directory. */
async function makeOne(directory: string): Promise<void> {
  try {
    await mkdir(directory, { mode: MODE });
  } catch (error) {
    if (!(await isDirectory(directory))) throw error;
  }
}

async function isDirectory(path: string): Promise<boolean> {
  return stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  );
}
