// Tier: short
/** Tests taking backup parts and reconstructing a restore point, without a cluster. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BackupDirectory, type BackupPart, Keyring, MasterKey, MemoryDisk } from '@holdfast/storage';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import type { BackupLinks } from '../../backup/src/backup-files.ts';
import { localHost } from '../../backup/src/local-host.ts';
import { stateAt } from '../../backup/src/replay-backup.ts';
import { restorePoint } from '../../backup/src/restore-point.ts';
import { takePart } from '../../backup/src/take-part.ts';
import { FakeCluster } from '../../backup/test/fake-cluster.ts';
import { ProgressBar } from '../src/backup/progress-bar.ts';
import { FakeIo } from './fake-io.ts';

const progress = () => new ProgressBar(new FakeIo(), 'test', 1, false);

function openBackup(disk: MemoryDisk, keyring?: Keyring): Promise<BackupDirectory> {
  const randomBytes = (count: number) => new Uint8Array(count).fill(3);
  return BackupDirectory.open({ disk, directory: '/b', keyring, randomBytes });
}

describe('a part of a backup', () => {
  let disk: MemoryDisk;
  let cluster: FakeCluster;

  beforeEach(async () => {
    disk = new MemoryDisk();
    cluster = await FakeCluster.start();
    cluster.store(1_000, 'a', 'b');
  });

  const take = async (keyring?: Keyring) => takePart(cluster.client, await openBackup(disk, keyring), progress);

  it('has the log retained before a full state is read, and again when it is finished', async () => {
    assert.equal((await take()).holdProblem, undefined);
    assert.deepEqual(cluster.requests.splice(0), ['backup-begin', 'backup-hold', 'backup-hold', 'backup-end']);
    cluster.store(2_000, 'c');
    const { link: part } = await take();
    assert.deepEqual([part.kind, part.number, part.chainId, part.sessions], ['incremental', 2, 'b1', 3]);
    assert.deepEqual(cluster.requests, ['backup-begin', 'backup-hold', 'backup-end']);
  });

  it('is finished with a warning if the cluster cannot retain its log', async () => {
    cluster.failsToHold = true;
    assert.equal((await take()).holdProblem, 'no room');
    assert.equal((await openBackup(disk)).links.length, 1);
  });

  it('is ignored if interrupted, and replaced by the next one', async () => {
    cluster.failsAtChunk = 0;
    await assert.rejects(take(), { code: 'TIMEOUT' });
    assert.ok(cluster.requests.includes('backup-release'), 'nothing will go on from it');
    assert.deepEqual((await openBackup(disk)).links, []);
    cluster.failsAtChunk = Number.POSITIVE_INFINITY;
    await take();
    cluster.failsAtChunk = 0;
    cluster.requests.splice(0);
    await assert.rejects(take(), { code: 'TIMEOUT' });
    assert.deepEqual(cluster.requests, ['backup-begin', 'backup-end'], 'the hold of the link before stays');
    assert.equal((await openBackup(disk)).links.length, 1);
  });

  it('of a cluster that encrypts is refused without a key, before anything is written', async () => {
    cluster.isSealed = true;
    await assert.rejects(take(), { code: 'VALIDATION' });
    assert.deepEqual((await openBackup(disk)).remaining.unfinished, []);
    const { link: part } = await take(new Keyring([new MasterKey(new Uint8Array(32))]));
    assert.notEqual(part.keyId, null);
  });

  it('of another cluster is not added', async () => {
    await take();
    cluster.clusterId = 'd';
    await assert.rejects(take(), { code: 'WRONG_CLUSTER' });
    // Whose log does not reach so far.
    cluster.hasGap = true;
    await assert.rejects(take(), { code: 'WRONG_CLUSTER' });
    assert.equal((await openBackup(disk)).links.length, 1);
  });
});

describe('the state of a backup at a point in time', () => {
  let temporary: string;
  let before: string | undefined;

  beforeEach(async () => {
    temporary = await mkdtemp(join(tmpdir(), 'holdfast-test-'));
    before = process.env.TMPDIR;
    process.env.TMPDIR = temporary;
  });
  afterEach(async () => {
    if (before === undefined) delete process.env.TMPDIR;
    else process.env.TMPDIR = before;
    await rm(temporary, { recursive: true, force: true });
  });

  /** Parts at revisions 2, 4 and 5, at 1, 2 and 3 s. */
  async function chain(cluster: FakeCluster): Promise<BackupDirectory> {
    const backup = await openBackup(new MemoryDisk());
    for (const [i, ids] of [['a', 'b'], ['a', 'c'], ['d']].entries()) {
      cluster.store((i + 1) * 1_000, ...ids);
      await takePart(cluster.client, backup, progress);
    }
    return backup;
  }

  async function sessionsAt(backup: BackupDirectory, options: Parameters<typeof restorePoint>[1]) {
    const state = await stateAt(
      { backup, host: localHost },
      restorePoint(backup.links as unknown as BackupLinks, options),
      progress(),
    );
    let count = 0;
    for await (const chunk of state.chunks()) count += chunk.sessions;
    const { revision, logTimeMs, sessions } = state;
    await state.close();
    assert.equal(count, sessions);
    assert.deepEqual(await readdir(temporary), [], 'nothing is left');
    return [revision, logTimeMs, sessions];
  }

  it('can be read at its end, at any revision and at any time', async () => {
    const backup = await chain(await FakeCluster.start());
    assert.deepEqual(await sessionsAt(backup, {}), [5, 3_000, 4]);
    assert.deepEqual(await sessionsAt(backup, { toRevision: 2 }), [2, 1_000, 2]);
    assert.deepEqual(await sessionsAt(backup, { toRevision: 3 }), [3, 2_000, 2]);
    assert.deepEqual(await sessionsAt(backup, { toRevision: 4 }), [4, 2_000, 3]);
    assert.deepEqual(await sessionsAt(backup, { at: 1_000 }), [2, 1_000, 2]);
    assert.deepEqual(await sessionsAt(backup, { at: 2_999 }), [4, 2_000, 3]);
    assert.deepEqual(await sessionsAt(backup, { at: 3_000 }), [5, 3_000, 4]);
  });

  it('is refused if replaying the log gives a different state than the cluster had', async () => {
    const cluster = await FakeCluster.start();
    cluster.shardsDigest = 1;
    await assert.rejects(sessionsAt(await chain(cluster), {}), { code: 'CORRUPT' });
    assert.deepEqual(await readdir(temporary), [], 'nothing is left');
  });

  it('is read from only the necessary parts, including all with that timestamp', () => {
    const part = (number: number, revision: number, logTimeMs: number) =>
      ({ number, revision, logTimeMs }) as unknown as BackupPart;
    const parts: BackupLinks = [part(1, 10, 1_000), part(2, 20, 2_000), part(3, 20, 2_000), part(4, 30, 3_000)];
    const read = (options: Parameters<typeof restorePoint>[1]) =>
      restorePoint(parts, options).replayed.map(({ number }) => number);
    assert.deepEqual(read({}), [2, 3, 4]);
    assert.deepEqual(read({ toRevision: 10 }), []);
    assert.deepEqual(read({ toRevision: 20 }), [2]);
    assert.deepEqual(read({ toRevision: 21 }), [2, 3, 4]);
    assert.deepEqual(read({ at: 1_000 }), [2]);
    assert.deepEqual(read({ at: 2_000 }), [2, 3, 4]);
    for (const outside of [
      { toRevision: 9 },
      { toRevision: 31 },
      { at: 999 },
      { at: 3_001 },
      { at: 1_000, toRevision: 10 },
    ]) {
      assert.throws(() => restorePoint(parts, outside), { code: 'VALIDATION' });
    }
  });
});

describe('backup create', () => {
  const scratch = useTemporaryDirectory();

  it("encrypts with the key file of the node's variable", async () => {
    const [keys, backup] = [join(scratch, 'keys'), join(scratch, 'backup')];
    await new FakeIo().run(['key', 'create', keys]);
    const cluster = await FakeCluster.start();
    const connect = async () => ({ ...cluster.client, close: async () => {} });
    const io = Object.assign(new FakeIo(), { connect, env: { HOLDFAST_ENCRYPTION_KEY_FILE: keys } });
    assert.equal((await io.run(['backup', 'create', backup])).exitCode, 0);
    assert.match((await new FakeIo().run(['backup', 'verify', backup])).stderr, /is encrypted/);
    assert.equal((await new FakeIo().run(['backup', 'verify', backup, '--encryption-key-file', keys])).exitCode, 0);
  });

  describe('with --series --json', () => {
    const directory = useTemporaryDirectory();

    it('lists its warnings in the result', async () => {
      const cluster = await FakeCluster.start();
      cluster.store(1_000, 'a');
      const create = (nowMs: number) => {
        const connect = async () => ({ ...cluster.client, close: async () => {} });
        const io = Object.assign(new FakeIo(), { connect, nowMs: () => nowMs });
        return io.run(['backup', 'create', directory, '--series', '--json']);
      };
      const first = JSON.parse((await create(1_000)).stdout);
      assert.equal(first.warnings, undefined);
      await truncate(join(first.path, '0001.data'), 1);
      cluster.failsToHold = true;
      const { exitCode, stdout, stderr } = await create(5_000);
      assert.deepEqual([exitCode, stderr], [0, '']);
      assert.match(JSON.parse(stdout).warnings.join(), /backup is damaged.*might not retain the log/);
    });
  });

  it('refuses options that do not go with a series, and --keep without one', async () => {
    for (const options of ['--keep 2', '--series --incremental', '--series --data d', '--series --keep 0']) {
      assert.equal((await new FakeIo().run(`backup create /dev/null ${options}`)).exitCode, 2, options);
    }
  });
});
