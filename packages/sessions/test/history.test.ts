// Tier: short
import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { type Command, type Effects, prefixOf, sinceVersion, type TxnOperation } from '@holdfast/protocol';
import { hashId } from '../src/hash.ts';
import type { HistoryLimits, HistorySearch, SessionMachine } from '../src/index.ts';
import { audit, type Driven, openAtVersion, openMachine, scopedWrite, store } from './harness.ts';
import { backUp, restore } from './restore-harness.ts';

const history: HistoryLimits = { retentionMs: 1_000_000, sizeBytesMax: 1_048_576 };
const open = (limits: Partial<HistoryLimits> = {}) =>
  openAtVersion(sinceVersion.policies, { history: { ...history, ...limits } });
const login = (id: string, more: Parameters<typeof store>[1] = {}) =>
  store(id, { user: 'ann', tags: ['web', `device:${id}`], ...more });
const remove = (...ids: string[]) => ({ type: 'delete', ids }) as const;
const txn = (...thenDo: TxnOperation[]): Command => ({ type: 'txn', guards: [], thenDo, elseDo: [] });
const effects = (causes: Effects['causes'], ...operations: Effects['operations']): Command => ({
  ...{ type: 'effects', revision: null, output: new Uint8Array(0) },
  ...{ operations, causes },
});

function read(
  machine: SessionMachine,
  filter: Partial<HistorySearch['filter']> = {},
  more: Partial<HistorySearch> = {},
) {
  return machine.history.read({ filter: { user: 'ann', ...filter }, before: null, endedAtMin: 0, limit: 1e6, ...more });
}

/** Oldest first. */
async function endings(machine: SessionMachine, filter: Partial<HistorySearch['filter']> = {}): Promise<string[]> {
  return (await read(machine, filter)).items.map(({ device, cause }) => `${device} ${cause}`).reverse();
}

function logInAndOut(node: Driven, timeMs: number, id: string, user = 'ann'): void {
  node.applyAll(timeMs, [login(id, { user }), remove(id)]);
}

describe('the history of ended sessions', () => {
  const limit = { sessions: 2, whenFull: 'drop-oldest' } as const;
  const reject = { ...limit, whenFull: 'reject', prefix: 'a' } as const;
  const renamed = [
    { id: 'a1', cause: 'rename_from' },
    { id: 'b', cause: 'rename_to' },
  ] as const;
  const revokeKeys = { type: 'revoke-keys', user: 'ann', db: 0, exceptId: null } as const;
  /** Ann has the sessions a1 and a2. */
  const cases: readonly (readonly [title: string, command: Command, ...expected: string[]])[] = [
    ['a deletion by ID', remove('a1', 'missing'), 'a1 deleted'],
    ['take', { type: 'take', id: 'a2' }, 'a2 deleted'],
    ['a filter', { type: 'delete-unchanged', sessions: [{ id: 'a1', revision: 1 }] }, 'a1 deleted-by-filter'],
    ['a deletion by user', { type: 'delete-by-user', user: 'ann' }, 'a1 revoked', 'a2 revoked'],
    ["a scoped token's deletion by user", scopedWrite('a2', { type: 'delete-by-user', user: 'ann' }), 'a2 revoked'],
    ['a user and a prefix', { ...revokeKeys, prefix: 'a' }, 'a1 revoked', 'a2 revoked'],
    ['a user and a whole key', { ...revokeKeys, prefix: 'a2' }, 'a2 revoked-one'],
    ['a user and a whole ID', { type: 'revoke-sessions', user: 'ann', prefix: 'a1' }, 'a1 revoked-one'],
    ['a user and an exception', { ...revokeKeys, prefix: 'a', exceptId: 'a1' }, 'a2 revoked-others'],
    ['a limit', login('a3', { userLimit: limit }), 'a1 user-limit'],
    ['a transaction under a limit', txn(remove('a2'), login('a3', { userLimit: reject })), 'a2 user-limit'],
    ['a replacement under a limit', txn(remove('a2'), login('a2', { userLimit: limit })), 'a2 deleted'],
    ["another user's limit", txn(remove('a2'), login('a3', { user: 'bob', userLimit: limit })), 'a2 deleted'],
    ['a transaction that fails', txn(remove('a2'), login('a1', { ifAbsent: true }))],
    ['a new ID', { type: 'regenerate', id: 'a1', newId: 'b' }],
    ['RENAME', effects(renamed, remove('a1'), login('b'))],
    ['RENAME, and DEL of the new key', effects(renamed.slice(0, 1), remove('a1')), 'a1 deleted'],
    ['a flush', effects([{ id: 'a1', cause: 'flush' }], remove('a1', 'a2')), 'a1 flushed', 'a2 deleted'],
    ['a write without the user', store('a1'), 'a1 user-removed'],
    ['a write with the user', login('a1')],
  ];
  for (const [title, command, ...expected] of cases) {
    it(`records ${expected.join(', ') || 'nothing'} for ${title}`, async () => {
      const node = await open();
      node.applyAll(10, [login('a1'), login('a2'), command]);
      assert.deepEqual(await endings(node.machine), expected);
    });
  }

  it('records a login that a limit refuses for the user who tried it', async () => {
    const node = await open();
    node.done(10, { type: 'set-policy', db: 0, pattern: 'a*', stayDeletedMs: 1_000 });
    node.applyAll(10, [login('a1'), login('a2'), login('a3', { user: 'bob' })]);
    node.done(20, { type: 'set-user', id: 'a3', user: 'ann', userLimit: reject });
    assert.deepEqual(await endings(node.machine), ['a3 rejected']);
    assert.deepEqual(await endings(node.machine, { user: 'bob' }), ['a3 user-removed']);
  });

  it('dates an expiry by its time, whichever command removes the session', async () => {
    const node = await open();
    node.applyAll(10, [login('swept', { ttlMs: 5 }), login('deleted', { ttlMs: 6 })]);
    node.applyAll(10, [login('replaced', { ttlMs: 7, lifetimeMs: 8 }), login('old', { ttlMs: 50, lifetimeMs: 9 })]);
    node.applyAll(99, [{ type: 'expire', ids: ['swept', 'old'] }, remove('deleted'), login('replaced')]);
    const { items } = await read(node.machine);
    assert.deepEqual(
      items.map(({ device, cause, createdAt, endedAt }) => [device, cause, createdAt, endedAt]).reverse(),
      [
        ['swept', 'expired', 10, 15],
        ['old', 'lifetime', 10, 19],
        ['deleted', 'expired', 10, 16],
        ['replaced', 'expired', 10, 17],
      ],
    );
  });

  it('omits the expiry of a transition record that no login has used', async () => {
    const node = await open();
    const [unused = '', used = '', revoked = ''] = ['a', 'b', 'c'].map((digit) => `shop:login:t${digit.repeat(31)}`);
    const record = (id: string, name: string) => login(id, { ttlMs: 20, lifetimeMs: 20, tags: [`device:${name}`] });
    node.applyAll(10, [record(unused, 'unused'), record(used, 'used'), record(revoked, 'revoked')]);
    node.applyAll(15, [{ type: 'touch', id: used, ttlMs: null }, remove(revoked)]);
    node.done(99, { type: 'expire', ids: [unused, used] });
    assert.deepEqual(await endings(node.machine), ['revoked deleted', 'used lifetime']);
  });

  it('keeps its endings through a restore, which it shows to every user', async () => {
    const node = await open();
    node.done(10, store('kept'));
    const chunks = await backUp(node);
    logInAndOut(node, 20, 'before');
    await restore(node, 30, chunks, 'replace');
    logInAndOut(node, 40, 'after');
    assert.deepEqual(await endings(node.machine), ['before deleted', 'null restore', 'after deleted']);
    assert.deepEqual(await endings(node.machine, { user: 'bob', keyPrefix: 'x' }), ['null restore']);
  });

  it('selects by user, prefix, database and scope, and returns no ID', async () => {
    const node = await open();
    for (const id of ['shop:1', 'blog:1', `${prefixOf(5)}shop:2`]) logInAndOut(node, 10, id);
    const count = async (filter: Partial<HistorySearch['filter']>) => (await read(node.machine, filter)).items.length;
    const filters = [
      {},
      { user: 'Ann' },
      { keyPrefix: 'shop:' },
      { db: 0 },
      { db: 5 },
      { scope: { db: 0, prefix: '' } },
    ];
    assert.deepEqual(await Promise.all(filters.map(count)), [3, 0, 2, 2, 1, 2]);
    const [newest] = (await read(node.machine)).items;
    const fields = 'addresses,by,cause,createdAt,db,device,endedAt,lastAccessedAt,order,reason,revision,user';
    assert.equal(
      Object.keys(newest ?? {})
        .sort()
        .join(),
      fields,
    );
  });

  it('tells apart two users with one hash', async () => {
    const seen = new Map<number, string>();
    let user = '';
    for (let i = 0; !seen.has(hashId(user)); user = `user ${i++}`) seen.set(hashId(user), user);
    const node = await open();
    logInAndOut(node, 10, 'a', user);
    assert.deepEqual(await endings(node.machine, { user: seen.get(hashId(user)) ?? assert.fail() }), []);
  });

  it('has each ending once after a restart that replays the log', async () => {
    const node = await open();
    logInAndOut(node, 10, 'flushed');
    await node.machine.flush();
    logInAndOut(node, 20, 'replayed');
    const before = await read(node.machine);
    const machine = await openMachine(node.engine, { history });
    machine.apply(node.log.entries.at(-1) ?? assert.fail());
    assert.deepEqual(await read(machine), before);
    assert.deepEqual([before.items.length, before.sinceMs], [2, 1]);
  });

  it('is not part of a snapshot', async () => {
    const node = await open();
    logInAndOut(node, 10, 'a');
    const { items, sinceMs, afterRevision } = await read(await audit(node.machine));
    assert.deepEqual([items, sinceMs, afterRevision], [[], null, 2]);
  });

  it('drops the oldest endings at its size limit, also from the engine, and says since when it is complete', async () => {
    const sizeBytesMax = 32_768;
    const node = await open({ sizeBytesMax });
    for (let i = 1; i <= 3_000; i += 1) {
      logInAndOut(node, 10 + i, `${i}`);
      if (i % 100 === 0) await node.machine.flush();
      assert.ok(node.machine.history.sizeBytes <= sizeBytesMax);
    }
    const kept = await withThresholds({ 'sessions.historySliceBytes': 1 }, () => read(node.machine));
    assert.ok(kept.items.length > 200);
    assert.deepEqual([kept.sinceMs, kept.items.at(-1)?.endedAt], Array(2).fill(3_011 - kept.items.length));
    assert.deepEqual(await read(await openMachine(node.engine, { history })), kept);

    const smaller = await read(await openMachine(node.engine, { history: { ...history, sizeBytesMax: 8_192 } }));
    assert.ok(smaller.items.length < kept.items.length / 3);
    assert.equal(smaller.sinceMs, 3_011 - smaller.items.length);
  });

  it('drops endings at their age limit, even if no others follow', async () => {
    const node = await open({ retentionMs: 3_200 });
    logInAndOut(node, 10, 'old');
    logInAndOut(node, 200, 'new');
    node.done(3_300, store('unrelated'));
    assert.deepEqual([await endings(node.machine), (await read(node.machine)).sinceMs], [['new deleted'], 11]);
  });

  it('keeps the events from before it was turned off for only an hour, when it is on again', async () => {
    const long = { ...history, retentionMs: 86_400_000 };
    const node = await open(long);
    logInAndOut(node, 10, 'a');
    await node.machine.flush();
    const eventsAt = (machine: SessionMachine, nowMs: number) =>
      machine.events({ revision: 1, order: 0 }, {}, { events: 10, bytes: 1e6 }, nowMs).events.length;
    assert.equal(eventsAt(await openMachine(node.engine, { history: long }), 7_200_000), 2);
    await (await openMachine(node.engine, { history: { ...long, retentionMs: 0 } })).flush();
    const machine = await openMachine(node.engine, { history: long });
    assert.equal(eventsAt(machine, 3_000_000), 2);
    assert.throws(() => eventsAt(machine, 7_200_000), { code: 'COMPACTED' });
  });

  it('is erased when it is turned off, but not by a caller that gives no limits', async () => {
    const node = await open();
    logInAndOut(node, 10, 'a');
    await node.machine.flush();
    const offline = await openMachine(node.engine);
    offline.apply(node.log.add(20, [login('b'), remove('b')]));
    await offline.flush();
    assert.deepEqual(await endings(await openMachine(node.engine, { history })), ['a deleted', 'b deleted']);

    await (await openMachine(node.engine, { history: { ...history, retentionMs: 0 } })).flush();
    const { items, sinceMs } = await read(await openMachine(node.engine, { history }));
    assert.deepEqual([items, sinceMs], [[], null]);
  });
});
