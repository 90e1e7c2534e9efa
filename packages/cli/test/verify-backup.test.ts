// Tier: short
/** `backup verify` and `inspect` on directories that hold more, or less, than finished parts. */

import assert from 'node:assert/strict';
import { copyFile, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { lockBackup, openBackup } from '../../backup/src/backup-files.ts';
import { takePart } from '../../backup/src/take-part.ts';
import { FakeCluster } from '../../backup/test/fake-cluster.ts';
import { ProgressBar } from '../src/backup/progress-bar.ts';
import { FakeIo } from './fake-io.ts';

describe('verifying a backup', () => {
  const directory = useTemporaryDirectory();

  beforeEach(async () => {
    const cluster = await FakeCluster.start();
    const backup = await openBackup(directory, {});
    for (const timeMs of [1_000, 2_000]) {
      cluster.store(timeMs, 'a');
      await takePart(cluster.client, backup, () => new ProgressBar(new FakeIo(), 'test', 1, false));
    }
  });

  const verify = (...flags: string[]) => new FakeIo().run(['backup', 'verify', directory, ...flags]);
  const remove = (...names: string[]) => Promise.all(names.map((name) => rm(join(directory, name))));

  it('gives no warning for an intact one, also at the root of a volume', async () => {
    await mkdir(join(directory, 'lost+found'));
    const { exitCode, stderr } = await verify();
    assert.equal(exitCode, 0);
    assert.doesNotMatch(stderr, /is ignored|not part/);
    const { stdout } = await verify('--json');
    const { unfinishedFiles, otherFiles } = JSON.parse(stdout);
    assert.deepEqual([unfinishedFiles, otherFiles], [[], []]);
  });

  it('reports an interrupted part after complete ones, where the backup ends, and what to do', async () => {
    await copyFile(join(directory, '0002.data'), join(directory, '0003.data.partial'));
    const { exitCode, stdout, stderr } = await verify();
    assert.equal(exitCode, 0, 'what counts is good');
    assert.match(stdout, /^revision\t2$/m);
    assert.match(
      stderr,
      /link 3 has no manifest and is ignored.*0003\.data\.partial.*ends with link 2, revision 2, 1970-01-01T00:00:02/,
    );
    assert.match(stderr, /holdfast backup create .* --incremental/);
    const { unfinishedFiles } = JSON.parse((await verify('--json')).stdout);
    assert.deepEqual(unfinishedFiles, ['0003.data.partial']);
  });

  it('reports data whose manifest may have been lost', async () => {
    await remove('0002.manifest');
    const { exitCode, stderr } = await verify();
    assert.equal(exitCode, 0);
    assert.match(stderr, /link 2 has no manifest and is ignored.*0002\.data.*ends with link 1, revision 1/);
    assert.match(stderr, /manifest was lost; check other copies/);
  });

  it('reports files that do not belong to the backup', async () => {
    await writeFile(join(directory, 'notes\u001b.txt'), '');
    const { exitCode, stderr } = await verify();
    assert.equal(exitCode, 0);
    assert.match(stderr, /not part of the backup and not verified: notes.+txt/);
    assert.equal(stderr.includes('\u001b'), false);
    assert.deepEqual(JSON.parse((await verify('--json')).stdout).otherFiles, ['notes\u001b.txt']);
  });

  it('points to the chains inside a directory of scheduled backups', async () => {
    const names = ['20261123T000000Z', '20261124T000000Z'];
    for (const name of names) await mkdir(join(directory, 'all', name), { recursive: true });
    const { exitCode, stderr } = await new FakeIo().run(['backup', 'verify', join(directory, 'all')]);
    assert.equal(exitCode, 2);
    assert.match(
      stderr,
      /there is no backup in .*all, but its subdirectories contain 2\n {2}hint: specify the last one from before the loss; .* backup inspect .*20261124T000000Z/,
    );
  });

  it('rejects a concurrent backup with a usage error', async () => {
    const unlock = await lockBackup(directory);
    const { exitCode, stderr } = await new FakeIo().run(['backup', 'create', directory, '--incremental']);
    assert.equal(exitCode, 2);
    const holder = `directory ${directory} is in use by process ${process.pid} on host`;
    assert.ok(stderr.startsWith(`error: ${holder}`), stderr);
    assert.match(stderr, /\n {2}hint: stop that process, or use another directory/);
    await unlock();
  });

  it('refuses one in which a file is a directory', async () => {
    for (const name of ['0002.data', '0002.manifest']) {
      await remove(name);
      await mkdir(join(directory, name));
      const { exitCode, stderr } = await verify();
      assert.equal(exitCode, 9, stderr);
      assert.match(stderr, new RegExp(`/${name}: it is a directory`));
      await rm(join(directory, name), { recursive: true });
      await writeFile(join(directory, name), '');
    }
  });

  it('refuses one without a finished part', async () => {
    await remove('0001.manifest', '0002.manifest', '0002.data');
    const { exitCode, stderr } = await verify();
    assert.equal(exitCode, 9);
    assert.match(stderr, /was interrupted and is incomplete/);
  });

  it('refuses one that has lost a part in the middle, whatever is left of the others', async () => {
    await remove('0001.manifest', '0001.data');
    assert.equal((await verify()).exitCode, 9);
    await remove('0002.manifest');
    assert.deepEqual(await readdir(directory), ['0002.data']);
    const { exitCode, stderr } = await verify();
    assert.equal(exitCode, 9);
    assert.match(stderr, /0001\.manifest: the file is missing, but the later file 0002\.data/);
  });
});
