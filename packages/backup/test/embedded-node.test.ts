/** An application that is itself a node takes its own backups. */

import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { startNode } from '@holdfast/node';
import { isRequestError } from '@holdfast/protocol';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { createBackup, linksOf, openBackup, restoreBackup, verifyBackup } from '../src/index.ts';

describe('backups of an embedded node', () => {
  const directory = useTemporaryDirectory('test', () => stop());
  let stop = async (): Promise<void> => {};

  it('are refused for a URL, and a data directory of that name opens only if it exists', async () => {
    const before = process.cwd();
    process.chdir(directory);
    try {
      const config = { dataDirectory: 's3://bucket/n1', listen: '127.0.0.1:0', join: [], log: () => {} };
      await assert.rejects(
        startNode(config).then((node) => node.stop()),
        /is not a local path/,
      );
      await mkdir('s3:/bucket/n1', { recursive: true, mode: 0o700 });
      const node = await startNode(config);
      stop = () => node.stop();
      const client = node.client();
      await createBackup(client, './s3:/bucket/old');
      const refusal = /is not a local path.* \.\/s3:\/bucket\/old /;
      await assert.rejects(createBackup(client, 's3://bucket/old', { incremental: true }), refusal);
      await assert.rejects(restoreBackup(client, 's3://bucket/old'), refusal);
      await restoreBackup(client, './s3:/bucket/old');
      // The hint must not lead to a refusal.
      await mkdir('gs:/series/20260101T000000Z', { recursive: true });
      await assert.rejects(
        restoreBackup(client, './gs:/series'),
        (error) =>
          isRequestError(error) &&
          error.failure.code === 'VALIDATION' &&
          /backup inspect \/.*\/gs:\/series\/2026/.test(error.failure.hint),
      );
    } finally {
      await stop();
      process.chdir(before);
    }
  });

  it('are taken, extended, verified, and restored to a moment within them', async () => {
    const node = await startNode({
      dataDirectory: join(directory, 'n1'),
      listen: '127.0.0.1:0',
      join: [],
      log: () => {},
    });
    stop = () => node.stop();
    const client = node.client();
    const backup = join(directory, 'monday');
    await client.store('a', 1);
    const { links: parts } = await createBackup(client, backup);
    assert.deepEqual([parts.length, parts[0].sessions], [1, 1]);
    await assert.rejects(createBackup(client, backup), /already contains a backup/);

    const { revision } = await client.store('a', 2);
    await client.delete('a');
    await client.store('b', 3);
    assert.equal((await createBackup(client, backup, { incremental: true })).links.length, 2);
    const opened = await openBackup(backup, {});
    await verifyBackup(opened, linksOf(opened, backup), { at: () => {}, end: () => {} });

    await assert.rejects(restoreBackup(client, backup), /the cluster holds 1 session/);
    const restored = await restoreBackup(client, backup, {
      mode: 'replace',
      toRevision: revision,
      includeDeleted: true,
    });
    assert.deepEqual([restored.restored, restored.backupRevision], [1, revision]);
    assert.equal((await client.get('a'))?.data, 2);
    assert.equal(await client.get('b'), undefined);
  });

  it('bring back a session that has expired early and is not swept, in a merge that is too large to block', async () => {
    const dataDirectory = join(directory, 'n1');
    const node = await startNode({
      dataDirectory,
      listen: '127.0.0.1:0',
      join: [],
      cleanupIntervalMs: 0,
      log: () => {},
    });
    stop = () => node.stop();
    const client = node.client({ timeoutMs: 120_000 });
    const backup = join(directory, 'monday');
    await Promise.all(Array.from({ length: 4_000 }, (_, number) => client.store(`s${number}`, number)));
    await createBackup(client, backup);
    await client.store('s7', 'short', { ttlMs: 1 });
    await until('it expires', async () => (await client.meta('s7')) === undefined);
    assert.equal((await restoreBackup(client, backup, { mode: 'merge', includeDeleted: true })).restored, 1);
    assert.equal((await client.get('s7'))?.data, 7);
  });

  it('do not undo a logout when they are restored into a new cluster again', async () => {
    const start = (name: string) =>
      startNode({ dataDirectory: join(directory, name), listen: '127.0.0.1:0', join: [], log: () => {} });
    const backup = join(directory, 'monday');
    const old = await start('old');
    stop = () => old.stop();
    for (const id of ['a', 'b']) await old.client().store(id, 1);
    await createBackup(old.client(), backup);
    await old.stop();
    const node = await start('new');
    stop = () => node.stop();
    const client = node.client();
    assert.equal((await restoreBackup(client, backup)).restored, 2);
    await client.delete('a');
    const { restored, skippedDeleted } = await restoreBackup(client, backup, { mode: 'replace' });
    assert.deepEqual([restored, skippedDeleted, await client.get('a')], [1, 1, undefined]);
  });

  it('do not revive a session whose shortened TTL ran out before a sweep', async () => {
    const dataDirectory = join(directory, 'n1');
    const node = await startNode({
      dataDirectory,
      listen: '127.0.0.1:0',
      join: [],
      log: () => {},
      cleanupIntervalMs: 0,
    });
    stop = () => node.stop();
    const client = node.client();
    const backup = join(directory, 'monday');
    await client.store('a', 1, { ttlMs: 3_600_000 });
    await createBackup(client, backup);
    await client.touch('a', { ttlMs: 1 });
    await until('it expires', async () => (await client.meta('a')) === undefined);
    const { restored, skippedDeleted } = await restoreBackup(client, backup, { mode: 'replace' });
    assert.deepEqual([restored, skippedDeleted, await client.get('a')], [0, 1, undefined]);
  });
});
