// Tier: short
import assert from 'node:assert/strict';
import { type Command, encodeCommandBody, operationCodes, RECOVERY_REVISION_GAP } from '@holdfast/protocol';
import { TOMBSTONE_KEPT_MS } from '../src/index.ts';
import { type Driven, openAtVersion, store } from './harness.ts';
import { backUp, restore } from './restore-harness.ts';

const backupPosition = { revision: 1, index: 1 };
const logout: Command = { type: 'delete', ids: ['a'] };
const writesToA: Record<string, Command> = {
  delete: logout,
  take: { type: 'take', id: 'a' },
  'a shorter TTL': { type: 'touch', id: 'a', ttlMs: 1 },
  'a transaction': { type: 'txn', guards: [{ type: 'exists', id: 'a' }], thenDo: [logout], elseDo: [] },
  'a Redis command': { type: 'effects', revision: null, operations: [logout], causes: [], output: new Uint8Array(0) },
  'a deletion by user': { type: 'delete-by-user', user: 'ann' },
  'a deletion by user and prefix': { type: 'revoke-sessions', user: 'ann', prefix: 'a' },
  "a scoped token's deletion by user": scoped('a', { type: 'delete-by-user', user: 'ann' }),
  'a login that ends the oldest session': store('new', {
    user: 'ann',
    userLimit: { sessions: 1, whenFull: 'drop-oldest' },
  }),
  "a scoped token's deletion": scoped('a', logout),
};
const otherWrites: Record<string, Command> = {
  'a login below its limit': store('new', { user: 'ann', userLimit: { sessions: 9, whenFull: 'drop-oldest' } }),
  'a deletion with another prefix': { type: 'revoke-sessions', user: 'ann', prefix: 'ab' },
  'a deletion in another scope': scoped('b', { type: 'delete-by-user', user: 'ann' }),
  'a deletion whose prefix is in another scope': scoped('b', { type: 'revoke-sessions', user: 'ann', prefix: 'a' }),
};

function scoped(prefix: string, command: Command): Command {
  const wrapped = { operationCode: operationCodes[command.type], body: encodeCommandBody(command) };
  return { type: 'scoped-delete', prefix, db: 0, users: [], ...wrapped };
}

/** A state from which a salvage has dropped the sessions `a` and `b` of the backup. */
async function salvaged(version: number, survivors = ['kept']) {
  const source = await openAtVersion(version);
  source.applyAll(1, [store('a', { user: 'ann' }), store('b', { user: 'bob' })]);
  const node = await openAtVersion(version);
  for (const id of ['gone', ...survivors]) node.done(1, store(id));
  node.done(1, { type: 'delete', ids: ['gone'] });
  node.machine.restores.noteDroppedSessions();
  return { node, chunks: await backUp(source) };
}

function present({ machine }: Driven): string[] {
  return ['a', 'b'].filter((id) => machine.get(id) !== undefined);
}

for (const version of [5, 6])
  describe(`writes to sessions that a salvage has dropped, at version ${version}`, () => {
    for (const [name, command] of Object.entries(writesToA)) {
      it(`a later merge does not undo ${name}`, async () => {
        const { node, chunks } = await salvaged(version);
        node.apply(2, command);
        const { skippedDeleted } = await restore(node, 3, chunks, 'merge', backupPosition.revision);
        assert.deepEqual([present(node), skippedDeleted], [['b'], 1]);
      });

      it(`a restore that has uploaded the session does not undo ${name}`, async () => {
        const { node, chunks } = await salvaged(version, []);
        node.done(2, { type: 'restore-begin', restoreId: 'r', mode: 'merge', deletedAfter: backupPosition.revision });
        for (const [number, chunk] of chunks.entries())
          node.done(2, { type: 'restore-chunk', restoreId: 'r', number, chunk });
        node.apply(2, command);
        node.done(3, { type: 'restore-commit', restoreId: 'r', chunks: chunks.length });
        assert.deepEqual(present(node), ['b']);
      });
    }

    for (const [name, command] of Object.entries(otherWrites)) {
      it(`a later merge restores them after ${name}`, async () => {
        const { node, chunks } = await salvaged(version);
        node.done(2, command);
        await restore(node, 3, chunks, 'merge', backupPosition.revision);
        assert.deepEqual(present(node), ['a', 'b']);
      });
    }

    for (const ending of [logout, { type: 'expire', ids: ['a'] } as const]) {
      it(`a merge does not undo a short-lived write and its ${ending.type}`, async () => {
        const { node, chunks } = await salvaged(version, []);
        node.done(2, { type: 'restore-begin', restoreId: 'r', mode: 'merge', deletedAfter: backupPosition.revision });
        node.done(2, store('a', { ttlMs: 300 }));
        node.done(ending === logout ? 3 : 500, ending);
        for (const [number, chunk] of chunks.entries())
          node.done(5_000, { type: 'restore-chunk', restoreId: 'r', number, chunk });
        node.done(5_000, { type: 'restore-commit', restoreId: 'r', chunks: chunks.length });
        assert.deepEqual(present(node), ['b']);
      });
    }

    it('a replacing restore keeps the only session of a user, if the user has only saved it since', async () => {
      const { node, chunks } = await salvaged(version);
      node.done(2, store('a', { user: 'ann' }));
      node.done(2, store('a', { user: 'ann', userLimit: { sessions: 1, whenFull: 'drop-oldest' } }));
      await restore(node, 3, chunks, 'replace', backupPosition.revision);
      assert.deepEqual(present(node), ['a', 'b']);
    });

    it('a replacing restore does not undo a deletion by user for an ID that was used again', async () => {
      const { node, chunks } = await salvaged(version);
      node.done(2, { type: 'delete-by-user', user: 'ann' });
      node.done(2, store('a', { user: 'ann' }));
      await restore(node, 3, chunks, 'replace', backupPosition.revision);
      assert.deepEqual(present(node), ['b']);
    });

    it('are recorded for a week from the first write; then earlier backups are in doubt', async () => {
      const { node } = await salvaged(version);
      const { restores } = node.machine;
      node.done(2 * TOMBSTONE_KEPT_MS, logout);
      node.done(3 * TOMBSTONE_KEPT_MS - 1, logout);
      assert.deepEqual([restores.recordsMisses, restores.isInDoubt(backupPosition)], [true, false]);
      node.done(3 * TOMBSTONE_KEPT_MS, logout);
      assert.deepEqual([restores.recordsMisses, restores.isInDoubt(backupPosition)], [false, true]);
      assert.equal(restores.isInDoubt({ revision: node.machine.revision + RECOVERY_REVISION_GAP, index: 1 }), false);
    });

    it('a client cannot forge the marks of a salvage', async () => {
      const node = await openAtVersion(version);
      for (const id of ['\0holdfast:salvage', '\0holdfast:doubt:index'])
        node.applyAll(1, [store(id), { type: 'delete', ids: [id] }]);
      const { restores } = node.machine;
      assert.deepEqual([restores.recordsMisses, restores.isInDoubt(backupPosition)], [false, false]);
    });
  });

describe('writes to sessions that a salvage has dropped, at version 4', () => {
  it('are not recorded, because other nodes would differ', async () => {
    const { node, chunks } = await salvaged(4);
    node.done(2, logout);
    await restore(node, 3, chunks, 'merge', backupPosition.revision);
    assert.deepEqual(present(node), ['a', 'b']);
  });
});
