/** What `restore` says of its outcome. */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { RequestError, storeCommand } from '@holdfast/protocol';
import { StorageError } from '@holdfast/storage';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { openBackup } from '../../backup/src/backup-files.ts';
import { takePart } from '../../backup/src/take-part.ts';
import { FakeCluster } from '../../backup/test/fake-cluster.ts';
import { REVISION_OF_OTHER_CLUSTER } from '../../sessions/src/index.ts';
import { ProgressBar } from '../src/backup/progress-bar.ts';
import { FakeIo } from './fake-io.ts';

/** The fields of the responses to `status`, `time` and `list-policies`. */
const facts = { nodes: [], logTimeMs: 3_000, wallOffsetMs: 0, items: [] };

describe('restoring a backup', () => {
  const directory = useTemporaryDirectory();

  beforeEach(async () => {
    const cluster = await FakeCluster.start();
    cluster.store(1_000, 'a', 'b');
    await takePart(
      cluster.client,
      await openBackup(directory, {}),
      () => new ProgressBar(new FakeIo(), 'test', 1, false),
    );
  });

  async function restored(
    skipped: number,
    skippedDeleted: number,
    mode: string,
    { clusterId = 'c', revision = 9 } = {},
  ): Promise<string> {
    const io = new FakeIo();
    const outcome = { state: 'done', restored: 1, skipped, skippedDeleted, revision };
    const responses: Record<string, unknown> = {
      status: { clusterId, ...facts },
      time: { logTimeMs: 8 * 86_400_000, wallOffsetMs: 0 },
      watch: { next: { revision: 9, order: 0 } },
      stats: { totalSessions: 0 },
      'restore-status': outcome,
      'restore-copy': { isDone: true },
    };
    io.respond = ({ type }) => responses[type] ?? facts;
    const { exitCode, stderr } = await io.run(['restore', directory, mode, '--yes']);
    assert.equal(exitCode, 0, stderr);
    return stderr;
  }

  it('warns if there was nothing to restore', async () => {
    const io = new FakeIo();
    io.respond = () => ({
      clusterId: 'c',
      ...facts,
      state: 'done',
      restored: 0,
      skipped: 0,
      skippedDeleted: 0,
      revision: 9,
    });
    assert.match((await io.run(['restore', directory, '--merge'])).stderr, /warning: nothing was restored/);
  });

  it('names TMPDIR if its temporary engine is full', async () => {
    const io = new FakeIo();
    io.respond = () => {
      throw new StorageError({
        code: 'ENGINE_FULL',
        directory: '/tmp/holdfast-restore-a/engine',
        errno: 'ENOSPC',
        problem: 'full',
      });
    };
    assert.match((await io.run(['restore', directory])).stderr, /hint: set TMPDIR/);
  });

  for (const [signal, during, exitCode, last] of [
    ['SIGINT', 'restore-begin', 130, ['restore-begin', 'restore-drop']],
    ['SIGINT', 'restore-chunk', 130, ['restore-chunk', 'restore-drop']],
    ['SIGTERM', 'restore-chunk', 143, ['restore-chunk', 'restore-drop']],
    ['SIGINT', 'restore-commit', 0, ['restore-commit', 'restore-status']],
    ['parent gone', 'restore-chunk', 0, ['restore-commit', 'restore-status']],
  ] as const) {
    it(`${exitCode === 0 ? 'finishes' : 'drops the upload'} after ${signal} during ${during}`, async () => {
      const io = new FakeIo();
      io.respond = ({ type }) => {
        if (type === during) io.stop(signal);
        return { clusterId: 'c', ...facts, state: 'done', restored: 2, skipped: 0, skippedDeleted: 0, revision: 9 };
      };
      const result = await io.run(['restore', directory, '--merge']);
      assert.deepEqual([result.exitCode, io.requests.slice(-2).map(({ request }) => request.type)], [exitCode, last]);
    });
  }

  it('warns of deletions that it may undo', async () => {
    assert.match(
      await restored(0, 0, '--merge', { clusterId: 'new' }),
      /^warning: keys that were deleted after 1970\S+ may return, because the backup is from another cluster$/m,
    );
    assert.match(await restored(0, 0, '--merge'), /^warning: .* remembers deletions for only 7d$/m);
    assert.doesNotMatch(await restored(0, 0, '--include-deleted'), /warning/);
  });

  it('reports why sessions were skipped, and how to restore deleted ones', async () => {
    const both = await restored(3, 2, '--replace');
    assert.match(both, /^sessions skipped because they have expired: 1$/m);
    assert.match(
      both,
      /^sessions skipped because they were deleted after revision 2: 2; --include-deleted restores them, which undoes these logouts$/m,
    );
    assert.match(await restored(1, 0, '--merge'), /^sessions skipped because they have expired or already exist: 1$/m);
    assert.doesNotMatch(await restored(0, 0, '--replace'), /skipped because/);
  });

  it('merges a backup that a salvage has put in doubt only on request', async () => {
    const run = async (...flags: string[]) => {
      const io = new FakeIo();
      const outcome = { state: 'done', restored: 2, skipped: 0, skippedDeleted: 0, revision: 9 };
      const status = (request: object) => ({ ...outcome, isInDoubt: 'backup' in request });
      io.respond = (request) => (request.type === 'restore-status' ? status(request) : { clusterId: 'c', ...facts });
      const result = await io.run(['restore', directory, '--merge', ...flags]);
      return { ...result, last: io.requests.at(-1)?.request.type };
    };
    const [declined, overridden, json] = [await run(), await run('--include-uncertain'), await run('--json')];
    assert.deepEqual([declined.exitCode, declined.last, overridden.exitCode], [10, 'restore-drop', 0]);
    assert.match(declined.stderr, /nothing was restored: .*--include-uncertain/);
    assert.match(overridden.stderr, /^warning: the cluster has lost .*old values may return/m);
    assert.deepEqual([json.exitCode, JSON.parse(json.stdout).skippedUncertain], [10, 2]);
  });

  it('says when the cluster has registered it', async () => {
    assert.match(await restored(0, 0, '--merge'), /^registered with the cluster: /);
  });

  it('warns if every session in the backup has expired, and only then', async () => {
    const warning = /^warning: nothing was restored, because every session in the backup has expired/m;
    assert.doesNotMatch(await restored(2, 0, '--merge'), warning);
    const cluster = await FakeCluster.start();
    cluster.apply(1_000, storeCommand('a', Uint8Array.of(1), { ttlMs: 60_000 }));
    await rm(directory, { recursive: true });
    await takePart(
      cluster.client,
      await openBackup(directory, {}),
      () => new ProgressBar(new FakeIo(), 'test', 1, false),
    );
    assert.match(await restored(1, 0, '--merge'), warning);
  });

  it('does not suggest --include-deleted for deletions that it cannot undo', async () => {
    const during = /^sessions skipped because they were deleted during the restore: 2$/m;
    assert.match(await restored(2, 2, '--include-deleted'), during);
  });

  it("applies this cluster's deletions to another cluster's backup", async () => {
    const io = new FakeIo();
    io.respond = () => ({
      clusterId: 'new',
      ...facts,
      state: 'done',
      restored: 0,
      skipped: 2,
      skippedDeleted: 2,
      revision: 9,
    });
    const { stderr } = await io.run(['restore', directory, '--merge']);
    const begin = io.requests.map(({ request }) => request).find((request) => request.type === 'restore-begin');
    assert.equal(begin?.deletedAfter, REVISION_OF_OTHER_CLUSTER);
    assert.match(stderr, /deleted in this cluster: 2; --include-deleted restores/);
  });

  /** A cluster with the given restore status, which calls `onUpload` for each chunk. */
  function clusterWith(status: object, onUpload: () => void): FakeIo {
    const io = new FakeIo();
    const outcome = { state: 'done', restored: 2, skipped: 0, skippedDeleted: 0, revision: 9 };
    io.respond = (request) => {
      if (request.type === 'restore-chunk') onUpload();
      return {
        clusterId: 'new',
        ...facts,
        ...outcome,
        ...(('backup' in request || request.type === 'status') && status),
      };
    };
    return io;
  }

  for (const [cause, flags, status, warning] of [
    ['a backup in doubt', ['--replace', '--yes'], { isInDoubt: true }, /has lost the record/],
    ["another cluster's backup", ['--merge'], {}, /from another cluster/],
    ['resumed TTLs', ['--merge', '--resume-ttls'], { clusterId: 'c' }, /a wrong clock/],
  ] as const) {
    it(`warns with --json, before the upload, that ${cause} may undo deletions`, async () => {
      let beforehand: string | undefined;
      const io: FakeIo = clusterWith(status, () => {
        beforehand ??= io.errors;
      });
      const { exitCode, stdout, stderr } = await io.run(['restore', directory, ...flags, '--json']);
      assert.equal(exitCode, 0, stderr);
      for (const text of [beforehand, JSON.parse(stdout).warnings, JSON.parse(stderr || '{}').warnings])
        assert.match(String(text), warning);
    });
  }

  it('ends the one line of those warnings before the result, since a terminal or log may merge the streams', async () => {
    const io = clusterWith({}, () => {});
    Object.defineProperty(io, 'stdout', { value: io.stderr });
    const { stderr } = await io.run(['restore', directory, '--merge', '--json', '--timeout=4s', '--timeout=5s']);
    const [{ warnings }, result, ...rest] = stderr
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    assert.deepEqual([warnings.length, result.restored, rest], [2, 2, []]);
  });

  it('prints one line of JSON to stderr if it fails after such warnings', async () => {
    const io = clusterWith({}, () => {
      throw new RequestError({ code: 'NO_SPACE', problem: 'the disk is full' });
    });
    const { stderr } = await io.run(['restore', directory, '--merge', '--json']);
    assert.match(stderr, /^.+\n$/);
    const { warnings, error } = JSON.parse(stderr);
    assert.deepEqual([warnings?.length, error.code], [1, 'NO_SPACE']);
  });

  it('lets only a small merge block, judged by the uncompressed size', async () => {
    assert.match(await restored(0, 0, '--merge', { revision: 0 }), /no requests for less than a second/);
    const cluster = await FakeCluster.start();
    cluster.dataBytes = 1_000_000;
    for (let i = 0; i < 24; i++) cluster.store(1_000, `s${i}`);
    await rm(directory, { recursive: true });
    await takePart(
      cluster.client,
      await openBackup(directory, {}),
      () => new ProgressBar(new FakeIo(), 'test', 1, false),
    );
    assert.doesNotMatch(await restored(0, 0, '--merge', { revision: 0 }), /no requests/);
  });
});
