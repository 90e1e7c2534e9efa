import assert from 'node:assert/strict';
import { encodeValue, type RequestError, storeCommand } from '@holdfast/protocol';
import { builtInVersions } from '@holdfast/sessions';
import { type BackupDirectory, checksum } from '@holdfast/storage';
import { useRealNodes } from '../../../test-kit/src/real-nodes.ts';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { isHiddenId } from '../../sessions/src/bytes.ts';
import { decodeRestoreChunk } from '../../sessions/src/restore/restore-chunk.ts';
import { addition, additions, edit, effects } from '../../sessions/test/collection-harness.ts';
import { linksOf, openBackup, type PointOptions, restoreBackup, verifyBackup } from '../src/index.ts';
import { localHost } from '../src/local-host.ts';
import { noProgress } from '../src/ports.ts';
import { stateAt } from '../src/replay-backup.ts';
import { restorePoint } from '../src/restore-point.ts';
import { takePart } from '../src/take-part.ts';
import { FakeCluster } from './fake-cluster.ts';

const key = 'k'.repeat(62);
const marked = `\ufeff${key}`;

describe('backups of state machine version 3', () => {
  const directory = useTemporaryDirectory();
  const { start } = useRealNodes({ listen: '127.0.0.1:0', diskReserveBytes: 0 });
  let backup: BackupDirectory;
  let cluster: FakeCluster;
  let versions: typeof builtInVersions & { hasExactText: boolean };

  beforeEach(async () => {
    backup = await openBackup(directory, {});
    versions = { ...builtInVersions, hasExactText: false };
    cluster = await FakeCluster.start({ versions });
    cluster.apply(1, { type: 'allocate-member', peerId: 'p', nonce: 'n', name: 'n1', address: 'a' });
    cluster.apply(1, { type: 'update-member', nodeId: 1, name: 'n1', address: 'a', machineVersion: 3 });
    cluster.apply(1, { type: 'set-version', version: 3 });
    cluster.store(1, 'unrelated');
  });

  const takeBackup = () => takePart(cluster.client, backup, () => noProgress);
  const verify = () => verifyBackup(backup, linksOf(backup, directory), noProgress);

  async function restored(salvage = false, point: PointOptions = {}) {
    const state = await stateAt(
      { backup, host: localHost },
      restorePoint(linksOf(backup, directory), point),
      noProgress,
      salvage,
    );
    const ids: string[] = [];
    try {
      for await (const { chunk } of state.chunks())
        ids.push(...decodeRestoreChunk(chunk, 1, checksum).map(({ id }) => id));
    } finally {
      await state.close();
    }
    return { ids: ids.filter((id) => !isHiddenId(id)).sort(), ...state.loss };
  }

  async function assertNeedsSalvage(): Promise<void> {
    for (const run of [verify, restored])
      await assert.rejects(
        run(),
        ({ failure }: RequestError) => failure.code === 'CORRUPT' && failure.hint.includes('restore --salvage'),
      );
  }

  function replaceFields(names: readonly string[], value: unknown): void {
    cluster.apply(2, storeCommand('s', encodeValue(Object.fromEntries(names.map((name) => [name, 1]))), {}));
    const set = [{ field: 'a', value: encodeValue(value) }];
    const unchanged = { ownChanges: [], unset: [], ttlMs: null, lifetimeMs: null, labels: null };
    cluster.apply(2, {
      type: 'save',
      id: 's',
      baseRevision: cluster.machine.revision,
      set,
      policy: 'last-write',
      ...unchanged,
    });
    assert.ok((cluster.machine.get('s')?.fields.length ?? 0) > names.length);
  }

  function breakList(): void {
    cluster.apply(2, effects(edit(marked, 'list', null, additions('list', 1))));
    cluster.apply(2, effects(edit(key, 'list', null, additions('list', 100))));
    cluster.apply(2, effects(edit(marked, 'list', marked, [addition('list', 'b', 1)])));
  }

  it('restore a session whose field names and data together exceed a chunk', async () => {
    replaceFields(
      Array.from({ length: 128 }, (_, i) => `${i}`.padEnd(60_000, 'n')),
      'x'.repeat(2_000_000),
    );
    await takeBackup();
    assert.deepEqual(await restored(), { ids: ['s', 'unrelated'] });
  });

  it('restore a session with a field name of 64 KiB, also in a chain and by a salvage', async () => {
    replaceFields([`${'é'.repeat(32_768)}k`], 2);
    for (const _part of ['full', 'incremental']) {
      cluster.store(3, 'unrelated');
      await takeBackup();
      await verify();
      assert.deepEqual(await restored(), { ids: ['s', 'unrelated'] });
      assert.deepEqual(await restored(true), { ids: ['s', 'unrelated'], dropped: [], problems: [], lostWrites: [] });
    }
  });

  for (const hasAddon of [false, true]) {
    it(`replay byte order marks as a node ${hasAddon ? 'with' : 'without'} msgpackr's addon did`, async () => {
      versions.hasExactText = hasAddon;
      await takeBackup();
      cluster.store(2, key, marked);
      cluster.apply(3, { type: 'delete', ids: [marked] });
      cluster.store(4, 'late');
      await takeBackup();
      const kept = hasAddon ? key : marked;
      assert.deepEqual((await restored()).ids, [kept, 'late', 'unrelated'].sort());
      assert.deepEqual((await restored(false, { at: 3 })).ids, [kept, 'unrelated'].sort());
    });
  }

  it('are refused whole, with the name of a session that the cluster rejects', async () => {
    cluster.store(2 ** 52 + 1, 'created too late');
    await takeBackup();
    const node = await start('n1');
    await assert.rejects(
      restoreBackup(node.client(), directory),
      /the session "?created too late"? in the backup cannot/,
    );
    assert.equal(await node.client().count(), 0);
  });

  it('lose only the keys of a broken collection', async () => {
    await takeBackup();
    breakList();
    cluster.store(3, 'late');
    await takeBackup();
    await assertNeedsSalvage();
    const { ids, dropped } = await restored(true);
    assert.deepEqual(
      [ids, dropped?.map(({ id }) => id).sort()],
      [
        ['late', 'unrelated'],
        [key, marked],
      ],
    );
  });

  it('end before an entry that cannot be applied, and list the later writes', async () => {
    await takeBackup();
    cluster.store(2, `${marked}2`);
    cluster.apply(2, { type: 'delete', ids: [`${marked}2`] });
    versions.hasExactText = true;
    breakList();
    cluster.apply(2, { type: 'delete', ids: [key] });
    cluster.apply(2, { type: 'reclaim', pages: 1_000 });
    cluster.apply(2, effects(edit(marked, 'list', marked, [addition('list', 'c', 1)])));
    cluster.apply(2, { type: 'delete', ids: [marked] });
    cluster.store(3, 'late');
    await takeBackup();
    await assertNeedsSalvage();
    const { ids, problems, lostWrites } = await restored(true);
    assert.ok(ids.includes('unrelated') && !ids.includes('late'));
    assert.match(problems?.[0] ?? '', /^log entry \d+ of the backup cannot be applied/);
    assert.deepEqual(lostWrites?.at(-1)?.ids, ['late']);
  });

  it('fail verification if the log does not lead to the recorded digest', async () => {
    await takeBackup();
    cluster.store(2, 'late');
    cluster.shardsDigest = 1;
    await takeBackup();
    await assertNeedsSalvage();
    const { ids, problems } = await restored(true);
    assert.deepEqual([ids, problems?.length], [['late', 'unrelated'], 1]);
  });
});
