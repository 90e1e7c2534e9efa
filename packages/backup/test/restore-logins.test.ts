// Tier: short
/** The logins, policies and quotas of a backup, restored into a real state machine. */
import assert from 'node:assert/strict';
import { MACHINE_VERSION_MAX, RECOVERY_REVISION_GAP, type RequestError, storeCommand } from '@holdfast/protocol';
import { SERVED_VERSION, TOMBSTONE_KEPT_MS } from '@holdfast/sessions';
import { useTemporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { openBackup } from '../src/backup-files.ts';
import { type BackupClient, noProgress, type RestoreOptions, takePart } from '../src/core.ts';
import { restoreBackup } from '../src/restore-backup.ts';
import { FakeCluster } from './fake-cluster.ts';

const HOUR_MS = 3_600_000;
const record = `shop:login:d${'0'.repeat(31)}`;
const plainSession = `sess:${'a'.repeat(32)}`;
const logins = [record, 'ann', 'app:cart'];
const others = ['app:transition', 'app:transition:acme', 'counter', plainSession];
const policy = { pattern: 'app:*', db: 0, stayDeletedMs: HOUR_MS };
const quota = { prefix: 'app:', db: 0, sessionsMax: 100, sizeBytesMax: null, evictAfterMs: null };
const store = (id: string, options = {}) => storeCommand(id, Uint8Array.of(1), options);

describe('the logins of a backup', () => {
  const directory = useTemporaryDirectory();
  let cluster: FakeCluster;
  let nowMs: number;
  let revisionJump: number;

  async function backUp(): Promise<void> {
    await takePart(cluster.client, await openBackup(directory, {}), () => noProgress);
  }

  /** Fills a cluster, and backs it up. A fourth login has expired by the time of any restore. */
  async function begin(version = MACHINE_VERSION_MAX): Promise<void> {
    cluster = await FakeCluster.startAt(version);
    [nowMs, revisionJump] = [10_000, 0];
    cluster.apply(1_000, { type: 'set-policy', ...policy }, { type: 'set-quota', ...quota });
    cluster.apply(1_000, store(record), store('ann', { user: 'ann' }), store('app:cart', { ttlMs: 900 * HOUR_MS }));
    cluster.apply(1_000, ...others.map((id) => store(id)), store('bob', { user: 'bob', ttlMs: 1 }));
    await backUp();
  }

  async function startAnother(): Promise<void> {
    cluster = await FakeCluster.startAt(MACHINE_VERSION_MAX);
    cluster.clusterId = 'other';
  }

  function restore(options: RestoreOptions = {}, onRequest = (_type: string): void => {}) {
    const execute = (request: { readonly type: string }) => {
      onRequest(request.type);
      return cluster.serveRestore(request, nowMs, revisionJump);
    };
    return restoreBackup({ execute } as BackupClient, directory, { mode: 'merge', warn: () => {}, ...options });
  }

  const present = () => [...logins, ...others].filter((id) => cluster.machine.get(id) !== undefined);

  async function assertRefused(reason: RegExp, options: RestoreOptions = {}, count = 3): Promise<void> {
    const { revision, policies } = cluster.machine;
    const policyCount = policies.all.length;
    await assert.rejects(restore(options), ({ failure }: RequestError) => {
      assert.ok(failure.code === 'VALIDATION');
      assert.match(failure.problem, new RegExp(`holds ${count} logins`));
      assert.match(failure.problem, reason);
      return /--end-logins.*--keep-logins/.test(failure.hint);
    });
    const { machine } = cluster;
    const unchanged = [revision, policyCount, undefined];
    assert.deepEqual([machine.revision, machine.policies.all.length, machine.restores.unfinished], unchanged);
  }

  describe('in another cluster', () => {
    beforeEach(async () => {
      await begin();
      await startAnother();
    });

    it('need a choice', async () => {
      await assertRefused(/another cluster/);
      await assertRefused(/another cluster/, { chooseLogins: async () => undefined });
      await assert.rejects(restore({ endLogins: true, keepLogins: true }), /mutually exclusive/);
    });

    for (const options of [
      { endLogins: true },
      { endLogins: true, includeDeleted: true },
      { chooseLogins: async () => 'end' as const },
    ]) {
      it(`are ended with ${Object.keys(options)}, unlike the markers of transitions and the cluster's own`, async () => {
        cluster.apply(nowMs, store('ann', { user: 'ann' }));
        const { restored, skipped, skippedLogins, sessionLikeKeys } = await restore(options);
        assert.deepEqual([restored, skipped, skippedLogins, sessionLikeKeys], [4, 4, 3, 1]);
        assert.deepEqual(present(), ['ann', ...others]);
      });
    }

    for (const option of ['keepLogins', 'includeDeleted', 'includeUncertain']) {
      it(`are kept with ${option}`, async () => {
        await restore({ [option]: true, warnOfLogouts: assert.fail });
        assert.deepEqual(present(), [...logins, ...others]);
      });
    }

    it("include the keys of the cluster's policies", async () => {
      cluster.apply(nowMs, { type: 'set-policy', ...policy, pattern: 'sess:*' });
      assert.equal((await restore({ endLogins: true })).skippedLogins, 4);
      assert.ok(!present().includes(plainSession));
    });

    it('get their policies and quotas before the commit', async () => {
      let settings: unknown;
      const { restoredSettings } = await restore({ keepLogins: true }, (type) => {
        if (type === 'restore-commit') settings = cluster.settings;
      });
      assert.deepEqual([settings, restoredSettings], Array(2).fill({ policies: [policy], quotas: [quota] }));
    });

    it('get their policies, but no quota, beside other keys', async () => {
      cluster.store(nowMs, 'kept');
      const { omittedSettings } = await restore({ keepLogins: true });
      assert.deepEqual([cluster.settings.policies, omittedSettings?.quotas], [[policy], [quota]]);
      assert.deepEqual(cluster.settings.quotas, []);
    });

    for (const mode of [undefined, 'merge'] as const) {
      it(`get their quotas in a cluster that holds only markers, in ${mode ?? 'the default'} mode`, async () => {
        cluster.store(nowMs, ...Array.from({ length: 150 }, (_, i) => `shop:@${i}:transition`));
        const { restoredSettings } = await restore({ keepLogins: true, mode });
        assert.deepEqual(restoredSettings, { policies: [policy], quotas: [quota] });
        await assert.rejects(restore({ keepLogins: true, mode: undefined }), /the cluster holds 157 sessions/);
      });
    }

    it('replace no policy of the cluster', async () => {
      const own = { ...policy, stayDeletedMs: 1_000 };
      cluster.apply(nowMs, { type: 'set-policy', ...own });
      const { omittedSettings } = await restore({ keepLogins: true });
      assert.deepEqual([cluster.settings.policies, omittedSettings?.policies], [[own], [policy]]);
    });
  });

  it('need no choice if there are none, or all have expired', async () => {
    cluster = await FakeCluster.startAt(MACHINE_VERSION_MAX);
    cluster.apply(1_000, store('counter'), store('ann', { user: 'ann', ttlMs: 1_000 }));
    await backUp();
    await startAnother();
    [nowMs, revisionJump] = [10_000, 0];
    assert.equal((await restore({ chooseLogins: assert.fail })).restored, 1);
  });

  describe('in their own cluster', () => {
    beforeEach(() => begin());

    it('need no choice in an ordinary restore, even after an interrupted one, and leave its settings alone', async () => {
      cluster.apply(nowMs, { type: 'delete', ids: ['ann'] }, { type: 'remove-policy', ...policy });
      await assert.rejects(restore({ cancellation: () => AbortSignal.abort() }));
      const { omittedSettings } = await restore({ mode: 'replace', warnOfLogouts: assert.fail });
      assert.deepEqual(present(), [record, 'app:cart', ...others]);
      assert.deepEqual([cluster.settings.policies, omittedSettings], [[], { policies: [policy], quotas: [] }]);
    });

    for (const user of [null, 'bob']) {
      it(`stay ended if a write has ${user ? 'changed' : 'removed'} their user`, async () => {
        cluster.apply(nowMs, store('ann', { user }), store('counter', { user: 'eve' }));
        assert.equal((await restore({ mode: 'replace', chooseLogins: assert.fail })).skippedDeleted, 1);
        assert.deepEqual(present(), [record, 'app:cart', ...others]);
      });
    }

    it('need a choice after another restore, until the next backup', async () => {
      await restore({ mode: 'replace', endLogins: true });
      for (let attempt = 0; attempt < 2; attempt++) await assertRefused(/another restore/);
      cluster.apply(nowMs, store('ann', { user: 'ann' }));
      await backUp();
      await restore({ chooseLogins: assert.fail });
    });

    it('need a choice once the tombstones may have ended, with resumed TTLs, and after a recovery', async () => {
      await assertRefused(/wrong clock/, { resumeTtls: true }, 4);
      revisionJump = RECOVERY_REVISION_GAP;
      await assertRefused(/was recovered/);
      revisionJump = -2;
      await assertRefused(/older data/);
      [nowMs, revisionJump] = [TOMBSTONE_KEPT_MS, 0];
      await assertRefused(/remembers deletions for only/);
    });

    it('need a choice if the backup is in doubt', async () => {
      cluster.apply(nowMs, { type: 'delete', ids: ['ann'] });
      cluster.machine.restores.withhold([], 'all');
      const { isInDoubt, restored, skippedLogins } = await restore();
      assert.deepEqual([isInDoubt, restored, skippedLogins], [true, 0, 3]);
      await assertRefused(/lost the record/, { mode: 'replace' });
      await restore({ mode: 'replace', endLogins: true });
      assert.deepEqual(present(), others);
    });
  });

  describe('from before the switch to version 11', () => {
    beforeEach(() => begin(SERVED_VERSION));
    const switchVersion = () => cluster.apply(nowMs, { type: 'set-version', version: MACHINE_VERSION_MAX });

    it('need a choice only until the switch, if no restore has followed', async () => {
      await assertRefused(/until its upgrade is complete/);
      switchVersion();
      await restore({ chooseLogins: assert.fail });
    });

    for (const isForgotten of [false, true]) {
      it(`need a choice after a restore${isForgotten ? ' that an interrupted one has displaced' : ''}`, async () => {
        await restore({ keepLogins: true });
        if (isForgotten) await assert.rejects(restore({ cancellation: () => AbortSignal.abort() }));
        switchVersion();
        await assertRefused(/another restore/);
      });
    }
  });
});

describe('the oldest session of a user after a merge', () => {
  const directory = useTemporaryDirectory();

  for (const resumeTtls of [false, true]) {
    it(`is the first that a limit drops${resumeTtls ? ', with resumed TTLs' : ''}`, async () => {
      const cluster = await FakeCluster.startAt(MACHINE_VERSION_MAX);
      const login = (id: string, userLimit?: object) => store(id, { user: 'ann', ttlMs: HOUR_MS, userLimit });
      cluster.apply(1_000, login('oldest'));
      await takePart(cluster.client, await openBackup(directory, {}), () => noProgress);
      cluster.apply(2_000, { type: 'delete', ids: ['oldest'] }, login('newer'));
      const client = { execute: (request: { readonly type: string }) => cluster.serveRestore(request, 9_000) };
      const options = { mode: 'merge', includeDeleted: true, resumeTtls, warn: () => {} } as const;
      await restoreBackup(client as BackupClient, directory, options);
      assert.equal(cluster.machine.get('oldest')?.expiresAt, HOUR_MS + (resumeTtls ? 9_000 : 1_000));
      cluster.apply(10_000, login('newest', { sessions: 2, whenFull: 'drop-oldest' }));
      assert.deepEqual(
        ['oldest', 'newer', 'newest'].filter((id) => cluster.machine.get(id)),
        ['newer', 'newest'],
      );
    });
  }
});
