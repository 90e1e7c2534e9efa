/** Which backups go when only so many shall stay. */

import assert from 'node:assert/strict';
import { mkdir, readdir, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { RECOVERY_REVISION_GAP } from '@holdfast/protocol';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { lockBackup } from '../src/backup-files.ts';
import { BackupSeries } from '../src/backup-series.ts';
import { FakeCluster } from './fake-cluster.ts';

const HOUR_MS = 3_600_000;

describe('old backups', () => {
  const directory = useTemporaryDirectory();
  let cluster: FakeCluster;
  let nowMs: number;
  let told: string[];

  beforeEach(async () => {
    cluster = await FakeCluster.start();
    cluster.store(1_000, 'a');
    nowMs = Date.UTC(2026, 10, 23, 0, 0, 0);
    told = [];
  });

  /** A new full one, an hour later. */
  async function take(keep: number | undefined): Promise<BackupSeries> {
    const log = (level: string, message: string) => void told.push(`${level} ${message}`);
    const series = new BackupSeries({ directory, log, nowMs: () => nowMs, ...(keep === undefined ? {} : { keep }) });
    cluster.hasGap = true;
    await series.take(cluster.client, () => {});
    nowMs += HOUR_MS;
    return series;
  }
  async function takeMany(count: number): Promise<void> {
    for (let i = 0; i < count; i += 1) await take(undefined);
    told = [];
  }
  /** The hours at which those began that are there. */
  const hours = async () =>
    (await readdir(directory)).sort().map((name) => name.replace(/^20261123T(\d\d)0000Z/, '$1'));
  const file = (hour: string, name: string) => join(directory, `20261123T${hour}0000Z`, name);

  it('are all kept unless a number is given', async () => {
    await takeMany(4);
    assert.deepEqual(await hours(), ['00', '01', '02', '03']);
  });

  function salvage(): void {
    cluster.revisionOffset += RECOVERY_REVISION_GAP;
    cluster.salvageRevision = cluster.revisionOffset;
  }

  it('keep the last chain before each salvage until no merge is awaited', async () => {
    await takeMany(2);
    salvage();
    await take(1);
    await take(1);
    assert.deepEqual(await hours(), ['01', '03']);
    salvage();
    await take(1);
    assert.deepEqual(await hours(), ['01', '03', '04']);
    cluster.salvageRevision = 0;
    await take(1);
    assert.deepEqual(await hours(), ['05']);
  });

  it('are removed and reported, except for the given number of newest ones', async () => {
    await takeMany(3);
    await take(2);
    assert.deepEqual(await hours(), ['02', '03']);
    assert.deepEqual(told.slice(-2), Array(2).fill('info an old backup was removed'));
  });

  it('are kept if the newest is damaged', async () => {
    await takeMany(2);
    cluster.failsAtChunk = 0;
    await assert.rejects(take(1));
    assert.deepEqual(await hours(), ['00', '01', '02']);
  });

  it('are removed only after every byte of the newest is verified', async () => {
    await takeMany(2);
    const series = new BackupSeries({
      directory,
      keep: 1,
      log: (level, message) => void told.push(`${level} ${message}`),
      nowMs: () => nowMs,
    });
    const { execute } = cluster.client;
    cluster.hasGap = true;
    const client = {
      ...cluster.client,
      execute: async (request: { readonly type: string }) => {
        // The backup part is complete by then.
        if (request.type === 'backup-end') await truncate(file('02', '0001.data'), 50);
        return execute(request as never);
      },
    } as typeof cluster.client;
    await series.take(client, () => {});
    assert.deepEqual(await hours(), ['00', '01', '02']);
    assert.equal(told.at(-1), 'error old backups were not removed');
    assert.match((await series.warning()) ?? '', /old backups were not removed: .*0001\.data/);
  });

  it('that are damaged do not count toward the number to keep', async () => {
    await takeMany(4);
    await truncate(file('03', '0001.data'), 5);
    await take(2);
    assert.deepEqual(await hours(), ['02', '03', '04']);
  });

  it('of another cluster, and those that cannot be read, are left alone', async () => {
    cluster.clusterId = 'other';
    await takeMany(1);
    cluster.clusterId = 'c';
    await takeMany(2);
    await writeFile(file('01', '0001.manifest'), 'x');
    await writeFile(join(directory, 'notes'), '');
    await take(1);
    assert.deepEqual(await hours(), ['00', '01', '03', 'notes']);
  });

  it('never include the chain that was just taken, even if the clock has gone back', async () => {
    await takeMany(1);
    nowMs -= HOUR_MS + 30_000;
    await take(1);
    assert.deepEqual(await hours(), ['20261122T235930Z', '00']);
  });

  it('are removed at the next run after an interrupted removal, and later if they are in use', async () => {
    await mkdir(join(directory, '20251123T000000Z.removed'));
    await takeMany(2);
    const unlock = await lockBackup(join(directory, '20261123T000000Z'));
    const series = await take(1);
    assert.deepEqual(await hours(), ['00', '01', '02']);
    assert.match((await series.warning()) ?? '', /in use by/);
    await unlock();
    await series.take(cluster.client, () => {});
    assert.equal(await series.warning(), null);
    assert.deepEqual(await hours(), ['03']);
  });

  it('all stay if the number to keep would leave none', async () => {
    await takeMany(1);
    assert.match((await (await take(0)).warning()) ?? '', /keep is 0/);
    assert.equal((await hours()).length, 2);
  });
});
