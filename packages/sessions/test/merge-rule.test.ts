// Tier: short
/** What a restore may bring back from version 6: scopes, flushes, large users, and the bound of the record. */
import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { type Command, encodeCommandBody, limits, operationCodes, type Scope, sinceVersion } from '@holdfast/protocol';
import { SessionMachine, TOMBSTONE_KEPT_MS } from '../src/index.ts';
import { Driven, each, openAtVersion, options, store, takeSnapshot } from './harness.ts';
import { backUp } from './restore-harness.ts';
import { TinyEngine } from './tiny-engine.ts';

const backup = { revision: 1, index: 1 };
const inDatabase1 = '\u00101:a';
const binary = '\u0011app:\u00ff';
const ids = ['a', 'app:1', binary, inDatabase1];
const database0: Scope = { prefix: '', db: 0 };
const byUser: Command = { type: 'delete-by-user', user: 'ann' };
const logout = (...ids: string[]): Command => ({ type: 'delete', ids });

function scoped(scope: Scope, command: Command): Command {
  const wrapped = { operationCode: operationCodes[command.type], body: encodeCommandBody(command) };
  return { type: 'scoped-write', ...scope, users: [], ...wrapped };
}

/** A cluster that lacks the sessions of a backup, which all belong to `ann`. */
class Target {
  node!: Driven;
  #ids: readonly string[] = [];
  #chunks: Uint8Array[] = [];
  #restoreId = '';
  timeMs = 2;

  static async lacking(ids: readonly string[], version = 6): Promise<Target> {
    const source = await openAtVersion(version);
    for (const id of ids) source.done(1, store(id, { user: 'ann' }));
    const target = new Target();
    target.#ids = ids;
    target.#chunks = await backUp(source, 20_000);
    target.node = await openAtVersion(version);
    for (let i = 0; i < 3; i++) target.run(store('kept'));
    return target;
  }

  get present(): string[] {
    return this.#ids.filter((id) => this.node.machine.get(id) !== undefined);
  }

  get isInDoubt(): boolean {
    return this.node.machine.restores.isInDoubt(backup);
  }

  get commitCommand(): Command {
    return { type: 'restore-commit', restoreId: this.#restoreId, chunks: this.#chunks.length };
  }

  run(command: Command): void {
    this.node.done(this.timeMs, command);
  }

  begin(mode: 'merge' | 'replace' = 'merge', deletedAfter: number | null = backup.revision): void {
    this.#restoreId += 'r';
    this.run({ type: 'restore-begin', restoreId: this.#restoreId, mode, deletedAfter });
  }

  copy(): void {
    while (!this.node.done(this.timeMs, { type: 'restore-copy', restoreId: this.#restoreId }).isDone);
  }

  upload(): void {
    for (const [number, chunk] of this.#chunks.entries())
      this.run({ type: 'restore-chunk', restoreId: this.#restoreId, number, chunk });
  }

  async commit(): Promise<string[]> {
    const { restores } = this.node.machine;
    if (restores.needsRecheck) this.copy();
    this.run(this.commitCommand);
    await restores.finish(() => false);
    assert.equal(restores.outcome(this.#restoreId).restored, this.present.length);
    return this.present;
  }

  merge(deletedAfter: number | null = backup.revision): Promise<string[]> {
    this.begin('merge', deletedAfter);
    this.upload();
    return this.commit();
  }

  drop(): void {
    this.run({ type: 'restore-drop', restoreId: this.#restoreId });
  }

  switchTo6(): void {
    this.run({ type: 'update-member', nodeId: 1, name: 'n1', address: 'a', machineVersion: 6 });
    this.run({ type: 'set-version', version: 6 });
  }

  /** Goes on as a node that has installed a snapshot of this one. */
  async reinstall(prefersBlocks: boolean): Promise<void> {
    const engine = new TinyEngine();
    const { chunks } = await takeSnapshot(this.node.machine, prefersBlocks);
    this.node = new Driven(engine, await SessionMachine.install(engine, each(chunks), options));
    this.node.log.entries.length = this.node.machine.appliedIndex - 1;
  }

  async snapshotBytes(): Promise<number> {
    return (await takeSnapshot(this.node.machine)).chunks.reduce((sum, { length }) => sum + length, 0);
  }
}

const onlySession = { user: 'ann', userLimit: { sessions: 1, whenFull: 'drop-oldest' } } as const;
const deletions: Record<string, readonly [Command, left: readonly string[]]> = {
  'by user': [byUser, []],
  'by user in database 0': [scoped(database0, byUser), [inDatabase1]],
  'by user in database 1': [scoped({ prefix: '', db: 1 }, byUser), ['a', 'app:1', binary]],
  'by user under a prefix': [scoped({ prefix: 'app:', db: 0 }, byUser), ['a', inDatabase1]],
  'by a login in database 0': [scoped(database0, store('new', onlySession)), [inDatabase1]],
  'by a login in the branch of a transaction that did not run': [
    { type: 'txn', guards: [], thenDo: [store('new')], elseDo: [store('new', onlySession)] },
    ids,
  ],
  'by FLUSHALL': [{ type: 'flush', scope: null }, []],
  'by FLUSHDB': [{ type: 'flush', scope: database0 }, [inDatabase1]],
  "by a scoped token's flush": [{ type: 'flush', scope: { prefix: 'app:', db: 0 } }, ['a', inDatabase1]],
};

describe('the merge rule', () => {
  it('keeps the deletion of a missing session whose transaction creates another with its ID', async () => {
    const target = await Target.lacking(['a', 'b']);
    target.begin('replace');
    target.run({ type: 'txn', guards: [], thenDo: [{ type: 'delete', ids: ['a'] }, store('a')], elseDo: [] });
    target.upload();
    assert.deepEqual(await target.commit(), ['b']);
  });

  for (const [name, [deletion, left]] of Object.entries(deletions)) {
    it(`applies a deletion ${name} to its scope and no further`, async () => {
      for (const kind of ['blocking', 'merge', 'replace'] as const) {
        for (const isUploaded of [false, true]) {
          const target = await Target.lacking(ids);
          target.begin(kind === 'replace' ? 'replace' : 'merge');
          if (kind === 'merge') target.copy();
          if (isUploaded) target.upload();
          target.run(deletion);
          await target.reinstall(isUploaded);
          if (!isUploaded) target.upload();
          assert.deepEqual(await target.commit(), left, `${kind}, uploaded: ${isUploaded}`);
        }
      }
    });
  }

  it('restores the login records that a FLUSHDB would have kept, but not after a FLUSHALL of the same scope', async () => {
    const record = `app:login:d${'0'.repeat(31)}`;
    const flushdb = { type: 'flush', scope: database0, sparesLogins: true } as const;
    for (const [flushes, left] of [
      [[flushdb], [record]],
      [[{ type: 'flush', scope: database0 }, flushdb], []],
    ] as const) {
      const target = await Target.lacking(['a', record], sinceVersion.flushSparesLogins);
      target.begin();
      target.copy();
      for (const flush of flushes) target.run(flush);
      target.upload();
      assert.deepEqual(await target.commit(), left);
    }
  });

  it('applies a deletion by user to a session whose ID had another user then, and has that user again', async () => {
    const target = await Target.lacking(['a']);
    target.run(store('a', { user: 'bob' }));
    target.begin('replace');
    target.run(byUser);
    target.run(store('a', { user: 'ann' }));
    target.upload();
    assert.deepEqual(await target.commit(), []);
  });

  it('spares the session that a user with a limit of one stores again', async () => {
    const target = await Target.lacking(['a', 'b']);
    target.run(store('a', { user: 'ann' }));
    target.begin('replace');
    target.run(store('a', onlySession));
    target.upload();
    assert.deepEqual(await target.commit(), ['a']);
  });

  it('does not widen a long prefix', async () => {
    const [mine, other] = ['x'.repeat(300) + 1, 'x'.repeat(300) + 2];
    const target = await Target.lacking([mine, other]);
    target.begin();
    target.run({ type: 'revoke-sessions', user: 'ann', prefix: mine });
    target.upload();
    assert.deepEqual(await target.commit(), [other]);
  });

  describe('for a user with more sessions than its index lists', () => {
    const many = Array.from({ length: limits.sessionsPerUserMax + 1 }, (_, i) => `s${i}`);

    async function uploaded(version = 6): Promise<Target> {
      const target = await Target.lacking([...many, inDatabase1], version);
      target.begin();
      target.copy();
      target.upload();
      return target;
    }

    it('finds them all, in steps, before the commit', () =>
      withThresholds({ 'sessions.restoreCopyBytes': 4_096 }, async () => {
        const target = await uploaded();
        target.run(scoped(database0, byUser));
        assert.equal(target.node.failed(2, target.commitCommand).code, 'NOT_READY');
        await target.reinstall(false);
        target.copy();
        // The same deletion needs no second scan, so a client that repeats it cannot hold up the commit.
        target.run(scoped(database0, byUser));
        assert.equal(target.node.machine.restores.needsRecheck, false);
        assert.deepEqual(await target.commit(), [inDatabase1]);
      }));

    it('puts off a commit that the deletion follows in one entry', async () => {
      const target = await uploaded();
      target.node.applyAll(2, [target.commitCommand, byUser]);
      assert.deepEqual([target.present, await target.commit()], [[], []]);
    });

    it('finds them after a switch from version 5', async () => {
      const target = await uploaded(5);
      target.run(byUser);
      target.switchTo6();
      assert.deepEqual(await target.commit(), []);
    });
  });

  it('keeps the deletions of an interrupted restore for the next one', async () => {
    const target = await Target.lacking(['a', 'b', 'c']);
    target.begin();
    target.run(logout('a'));
    target.timeMs += 60_000;
    target.begin();
    target.run(logout('b'));
    target.drop();
    assert.deepEqual(await target.merge(), ['c']);
  });

  it('brings back what was deleted before the registration only on request', async () => {
    const target = await Target.lacking(['a', 'b']);
    target.node.machine.restores.noteDroppedSessions();
    target.run({ type: 'flush', scope: null });
    target.begin('merge', null);
    target.run(logout('b'));
    target.upload();
    assert.deepEqual(await target.commit(), ['a']);
  });

  for (const deletion of [logout('a'), byUser]) {
    it(`remembers a missed ${deletion.type} beyond a merge that finds the ID in use again`, async () => {
      const target = await Target.lacking(['a']);
      target.begin();
      target.run(deletion);
      target.run(store('a', { ttlMs: 1_000 }));
      target.upload();
      target.run(target.commitCommand);
      await target.node.machine.restores.finish(() => false);
      target.timeMs += 5_000;
      target.run({ type: 'expire', ids: ['a'] });
      assert.deepEqual(await target.merge(), []);
    });
  }

  it('does not bring back an old value if the new one has expired since the salvage', async () => {
    const target = await Target.lacking(['a', 'b']);
    target.node.machine.restores.noteDroppedSessions();
    target.run(store('a', { ttlMs: 1 }));
    target.timeMs += 5_000;
    target.run({ type: 'expire', ids: ['a'] });
    assert.deepEqual(await target.merge(), ['b']);
  });
});

describe('the record of missed deletions', () => {
  const madeUp = Array.from({ length: 50 }, (_, i) => `${i}`.padEnd(20_000, 'x'));
  const small = { 'sessions.missedDeletionBytes': 100_000 };

  it('ends with the merge after a salvage, and a second merge undoes no logout', async () => {
    const target = await Target.lacking(['a', 'b']);
    const { restores } = target.node.machine;
    restores.noteDroppedSessions();
    for (const id of ['a', ...madeUp]) target.run(logout(id));
    assert.ok((await target.snapshotBytes()) > 1_000_000);
    assert.deepEqual(await target.merge(), ['b']);
    for (const id of madeUp) target.run(logout(id));
    assert.ok((await target.snapshotBytes()) < 10_000);
    assert.deepEqual([restores.recordsMisses, target.isInDoubt], [false, false]);
    assert.ok(restores.isInDoubt({ revision: 2, index: 2 }), 'another backup may hold other dropped sessions');
    target.begin();
    target.upload();
    target.run(target.commitCommand);
    await restores.finish(() => false);
    assert.deepEqual(target.present, ['b']);
  });

  it('ends a week after a restore whose command has died', async () => {
    const target = await Target.lacking(['a']);
    target.begin();
    for (const id of madeUp) target.run(logout(id));
    for (const passedMs of [600_000, 1, TOMBSTONE_KEPT_MS]) {
      target.timeMs += passedMs;
      target.run(store('kept'));
      assert.equal(target.node.machine.restores.recordsMisses, false);
    }
    assert.ok((await target.snapshotBytes()) < 10_000);
  });

  it('fails the restore at its bound, refuses no deletion, and keeps ordinary tombstones', () =>
    withThresholds(small, async () => {
      const target = await Target.lacking(['a', 'b']);
      target.run(store('a'));
      target.run(logout('a'));
      target.begin();
      target.upload();
      for (const id of madeUp) target.run(logout(id));
      assert.match(JSON.stringify(target.node.failed(2, target.commitCommand)), /cannot record them all/);
      assert.ok(target.isInDoubt && (await target.snapshotBytes()) < 10_000);
      target.drop();
      assert.deepEqual(await target.merge(), ['b']);
    }));

  it('fails a commit if a deletion in the same entry reaches the bound', () =>
    withThresholds(small, async () => {
      const target = await Target.lacking(['a']);
      target.begin();
      target.upload();
      target.node.applyAll(2, [target.commitCommand, logout(...madeUp.slice(0, 6), 'a')]);
      assert.deepEqual([target.present, target.node.failed(2, target.commitCommand).code], [[], 'VALIDATION']);
    }));

  it('puts the backups in doubt if it reaches its bound after a salvage', () =>
    withThresholds(small, async () => {
      const target = await Target.lacking(['a']);
      target.node.machine.restores.noteDroppedSessions();
      for (const id of madeUp) target.run(logout(id));
      assert.deepEqual([target.isInDoubt, target.node.machine.restores.recordsMisses], [true, false]);
    }));

  it('bounds the prefixes of one user', async () => {
    const target = await Target.lacking(['a']);
    target.begin();
    for (let i = 0; i < 20; i++) target.run({ type: 'revoke-sessions', user: 'ann', prefix: `${i}`.padEnd(1_000) });
    assert.ok(target.isInDoubt);
  });

  it('takes over the deletions and doubts of a salvage at version 5', async () => {
    const target = await Target.lacking(['a', 'b1', 'c', 'd'], 5);
    const { restores } = target.node.machine;
    restores.withhold([], backup.index);
    restores.noteDroppedSessions();
    target.run(logout('a'));
    target.run({ type: 'revoke-sessions', user: 'ann', prefix: 'b' });
    target.switchTo6();
    target.run(logout('c'));
    assert.deepEqual([target.isInDoubt, restores.isInDoubt({ revision: 1, index: 0 })], [false, true]);
    assert.deepEqual([await target.merge(), restores.recordsMisses], [['d'], false]);
  });
});
