// Tier: short
/** The merge rule at its boundaries. Replicas must agree on each of these cases, also across releases. */
import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { type Command, RECOVERY_REVISION_GAP } from '@holdfast/protocol';
import type { Key } from '@holdfast/tables';
import type { Context } from '../src/commands/context.ts';
import type { TableStore } from '../src/engine/table-store.ts';
import { type Reply, TOMBSTONE_KEPT_MS } from '../src/index.ts';
import type { MachineState } from '../src/machine-state.ts';
import { MergeRule, type RestorePorts } from '../src/restore/merge-rule.ts';
import { newMissState } from '../src/restore/miss-state.ts';
import { MissedDeletions } from '../src/restore/missed-deletions.ts';
import { recordMisses } from '../src/restore/missed-writes.ts';
import type { RestoreState } from '../src/restore/restore-state.ts';
import type { SessionRecord } from '../src/types.ts';
import { scopedWrite, store } from './harness.ts';

const everywhere = { scope: null, prefix: '', isLogin: false };

describe('a session that was created at time 50 and backed up at revision 10', () => {
  interface Case {
    readonly version?: number;
    readonly session?: object;
    readonly existing?: object;
    readonly restore?: Partial<RestoreState>;
    readonly tombstone?: object;
    /** Recorded since revision 20. The restore began at index 30. */
    readonly missed?: object;
    readonly flush?: object;
    /** A deletion of its user's sessions, as version 5 records it. */
    readonly mark?: object;
    readonly includesDeleted?: boolean;
  }
  const expired = { expiresAt: 1, revision: 10 };
  const foreign = { deletedAfter: 0 };
  const cases: readonly [Case, outcome: string][] = [
    [{ session: expired }, 'skipped'],
    [{ tombstone: { revision: 10 } }, 'restored'],
    [{ tombstone: { revision: 11, deletedAt: 1 } }, 'deleted'],
    [{ tombstone: { revision: 11 }, restore: { deletedAfter: null } }, 'restored'],
    [{ tombstone: { revision: 1, deletedAt: 51 }, restore: foreign }, 'deleted'],
    [{ tombstone: { revision: 1, deletedAt: 50 }, restore: foreign, version: 4 }, 'restored'],
    [{ tombstone: { revision: 1, deletedAt: 50 }, restore: foreign, version: 3 }, 'deleted'],
    [{ missed: { index: 30 }, includesDeleted: true }, 'deleted with a tombstone'],
    [{ missed: {}, includesDeleted: true }, 'restored'],
    [{ missed: { revision: 10 } }, 'restored'],
    [{ flush: {} }, 'deleted with a tombstone'],
    [{ flush: { prefix: 'b' } }, 'restored'],
    [{ session: { user: 'ann' }, mark: { revision: 10 } }, 'restored'],
    [{ missed: {}, version: 5 }, 'deleted'],
    [{ missed: {}, existing: { ...expired, createdRevision: 20 } }, 'deleted with a tombstone'],
    [{ missed: {}, existing: { createdRevision: 20 } }, 'skipped'],
    [{ missed: {}, existing: { createdRevision: 21 } }, 'skipped with a tombstone'],
    [{ existing: { revision: 10 }, restore: { mode: 'replace' } }, 'restored'],
    [{ existing: expired }, 'restored with a tombstone'],
    [{ existing: expired, version: 5 }, 'restored'],
    [{ existing: expired, restore: { generation: {} as never } }, 'skipped'],
    [{ existing: { ...expired, revision: 11 }, version: 3 }, 'deleted'],
    [{ existing: { ...expired, revision: 11 }, version: 2 }, 'restored'],
    [{ existing: expired, restore: { deletedAfter: null } }, 'restored with a tombstone'],
    [{ existing: expired, restore: foreign }, 'restored with a tombstone'],
    [{ existing: expired, restore: foreign, tombstone: { revision: 1, deletedAt: 1 } }, 'deleted'],
  ];
  for (const [given, outcome] of cases) {
    it(`is ${outcome} given ${JSON.stringify(given)}`, () => {
      const { version = 6, session, existing, restore, tombstone, missed, flush, mark, includesDeleted } = given;
      const recorded = (fields?: object) => (fields ? [{ ...everywhere, revision: 21, index: 29, ...fields }] : []);
      const written: string[] = [];
      const write = () => written.push('with a tombstone');
      const ports = {
        state: { version, misses: { sinceRevision: 20, registeredIndex: 30, includesDeleted } },
        marks: { revocationsOf: () => [mark] },
        tombstones: { get: () => tombstone, removed: write, missed: write },
        misses: { ofId: () => recorded(missed), ofMany: () => recorded(flush) },
      };
      const state = { mode: 'merge', deletedAfter: 10, generation: null, ...restore } as RestoreState;
      const recordOf = (fields?: object) =>
        ({ id: 'a', user: null, createdAt: 50, expiresAt: null, ...fields }) as SessionRecord;
      const verdict = new MergeRule(ports as unknown as RestorePorts, state, 100).judge(
        recordOf(session),
        existing && recordOf(existing),
      );
      assert.equal([verdict, ...written].join(' '), outcome);
    });
  }
});

describe('missed deletions during a restore', () => {
  const newState = () => ({
    version: 6,
    revision: 10,
    appliedIndex: 20,
    logTimeMs: 30,
    restore: { phase: 'done' },
    misses: newMissState(),
  });
  let state: ReturnType<typeof newState>;
  let misses: MissedDeletions;
  beforeEach(() => {
    const rows = new Map<string, Uint8Array>();
    const table = {
      get: (key: Key) => rows.get(key.bytes.join()),
      set: (key: Key, row: Uint8Array) => rows.set(key.bytes.join(), row),
    };
    state = newState();
    misses = new MissedDeletions(
      { tables: { misses: table }, replace: () => rows.clear() } as unknown as TableStore,
      state as MachineState,
    );
    misses.beginRestore(false);
    Object.assign(state, { appliedIndex: 21, restore: { phase: 'staging' } });
  });
  const inDoubt = (...revisions: number[]) => revisions.filter((revision) => misses.isInDoubt({ revision, index: 5 }));

  it('keep the latest of each scope, prefix and kind, and are new once in each restore', () => {
    const scopes = [
      { prefix: '', db: 0 },
      { prefix: '', db: 1 },
      { prefix: 'a', db: 0 },
    ];
    const reaches = [{}, { prefix: 'a' }, { isLogin: true }, ...scopes.map((scope) => ({ scope }))].map((reach) => ({
      ...everywhere,
      ...reach,
    }));
    const countNew = () => reaches.filter((reach) => misses.addMany('ann', reach)).length;
    assert.deepEqual([countNew(), countNew()], [6, 0]);
    const before = { ...state.misses };
    state.revision = 15;
    state.misses.recheckFrom = new Uint8Array(1);
    misses.beginRestore(true);
    assert.equal(countNew(), 6);
    assert.deepEqual(state.misses, { ...before, registeredIndex: 22, includesDeleted: true });
    assert.deepEqual(
      misses.ofMany('ann'),
      reaches.map((reach) => ({ ...reach, revision: 16, index: 22, deletedAt: 30 })),
    );
  });

  it('include the end of a session only if it was written after the restore began', () => {
    for (const revision of [10, 11]) misses.noteEnded({ id: `${revision}`, revision } as SessionRecord);
    assert.deepEqual([misses.ofId('10').length, misses.ofId('11').length, state.misses.sizeBytes], [0, 1, 33]);
  });

  it('are recorded again by the restore after an overflow, but never before version 6', () => {
    state.misses.hasOverflowed = true;
    misses.beginRestore(false);
    assert.equal(misses.isRecording, true);
    state.version = 5;
    assert.equal(misses.isRecording, false);
  });

  it('overflow a row of over 16 KiB, unless they repeat one in it', () => {
    // A deletion takes 9 bytes besides its prefix.
    const prefixes = ['x'.repeat(16_384 - 9), 'a', 'a', 'b'];
    for (const prefix of prefixes) {
      misses.addMany(null, { ...everywhere, prefix });
      assert.equal(misses.isRecording, prefix !== 'b');
    }
  });

  it('end at their limit, which puts every backup so far in doubt', () =>
    withThresholds({ 'sessions.missedDeletionBytes': 64 }, () => {
      state.misses.recheckFrom = new Uint8Array(1);
      assert.deepEqual(
        ['a', 'b', 'c'].map((user) => misses.addMany(user, everywhere)),
        [true, false, false],
      );
      assert.deepEqual([inDoubt(10, 11), state.misses.sizeBytes, state.misses.recheckFrom], [[10], 0, null]);
      state.misses.sizeBytes = 1;
      assert.deepEqual(misses.ofMany('a'), [], 'its rows are gone');
    }));

  it('are kept for a week after the last restore', () => {
    const passWeek = (phase: string) => {
      Object.assign(state, { restore: { phase }, logTimeMs: state.logTimeMs + TOMBSTONE_KEPT_MS });
      misses.discardIfIdle();
      return misses.ofId('a').length;
    };
    assert.deepEqual([passWeek('done'), passWeek('staging'), state.misses.idleSinceMs], [0, 0, null]);
    misses.addId('a');
    assert.deepEqual(['staging', 'done'].map(passWeek), [1, 1]);
    misses.beginRestore(false);
    assert.deepEqual(['done', 'done'].map(passWeek), [1, 0]);
  });

  it('leave the backups from before a salvage in doubt, except the one merged first', () => {
    const next = 10 + RECOVERY_REVISION_GAP;
    state.restore.phase = 'done';
    state.revision = 9;
    misses.beginSalvage();
    assert.equal(state.misses.sinceRevision, 9);
    for (const merged of [3, 4]) misses.discard(merged);
    misses.doubt(5);
    assert.deepEqual(inDoubt(3, 4, next - 2, next - 1), [4, next - 2]);
    state.revision = 10;
    misses.doubt('all');
    assert.deepEqual(inDoubt(3, next - 1, next), [3, next - 1]);
    for (const index of [6, 1]) misses.doubt(index);
    assert.deepEqual(inDoubt(next), [next]);
  });
});

describe('a write during a restore', () => {
  const deletion = (...ids: string[]) => ({ type: 'delete', ids }) as const;
  const effects = (operation: object) => ({ type: 'effects', operations: [operation] }) as unknown as Command;
  const login = (whenFull: 'reject' | 'drop-oldest') =>
    store('live', { user: 'ann', userLimit: { sessions: 1, whenFull } });
  const txn: Command = { type: 'txn', guards: [], thenDo: [], elseDo: [deletion('live')] };
  /** The result is a response or an error code. The last two columns are what versions 6 and 5 record. */
  const cases: readonly [string, Command, result: object | string, string, string][] = [
    ['deletes a missing session and a stored one', deletion('a', 'deleted'), {}, 'a', 'a,deleted'],
    ['conflicts on a missing session', store('a'), 'CONFLICT', 'a', 'a'],
    ['is invalid', store('a'), 'VALIDATION', '', ''],
    ['is maintenance', { type: 'expire', ids: ['a'] }, {}, '', ''],
    ['cannot be decoded', { ...scopedWrite('', deletion('a')), body: new Uint8Array(1) } as Command, {}, '', ''],
    ['is deferred', effects(deletion('a')), { outcome: 'retry' }, '', 'a'],
    ['deletes and recreates a Redis key', effects(deletion('live')), { outcome: 'applied' }, 'live', ''],
    ['fails to do so', effects(deletion('live')), 'CONFLICT', '', ''],
    ['does so in its else branch', txn, { succeeded: false }, 'live', ''],
    ['is a failed transaction', txn, 'CONFLICT', '', ''],
    ['is a login that evicts', login('drop-oldest'), {}, 'login of ann', 'uploaded,ann'],
    ['is a flush', { type: 'flush', scope: null }, {}, 'null', ''],
    ['is a failed login', login('drop-oldest'), 'CONFLICT', '', ''],
    ['is a login that evicts nothing', login('reject'), {}, '', ''],
    ['revokes another prefix', { type: 'revoke-sessions', user: 'ann', prefix: 'x' }, {}, 'ann', 'ann'],
  ];
  for (const [name, command, result, ...expected] of cases) {
    it(`that ${name} records [${expected[0]}]`, () => {
      const reply =
        typeof result === 'string' ? { ok: false, failure: { code: result } } : { ok: true, answer: result };
      const recordedAt = (version: number): string => {
        const recorded: string[] = [];
        const add = (name: string | null, reach = everywhere) =>
          recorded.push(reach.isLogin ? `login of ${name}` : `${name}`);
        const context = {
          state: { revision: 1, counters: { changedIds: new Set() } },
          times: {},
          changes: { peek: (id: string) => (id === 'live' ? { expiresAt: null } : undefined) },
          tombstones: { get: ({ id }: SessionRecord) => ({ revision: id === 'deleted' ? 2 : 1 }) },
          contents: { staged: { userIndexes: { get: () => ({ ids: ['uploaded'] }) } } },
          misses: { isRecording: version === 6, addId: add, addMany: add },
          marks: {
            isRecording: version === 5,
            add: (ids: string[], users: { user: string }[]) => recorded.push(...ids, ...users.map(({ user }) => user)),
          },
        };
        recordMisses(context as unknown as Context, command, reply as Reply);
        return recorded.join();
      };
      assert.deepEqual([6, 5, 4].map(recordedAt), [...expected, '']);
    });
  }
});
