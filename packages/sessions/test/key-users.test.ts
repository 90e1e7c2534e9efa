// Tier: short
import assert from 'node:assert/strict';
import {
  type Command,
  encodeValue,
  limits,
  prefixOf,
  type RequestOf,
  saveCommand,
  sinceVersion,
  type UserLimit,
} from '@holdfast/protocol';
import { audit, type Driven, openAtVersion, scopedWrite } from './harness.ts';
import { canCreate, effects, HOUR_MS, set, setPolicy, withPolicy } from './policy-harness.ts';
import { backUp } from './restore-harness.ts';

const inDb1 = `${prefixOf(1)}s:1`;

function setUser(id: string, user: string | null = 'ann', userLimit: UserLimit | null = null): RequestOf<'set-user'> {
  return { type: 'set-user', id, user, userLimit };
}

function revokeKeys(more: Partial<RequestOf<'revoke-keys'>> = {}): RequestOf<'revoke-keys'> {
  return { type: 'revoke-keys', user: 'ann', db: 0, prefix: '', exceptId: null, ...more };
}

async function withLogins(...ids: string[]): Promise<Driven> {
  const node = await withPolicy();
  node.done(1, setPolicy('s:*', HOUR_MS, 1));
  for (const id of ids) node.applyAll(1, [set(id, { ttlMs: HOUR_MS }), setUser(id)]);
  return node;
}

const existing = ({ machine }: Driven, ...ids: string[]) => ids.filter((id) => machine.get(id) !== undefined);

/** Which of a backup's logins exist after a restore during which the command runs. The cluster has only `s:a2`. */
async function restoredAfter(command: Command, ids: readonly string[]): Promise<string[]> {
  const chunks = await backUp(await withLogins(...ids));
  const node = await withLogins();
  node.done(1, set('s:a2', { user: command.type === 'set-user' ? null : 'ann' }));
  node.done(2, { type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: null });
  node.done(2, command);
  for (const [number, chunk] of chunks.entries())
    node.done(2, { type: 'restore-chunk', restoreId: 'r', number, chunk });
  node.done(2, { type: 'restore-commit', restoreId: 'r', chunks: chunks.length });
  return existing(node, ...ids);
}

describe('the candidates of revoke-keys', () => {
  it("are deleted beyond the index, but only if they are the user's, match, and are not kept", async () => {
    const node = await openAtVersion(sinceVersion.requiredIds);
    for (let at = 0; at < limits.sessionsPerUserMax; at += 1) node.done(1, set(`other:${at}`, { user: 'ann' }));
    for (const id of ['a:own', 'a:1', 'a:2', 'a:x:1', 'b:1']) node.done(1, set(id, { user: 'ann' }));
    node.done(1, set('a:bob', { user: 'bob' }));
    const candidateIds = ['a:own', 'a:1', 'a:1', 'a:x:1', 'b:1', 'a:bob', 'a:absent'];
    const ending = (...requiredIds: string[]) =>
      revokeKeys({ prefix: 'a:', exceptId: 'a:own', requiredIds, candidateIds });
    node.applyAll(2, [ending('a:absent')]);
    assert.deepEqual(existing(node, 'a:1', 'a:x:1'), ['a:1', 'a:x:1']);
    node.done(2, scopedWrite('a:x:', ending()));
    assert.deepEqual(existing(node, 'a:1', 'a:x:1'), ['a:1']);
    assert.equal((node.done(2, ending('a:own')) as { deleted: number }).deleted, 1);
    assert.deepEqual(existing(node, 'a:own', 'a:1', 'a:2', 'b:1', 'a:bob'), ['a:own', 'a:2', 'b:1', 'a:bob']);
    await audit(node.machine);
  });
});

describe("a key's user", () => {
  it('is set without a change to the data or the expiry, and can be cleared', async () => {
    const node = await withLogins('s:1');
    assert.deepEqual(node.done(9, setUser('s:1', 'bob')), { outcome: 'set' });
    const { user, expiresAt, data } = node.machine.get('s:1') ?? assert.fail();
    assert.deepEqual([user, expiresAt, [...data]], ['bob', 1 + HOUR_MS, [...encodeValue('value')]]);
    node.done(9, setUser('s:1', null));
    assert.equal(node.machine.get('s:1')?.user, null);
    assert.deepEqual(node.done(9, setUser('s:2')), { outcome: 'missing' });
    await audit(node.machine);
  });

  it('stays through SET and changes of the expiry', async () => {
    const node = await withLogins('s:1');
    node.applyAll(2, [set('s:1'), effects(set('s:1')), { type: 'refresh', id: 's:1', ttlMs: 9 }]);
    assert.deepEqual(node.done(3, { type: 'delete-by-user', user: 'ann' }), { deleted: 1, left: 0 });
  });

  it('is still cleared by the writes of the Node.js stores', async () => {
    const node = await withLogins('s:1', 's:2', 's:3');
    const ifRevision = node.machine.get('s:2')?.revision ?? null;
    node.done(2, set('s:1', { data: encodeValue({}) }));
    node.done(2, set('s:2', { ifRevision }));
    node.done(2, set('s:3', { data: encodeValue({}), user: 'ann' }));
    node.done(2, saveCommand('s:3', node.machine.revision, {}, { labels: {} }));
    assert.deepEqual(node.done(3, { type: 'delete-by-user', user: 'ann' }), { deleted: 0, left: 0 });
  });

  it('is refused without a policy, because SET then clears it', async () => {
    const node = await withPolicy();
    node.applyAll(1, [set('t:1', { user: 'ann' }), set('t:1')]);
    assert.equal(node.machine.get('t:1')?.user, null);
    assert.match(JSON.stringify(node.failed(1, setUser('t:1'))), /no policy covers.*holdfast policy set/);
    node.done(1, setUser('t:1', null));
  });

  it('has a limit that deletes the oldest session of the same database', async () => {
    const node = await withLogins(inDb1, 's:1', 's:2');
    node.applyAll(2, [set('s:3'), setUser('s:3', 'ann', { sessions: 2, whenFull: 'drop-oldest' })]);
    assert.deepEqual(existing(node, inDb1, 's:1', 's:2', 's:3'), [inDb1, 's:2', 's:3']);
    assert.ok(!canCreate(node, 3, 's:1'));
  });

  it('has a limit that still finds the oldest session after a restore, which gives all the same revision', async () => {
    const source = await withLogins('s:z');
    source.applyAll(2, [set('s:a'), setUser('s:a')]);
    const chunks = await backUp(source);
    const node = await withLogins();
    node.done(3, { type: 'restore-begin', restoreId: 'r', mode: 'replace', deletedAfter: null });
    for (const [number, chunk] of chunks.entries())
      node.done(3, { type: 'restore-chunk', restoreId: 'r', number, chunk });
    node.done(3, { type: 'restore-commit', restoreId: 'r', chunks: chunks.length });
    node.applyAll(4, [set('s:new'), setUser('s:new', 'ann', { sessions: 2, whenFull: 'drop-oldest' })]);
    assert.deepEqual(existing(node, 's:z', 's:a', 's:new'), ['s:a', 's:new']);
  });

  it('has a limit of one that keeps only logins of the same database from being restored', async () => {
    const limit = { sessions: 1, whenFull: 'drop-oldest' } as const;
    assert.deepEqual(await restoredAfter(setUser('s:a2', 'ann', limit), ['s:b1', inDb1]), [inDb1]);
    assert.deepEqual(await restoredAfter(setUser('s:missing', 'ann', limit), ['s:b1']), ['s:b1']);
  });

  it('has a limit that deletes the login which it rejects', async () => {
    const node = await withLogins('s:1');
    node.done(2, set('s:2'));
    assert.deepEqual(node.done(2, setUser('s:2', 'ann', { sessions: 1, whenFull: 'reject' })), { outcome: 'rejected' });
    assert.deepEqual([existing(node, 's:1', 's:2'), canCreate(node, 3, 's:2')], [['s:1'], false]);
  });

  it('leaves no login behind if the user has too many sessions to keep a limit', async () => {
    const node = await withLogins(...Array.from({ length: limits.sessionsPerUserMax + 1 }, (_, i) => `s:old${i}`));
    node.done(2, set('s:1'));
    const limit = { sessions: 2, whenFull: 'drop-oldest' } as const;
    assert.equal(node.failed(2, setUser('s:1', 'ann', { ...limit, prefix: 's:' })).code, 'OVERLOADED');
    assert.equal(node.failed(2, setUser('s:1', 'ann', limit)).code, 'OVERLOADED');
    assert.deepEqual(existing(node, 's:1'), ['s:1'], 'the node retries with a list');
    const listed = scopedWrite('', setUser('s:1', 'ann', limit), [{ user: 'ann', ids: [], isComplete: false }]);
    assert.deepEqual(node.done(2, listed), { outcome: 'rejected' });
    assert.deepEqual(existing(node, 's:1'), []);
  });
});

describe("revoking a user's keys", () => {
  const ids = ['s:a1', 's:a2', 's:b1', inDb1];

  it('spares other databases, prefixes and scopes, and the exception', async () => {
    const cases = [
      [revokeKeys(), [inDb1]],
      [revokeKeys({ db: 1 }), ['s:a1', 's:a2', 's:b1']],
      [revokeKeys({ prefix: 's:a', exceptId: 's:a2' }), ['s:a2', 's:b1', inDb1]],
      [scopedWrite('s:b', revokeKeys()), ['s:a1', 's:a2', inDb1]],
      [scopedWrite('s:b', revokeKeys({ db: 1 })), ids],
    ] as const;
    for (const [command, kept] of cases) {
      const node = await withLogins(...ids);
      assert.deepEqual(node.done(2, command), { deleted: ids.length - kept.length, left: 0 });
      assert.deepEqual(existing(node, ...ids), kept);
    }
  });

  it('during a restore covers the same sessions of the backup', async () => {
    const binary = '\u0011s:a\u00ff';
    assert.deepEqual(await restoredAfter(revokeKeys({ exceptId: 's:a2' }), ids), ['s:a2', inDb1]);
    assert.deepEqual(await restoredAfter(revokeKeys({ prefix: 's:a' }), [binary, 's:b1']), ['s:b1']);
    assert.deepEqual(await restoredAfter({ ...scopedWrite('', revokeKeys()), db: 1 }, ids), ids);
  });
});
