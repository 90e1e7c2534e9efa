/** The order of a restore's steps, against a real state machine with an injected clock. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { type Command, MACHINE_VERSION_MAX, RECOVERY_REVISION_GAP, RequestError } from '@holdfast/protocol';
import { SERVED_VERSION } from '@holdfast/sessions';
import type { BackupDirectory } from '@holdfast/storage';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { openBackup } from '../src/backup-files.ts';
import {
  type BackupClient,
  linksOf,
  noProgress,
  type RestoreHost,
  type RestoreOptions,
  runRestore,
  takePart,
} from '../src/core.ts';
import { localHost } from '../src/local-host.ts';
import { restoreBackup } from '../src/restore-backup.ts';
import { FakeCluster, storeOf } from './fake-cluster.ts';

describe('the steps of a restore', () => {
  const directory = useTemporaryDirectory();
  let backup: BackupDirectory;
  let target: FakeCluster;
  let nowMs: number;
  let sleepers: { readonly untilMs: number; readonly wake: () => void }[];
  let clusterId: string;
  let warnings: string[];
  let isReplaying: boolean;
  let refused: string | undefined;
  let revisionJump: number;

  beforeEach(async () => {
    const source = await FakeCluster.start();
    backup = await openBackup(directory, {});
    for (const [i, id] of ['a', 'b', 'c'].entries()) {
      source.store(1_000 * (i + 1), id);
      if (id === 'c') source.store(4_000, 'd');
      await takePart(source.client, backup, () => noProgress);
    }
    nowMs = 10_000;
    sleepers = [];
    clusterId = 'c';
    warnings = [];
    refused = undefined;
    revisionJump = 0;
  });

  /** A cluster that has lost the sessions of the backup. */
  async function startAt(version: number): Promise<void> {
    target = await FakeCluster.startAt(version);
    for (let i = 0; i < 5; i++) target.store(1, 'kept');
  }

  async function execute(request: { readonly type: string }): Promise<unknown> {
    if (request.type === refused) throw new RequestError({ code: 'NO_SPACE', problem: 'the disk is full' });
    target.clusterId = clusterId;
    return target.serveRestore(request, nowMs, revisionJump);
  }

  /** Time passes only in `pass` during the replay, and in every sleep after it. */
  const sleep: RestoreHost['sleep'] = async (durationMs, signal) => {
    if (signal === undefined) nowMs += durationMs;
    else
      await new Promise<void>((wake) => {
        sleepers.push({ untilMs: nowMs + durationMs, wake });
        signal.onabort = () => wake();
      });
  };

  async function pass(durationMs: number): Promise<void> {
    for (const endMs = nowMs + durationMs; nowMs < endMs; nowMs += 5_000) {
      for (const { untilMs, wake } of sleepers) if (untilMs <= nowMs) wake();
      await new Promise(setImmediate);
    }
  }

  /** @param duringReplay runs when the replay of the chain begins */
  async function merge(duringReplay: () => unknown, options: RestoreOptions = {}): Promise<string[]> {
    const openScratchEngine = async () => {
      isReplaying = true;
      await duringReplay();
      return localHost.openScratchEngine();
    };
    isReplaying = false;
    const host = { ...localHost, sleep, openScratchEngine };
    const client = { execute } as BackupClient;
    const warn = (text: string) => void warnings.push(text);
    await runRestore({ client, backup, host }, linksOf(backup, directory), { mode: 'merge', warn, ...options });
    return ['a', 'b', 'c', 'd', 'kept'].filter((id) => target.machine.get(id) !== undefined);
  }

  const logOut = () => target.apply(nowMs, { type: 'delete', ids: ['a'] });

  for (const version of [SERVED_VERSION, MACHINE_VERSION_MAX]) {
    it(`keeps a logout during the replay of a chain, at version ${version}`, async () => {
      await startAt(version);
      const onRegistered = () => assert.ok(!isReplaying);
      assert.deepEqual(await merge(logOut, { onRegistered }), ['b', 'c', 'd', 'kept']);
    });

    it(`stays registered through a replay of half an hour, at version ${version}`, async () => {
      await startAt(version);
      assert.deepEqual(await merge(() => pass(1_800_000).then(logOut)), ['b', 'c', 'd', 'kept']);
    });

    it(`keeps that logout in a restore to a point in time, at version ${version}`, async () => {
      await startAt(version);
      assert.deepEqual(await merge(logOut, { at: 3_500 }), ['b', 'c', 'kept']);
    });
  }

  it('brings back expired sessions only with resumeTtls, each with the TTL that it had left', async () => {
    const source = await FakeCluster.start();
    const expiring = (id: string, ttlMs: number) => ({ ...storeOf(id, new Uint8Array(1)), ttlMs });
    source.apply(1_000, expiring('a', 9_000), expiring('b', 9_000), expiring('c', 1_000));
    source.store(4_000, 'd');
    backup = await openBackup(`${directory}/expiring`, {});
    await takePart(source.client, backup, () => noProgress);
    await startAt(6);
    nowMs = 100_000;
    assert.deepEqual(await merge(() => {}), ['d', 'kept']);
    const options = { resumeTtls: true, onRegistered: logOut };
    assert.deepEqual(await merge(() => {}, options), ['b', 'd', 'kept']);
    assert.equal(target.machine.get('b')?.expiresAt, 106_000);
    assert.match(warnings.join(), /may return, because a wrong clock.*tokens that have expired must be created again/);
  });

  const mergeWith = (options: RestoreOptions = {}) => merge(() => {}, options);
  const everything = ['a', 'b', 'c', 'd', 'kept'];

  it('points to --to-revision if resumeTtls restores nothing from a chain that runs past the wrong start', async () => {
    const source = await FakeCluster.start();
    source.apply(1_000, { ...storeOf('a', new Uint8Array(1)), ttlMs: 1_000 });
    backup = await openBackup(`${directory}/past`, {});
    await takePart(source.client, backup, () => noProgress);
    source.store(9_000, 'kept');
    await takePart(source.client, backup, () => noProgress);
    await startAt(6);
    assert.deepEqual(await mergeWith({ resumeTtls: true }), ['kept']);
    assert.match(warnings.splice(0).join(), /nothing was restored.*--to-revision/);
    assert.deepEqual(await mergeWith({ resumeTtls: true, toRevision: 1 }), ['a', 'kept']);
    assert.doesNotMatch(warnings.join(), /--to-revision/);
  });

  it('warns before it restores a backup from before a recovery', async () => {
    await startAt(MACHINE_VERSION_MAX);
    await mergeWith();
    assert.doesNotMatch(warnings.join(), /may return/);
    revisionJump = RECOVERY_REVISION_GAP;
    const warnOfLogouts = (warning: string) => assert.fail(warning);
    await assert.rejects(mergeWith({ warnOfLogouts }), /may return, because the cluster was recovered/);
  });

  it('warns if includeDeleted merges a backup that is in doubt', async () => {
    await startAt(6);
    target.machine.restores.withhold([], 'all');
    assert.deepEqual(await mergeWith({ includeDeleted: true }), everything);
    assert.match(warnings.join(), /lost the record.*old values may return/);
  });

  it("declines another cluster's backup once the record of missed deletions has overflowed", async () => {
    await startAt(6);
    clusterId = 'other';
    const overflow = () => {
      logOut();
      for (let i = 0; i < 200; i++)
        target.apply(nowMs, { type: 'revoke-sessions', user: 'ann', prefix: `${i}`.padEnd(100, '.') });
    };
    assert.deepEqual(await merge(overflow), ['kept']);
    for (let attempt = 0; attempt < 2; attempt++) assert.deepEqual(await mergeWith(), ['kept']);
    assert.deepEqual(await mergeWith({ includeUncertain: true }), everything);
  });

  describe('while a salvage awaits the merge of another backup', () => {
    beforeEach(async () => {
      await startAt(6);
      target.machine.restores.noteDroppedSessions();
      logOut();
      clusterId = 'other';
    });

    it('merges only with abandonDropped, which undoes no logout', async () => {
      for (const options of [{}, { includeDeleted: true }, { includeUncertain: true }])
        assert.deepEqual(await mergeWith(options), ['kept']);
      assert.deepEqual(await mergeWith({ abandonDropped: true }), ['b', 'c', 'd', 'kept']);
      assert.equal(target.machine.restores.salvageRevision, 0);
    });

    it('only warns of a replacement', async () => {
      assert.deepEqual(await mergeWith({ mode: 'replace' }), ['b', 'c', 'd']);
      assert.match(warnings.join(), /gives up the sessions that the salvage dropped/);
    });

    it('accepts the backup after that merge', async () => {
      await execute({ type: 'restore-begin', restoreId: 'r', mode: 'merge', deletedAfter: 3 } as Command);
      await execute({ type: 'restore-commit', restoreId: 'r', chunks: 0 } as Command);
      assert.ok((await mergeWith()).includes('b'));
    });

    it('accepts the backup after seven days, and does not prolong them by declining', async () => {
      for (const isWaiting of [true, false]) {
        await mergeWith();
        nowMs += 4 * 86_400_000;
        target.store(nowMs, 'kept');
        assert.equal(target.machine.restores.salvageRevision !== 0, isWaiting);
      }
      assert.ok((await mergeWith()).includes('d'));
    });
  });

  for (const [source, revision, timeMs, isMerged] of [
    ['c', 4, 5_000, true],
    ['c', 5, 5_000, false],
    ['other', 5, 3_000, true],
    ['other', 5, 5_000, false],
  ] as const) {
    it(`${isMerged ? 'merges' : 'declines'} a backup of cluster ${source} from ${isMerged ? 'after' : 'before'} a cutoff`, async () => {
      await startAt(MACHINE_VERSION_MAX);
      clusterId = source;
      target.apply(nowMs, { type: 'drop-tombstones', revision, timeMs });
      assert.equal((await merge(() => {})).includes('a'), isMerged);
      assert.equal(/may return/.test(warnings.join()), isMerged && source === 'other');
    });
  }

  it('emits a process warning before it may undo logouts, if the caller takes no warnings', async () => {
    await startAt(8);
    clusterId = 'other';
    target.apply(nowMs, { type: 'drop-tombstones', revision: 5, timeMs: 3_000 });
    const emit = mock.method(process, 'emitWarning', (text: string) => {
      if (target.machine.get('a') === undefined) warnings.push(text);
    });
    await restoreBackup({ execute } as BackupClient, directory, { mode: 'merge' }).finally(() => emit.mock.restore());
    assert.match(warnings.join(), /may return, because the backup is from another cluster/);
  });

  it('keeps that logout if the cluster switches its version during the replay', async () => {
    await startAt(SERVED_VERSION);
    const switchAfterLogout = () => [
      logOut(),
      target.apply(nowMs, { type: 'set-version', version: MACHINE_VERSION_MAX }),
    ];
    assert.deepEqual(await merge(switchAfterLogout, { at: 3_500 }), ['b', 'c', 'kept']);
  });

  it('fails if the cluster has dropped the registration, because logouts were not recorded since', async () => {
    await startAt(6);
    const standStill = () => {
      nowMs += 1_800_000;
      logOut();
    };
    for (const options of [{}, { at: 3_500 }]) await assert.rejects(merge(standStill, options), { code: 'VALIDATION' });
    assert.equal(target.machine.get('a'), undefined);
  });

  for (const type of ['restore-chunk', 'restore-commit']) {
    it(`gives up its registration if ${type} is refused`, async () => {
      await startAt(6);
      refused = type;
      await assert.rejects(
        merge(() => {}),
        { code: 'NO_SPACE' },
      );
      refused = undefined;
      assert.deepEqual(await merge(() => {}), ['a', 'b', 'c', 'd', 'kept']);
    });
  }

  it('gives up its registration if it is cancelled during the replay', async () => {
    await startAt(6);
    const stop = new AbortController();
    await assert.rejects(
      merge(() => stop.abort(new Error('cancelled')), { cancellation: () => stop.signal }),
      /cancelled/,
    );
    assert.deepEqual(await merge(() => {}), ['a', 'b', 'c', 'd', 'kept']);
  });
});
