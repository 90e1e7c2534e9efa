/** The real clock, disk and randomness of a restore. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { Keyring, MasterKey, noCompression, openEngine } from '@holdfast/storage';
import type { RestoreHost, ScratchEngine } from './ports.ts';
import { temporaryDirectory } from './temporary-directory.ts';

const KEY_BYTES = 32;

export const localHost: RestoreHost = {
  sleep: (durationMs, signal) => setTimeout(durationMs, undefined, { signal }).catch(() => {}),
  yieldTurn: () => setImmediate(),
  // A restore uploads the backup in chunks, one Raft write each. This size keeps the writes few, without delaying other
  // requests.
  chunkBytes: 393_216,
  newRestoreId: () => randomBytes(16).toString('hex'),
  openScratchEngine,
};

/** The engine is in a temporary directory, and is encrypted with a key that only this process has. */
async function openScratchEngine(): Promise<ScratchEngine> {
  const directory = await temporaryDirectory('holdfast-restore-');
  try {
    const engine = await openEngine({
      backend: 'disk',
      directory: join(directory.path, 'engine'),
      compression: noCompression,
      sealing: { keyring: new Keyring([new MasterKey(randomBytes(KEY_BYTES))]) },
    });
    return { engine, close: () => engine.close().finally(() => directory.remove()) };
  } catch (error) {
    await directory.remove();
    throw error;
  }
}
