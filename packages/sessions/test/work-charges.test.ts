// Tier: short
import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { AccessRows, type Command, encodeValue, patchCommand } from '@holdfast/protocol';
import { effects } from './collection-harness.ts';
import { audit, type Driven, openAtVersion, store } from './harness.ts';

const small = { 'sessions.commandWorkBytes': 500_000, 'sessions.entryWorkBytes': 100_000 };
const longId = (user: number, i: number) => `${user}:${i}`.padStart(512, 'k');
const numbers = (length: number) => Array.from({ length }, (_, i) => i);

/** Users with 20 KB of IDs each. @returns the first `each` IDs of every user */
function fillUserIndexes(node: Driven, users: number, each: number): string[] {
  return numbers(users).flatMap((user) => {
    const ids = numbers(40).map((i) => longId(user, i));
    for (const id of ids) node.done(1, store(id, { user: `u${user}`, ttlMs: 10 }));
    return ids.slice(0, each);
  });
}

/** A session without data whose field revisions take 100 KB. */
function storeLongNames(node: Driven, id: string): void {
  const unset = numbers(200).map((i) => String(i).padEnd(500, 'k'));
  node.done(1, store(id, { data: encodeValue(Object.fromEntries(unset.map((name) => [name, 1]))) }));
  node.done(1, patchCommand(id, { unset }));
}

describe("the charge for users' lists of sessions", () => {
  for (const type of ['delete', 'expire'] as const) {
    it(`ends a long ${type} early from version 4 on`, async () => {
      for (const version of [3, 4]) {
        const node = await openAtVersion(version);
        const ids = fillUserIndexes(node, 10, 1);
        const { left } = await withThresholds(small, () => node.done(20, { type, ids }));
        assert.equal(left, version === 3 ? 0 : 7);
      }
    });
  }

  it('refuses an atomic write across too many of them, and changes nothing', async () => {
    const node = await openAtVersion(4);
    const ids = fillUserIndexes(node, 20, 7);
    const hashes = node.machine.shardHashes();
    const commands: Command[] = [
      { type: 'txn', guards: [], thenDo: [{ type: 'delete', ids: ids.slice(0, 128) }], elseDo: [] },
      effects({ type: 'delete', ids }),
      effects(...ids.map((id) => store(id))),
    ];
    for (const command of commands)
      assert.equal((await withThresholds(small, () => node.failed(2, command))).code, 'TOO_LARGE');
    assert.deepEqual(node.machine.shardHashes(), hashes);
    node.done(2, effects({ type: 'delete', ids }));
    assert.equal(await (await audit(node.machine)).count(), 20 * 33);
  });

  it('limits the sessions that the logins of one transaction look up', async () => {
    const node = await openAtVersion(4);
    for (const i of numbers(200)) node.done(1, store(`s${i}`, { user: 'u' }));
    const login = store('new', { user: 'u', userLimit: { sessions: 200, whenFull: 'drop-oldest' } });
    await withThresholds(small, () => {
      assert.equal(node.failed(2, { type: 'txn', guards: [], thenDo: [login], elseDo: [] }).code, 'TOO_LARGE');
      node.done(2, login);
    });
  });

  it('grows with every change to the same list', async () => {
    const node = await openAtVersion(4);
    fillUserIndexes(node, 1, 0);
    const moves = numbers(100).map((i) => store('s', { user: i % 2 === 0 ? 'u0' : null }));
    assert.ok(node.applyAll(2, moves).workBytes > 100 * 3_000);
  });
});

describe('the charge for field revisions', () => {
  it('counts for deletions, and not for reads, which load no session', async () => {
    const node = await openAtVersion(4);
    for (const id of ['a', 'b']) storeLongNames(node, id);
    const accesses = AccessRows.of([]);
    accesses.add('a', node.machine.get('a')?.createdRevision ?? 0);
    assert.ok(node.applyAll(2, [{ type: 'access', accesses }]).workBytes < 2_000);
    const answer = await withThresholds(small, () => node.done(2, { type: 'delete', ids: ['a', 'b'] }));
    assert.deepEqual(answer, { deleted: 1, left: 1 });
  });
});

describe('the charge for parsing', () => {
  const fields = Object.fromEntries(numbers(1_000).map((i) => [`f${i}`, 0]));
  const workOf = async (data: Uint8Array) => {
    const node = await openAtVersion(4);
    node.done(1, store('s', { data }));
    return node.applyAll(2, [patchCommand('s', { unset: ['absent'] })]).workBytes;
  };

  it('counts nested values', async () => {
    assert.ok((await workOf(encodeValue({ list: Array(10_000).fill(1) }))) > 160_000);
  });

  it('counts the fields before a fault', async () => {
    assert.ok((await workOf(Uint8Array.of(...encodeValue(fields), 0))) > 256_000);
  });
});
