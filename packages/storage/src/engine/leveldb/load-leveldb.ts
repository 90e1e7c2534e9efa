import type { ClassicLevel } from 'classic-level';
import { StorageError } from '../../errors.ts';
import { messageOf } from '../level-failures.ts';

/**
 * Loads LevelDB on first use, so that clients also run on platforms for which there is no binary.
 * @throws {StorageError} `NOT_SUPPORTED`
 */
export async function loadLevelDb(): Promise<typeof ClassicLevel> {
  try {
    // Import the package directly. If an ES module of ours imported it, Node.js 20 would report a failure to load it
    // twice: here, and as an unhandled rejection.
    return (await import('classic-level')).default.ClassicLevel;
  } catch (cause) {
    const [reason] = messageOf(cause).split('\n');
    const problem = `LevelDB, which stores and locks data directories, cannot be loaded on this platform: ${reason}`;
    const hint =
      'run nodes on Linux (x64, or ARM with glibc), macOS or Windows (x64). Commands that connect to a cluster work here';
    throw new StorageError({ code: 'NOT_SUPPORTED', problem, hint }, { cause });
  }
}
