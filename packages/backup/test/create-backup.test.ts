import assert from 'node:assert/strict';
import { invalid, type Request } from '@holdfast/protocol';
import { useTemporaryDirectory } from '../../base/test/temporary-directory.ts';
import { createBackup, verifyBackup } from '../src/index.ts';
import { type BackupClient, noProgress } from '../src/ports.ts';
import { FakeCluster } from './fake-cluster.ts';

/** A client that has moved to another node during each of its first `moves` backups. */
async function movingClient(moves: number): Promise<BackupClient> {
  const cluster = await FakeCluster.start();
  cluster.store(1_000, 'a', 'b');
  let begun = 0;
  const execute = async (request: Request): Promise<unknown> => {
    if (request.type === 'backup-begin') begun += 1;
    if (request.type === 'backup-read' && begun <= moves)
      throw invalid('this backup is not in progress on this node', 'restart the backup');
    return cluster.client.execute(request);
  };
  return { ...cluster.client, execute } as BackupClient;
}

describe('a backup whose client moves to another node', () => {
  const directory = useTemporaryDirectory();

  it('begins again there', async () => {
    const { backup, links } = await createBackup(await movingClient(2), directory);
    await verifyBackup(backup, links, noProgress);
    assert.deepEqual([links.length, links[0].sessions], [1, 2]);
  });

  it('fails if that happens every time', async () => {
    await assert.rejects(createBackup(await movingClient(1 / 0), directory), /not in progress on this node/);
  });
});
