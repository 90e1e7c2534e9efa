/** These are in the long tier, because the short one runs on Node.js 20, which would skip them. */
import assert from 'node:assert/strict';
import { chmod, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { skip } from '../../../test-kit/src/skip.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { DataDirectory } from '../src/index.ts';

/** Needs root. Builds of Node.js 20 that may use io_uring refuse it even then. */
function canChangeUser(): boolean {
  try {
    process.seteuid?.(0);
    return process.geteuid?.() === 0;
  } catch {
    return false;
  }
}

describe("another user's data directory", () => {
  const root = useTemporaryDirectory();
  let path: string;
  beforeEach(() => {
    path = join(root, 'deep', 'data');
  });

  it("reads a key that belongs to another user, and warns only if the key is not just its group's", async function () {
    if (!canChangeUser()) return skip(this, 'this process cannot act as another user');
    const directory = await DataDirectory.open(path);
    await directory.privateKey(async () => Uint8Array.of(1, 2), false);
    for (const parent of [root, dirname(path), path]) await chmod(parent, 0o770);
    for (const [mode, warnings] of [
      [0o660, 0],
      [0o664, 1],
    ] as const) {
      await chmod(join(path, 'peer.key'), mode);
      const logged: string[] = [];
      process.seteuid?.(12_345);
      const key = await directory
        .privateKey(
          async () => assert.fail('there is a key'),
          true,
          (level) => void logged.push(level),
        )
        .finally(() => process.seteuid?.(0));
      assert.deepEqual([[...key], logged.length], [[1, 2], warnings]);
    }
    await directory.close();
  });

  it("warns of another user's engine only if all users can reach it", async function () {
    if (!canChangeUser()) return skip(this, 'this process cannot act as another user');
    const directory = await DataDirectory.open(path);
    await mkdir(directory.engineDirectory);
    for (const parent of [root, dirname(path)]) await chmod(parent, 0o770);
    for (const [volumeMode, engineMode, warnings] of [
      [0o2775, 0o2775, 1],
      [0o2775, 0o2770, 0],
      [0o2770, 0o2775, 0],
    ] as const) {
      await chmod(path, volumeMode);
      await chmod(directory.engineDirectory, engineMode);
      const logged: string[] = [];
      process.seteuid?.(12_345);
      await directory.restrictAccess((level) => void logged.push(level)).finally(() => process.seteuid?.(0));
      assert.equal(logged.length, warnings);
    }
    await directory.close();
  });
});
