import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { basename } from 'node:path';
import type { Request } from '@holdfast/protocol';
import { useRealNodes } from '../../../test-kit/src/real-nodes.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { BackupSeries, createBackup, verifyBackup } from '../src/index.ts';
import { type BackupClient, noProgress } from '../src/ports.ts';

describe('a backup whose client moves to another node', () => {
  const directory = useTemporaryDirectory();
  const { start } = useRealNodes({ listen: '127.0.0.1:0', diskReserveBytes: 0 });

  /** The node forgets each of the first `moves` backups, so the refusal is the one that another node would send. */
  async function movingClient(moves: number): Promise<BackupClient> {
    const client = (await start('n1')).client();
    await Promise.all(['a', 'b'].map((id) => client.store(id, {})));
    let begun = 0;
    const execute = async (request: Request): Promise<unknown> => {
      if (request.type === 'backup-begin') begun += 1;
      if (request.type === 'backup-read' && begun <= moves)
        await client.execute({ type: 'backup-end', backupId: request.backupId });
      return client.execute(request);
    };
    return { execute } as BackupClient;
  }

  it('begins again there', async () => {
    const { backup, links: parts } = await createBackup(await movingClient(2), directory);
    await verifyBackup(backup, parts, noProgress);
    assert.deepEqual([parts.length, parts[0].sessions], [1, 2]);
  });

  it('begins again in the same chain of a series', async () => {
    const series = new BackupSeries({ directory, log: () => {}, nowMs: Date.now });
    const { path, link: part } = await series.take(await movingClient(2), () => {});
    assert.deepEqual([await readdir(directory), part.number, part.sessions], [[basename(path)], 1, 2]);
  });

  it('fails if that happens every time', async () => {
    await assert.rejects(createBackup(await movingClient(1 / 0), directory), /not in progress on this node/);
  });
});
