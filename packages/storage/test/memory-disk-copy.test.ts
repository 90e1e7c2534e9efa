// Tier: short
import assert from 'node:assert/strict';
import { type DiskCopy, MemoryDisk } from '../src/disk/memory-disk.ts';

function textsOf({ files }: DiskCopy): Record<string, string> {
  return Object.fromEntries([...files].map(([path, bytes]) => [path, Buffer.from(bytes).toString()]));
}

describe('a copy of a memory disk after a crash', () => {
  it('loses what is unsynced in the chosen directories, and leaves the disk as it is', async () => {
    const disk = new MemoryDisk();
    for (const directory of ['/kept', '/lost']) {
      const file = await disk.open(`${directory}/old`, { create: true });
      file.writeSync([Buffer.from('synced')], 0);
      await file.sync();
      await disk.syncDirectory(directory);
      file.writeSync([Buffer.from('unsynced')], 0);
      await disk.rename(`${directory}/old`, `${directory}/new`);
    }
    const copy = disk.copyAfterCrash(assert.fail, (directory) => directory === '/kept');
    assert.deepEqual(textsOf(copy), { '/kept/new': 'unsynced', '/lost/old': 'synced' });
    assert.deepEqual(textsOf(disk.copy()), { '/kept/new': 'unsynced', '/lost/new': 'unsynced' });
    disk.crash(() => 0);
    assert.deepEqual(textsOf(disk.copy()), { '/kept/new': 'synced', '/lost/new': 'synced' });
  });
});
