// Tier: short
import assert from 'node:assert/strict';
import { type Command, type Effects, sinceVersion, type TxnOperation } from '@holdfast/protocol';
import type { SessionMachine } from '../src/index.ts';
import { openAtVersion, openMachine, type Request, store } from './harness.ts';
import { backUp, restore } from './restore-harness.ts';

const HOUR_MS = 3_600_000;
const history = { retentionMs: 2 * HOUR_MS, sizeBytesMax: 1_048_576 };
const bounds = { events: 1_000, bytes: 1_048_576 };
const open = (version: number = sinceVersion.eventDetails, retentionMs = history.retentionMs) =>
  openAtVersion(version, { history: { ...history, retentionMs } });
const login = (id: string, more: Parameters<typeof store>[1] = {}) =>
  store(id, { user: 'ann', tags: ['address:192.0.2.8', 'device:phone', 'address:192.0.2.7'], ...more });
const remove = (...ids: string[]) => ({ type: 'delete', ids }) as const;
const txn = (...thenDo: TxnOperation[]): Command => ({ type: 'txn', guards: [], thenDo, elseDo: [] });
const effects = (causes: Effects['causes'], ...operations: Effects['operations']): Command => ({
  ...{ type: 'effects', revision: null, output: new Uint8Array(0) },
  ...{ operations, causes },
});

function byAlice(command: Command): Request {
  const identity = { clientId: new Uint8Array(16), createdMs: 1, sequence: 1, lowestUnanswered: 1 };
  return { command, identity: { ...identity, actor: { by: 'alice', reason: 'why' } } };
}

function eventsOf(machine: SessionMachine, revision: number, nowMs?: number): string[] {
  const { events } = machine.events({ revision, order: 0 }, { touches: true }, bounds, nowMs);
  return events.map(({ type, id, details = {} }) => [type, id, ...Object.values(details)].join(' ').trim());
}

async function rowsOf(machine: SessionMachine) {
  const { items } = await machine.history.read({ filter: { user: 'ann' }, before: null, endedAtMin: 0, limit: 100 });
  return items.map(({ cause, by, reason, addresses }) => [cause, by, reason, addresses.join()]);
}

describe('who ended a session and why', () => {
  const rename = { type: 'regenerate', id: 'a', newId: 'b' } as const;
  const causes = [
    { id: 'a', cause: 'rename_from' },
    { id: 'b', cause: 'rename_to' },
  ] as const;
  const renamed = ['delete a renamed alice why', 'create b renamed alice why'];
  const limit = { sessions: 1, whenFull: 'drop-oldest' } as const;
  const cases: readonly (readonly [title: string, command: Command, ...expected: string[]])[] = [
    ['a deletion', remove('a'), 'delete a deleted alice why'],
    ['a deletion by user', { type: 'delete-by-user', user: 'ann' }, 'delete a revoked alice why'],
    ['a limit', login('b', { userLimit: limit }), 'delete a user-limit alice why', 'create b'],
    ['a new ID', rename, ...renamed],
    [
      'a new ID in a transaction',
      txn(store('b'), remove('b'), rename),
      'create b',
      'delete b deleted alice why',
      ...renamed,
    ],
    ['RENAME', effects(causes, remove('a'), login('b')), ...renamed],
    ['a flush', effects([{ id: 'a', cause: 'flush' }], remove('a')), 'delete a flushed alice why'],
    ['a write without the user', store('a'), 'update a user-removed alice why'],
    ['a write with the user', login('a'), 'update a'],
  ];
  for (const [title, command, ...expected] of cases) {
    it(`is in the events of ${title}, also after a restart`, async () => {
      const node = await open();
      node.applyAll(10, [login('a'), byAlice(command)]);
      assert.deepEqual(eventsOf(node.machine, 2), expected);
      await node.machine.flush();
      assert.deepEqual(eventsOf(await openMachine(node.engine, { history }), 2), expected);
    });
  }

  it('is in the history with the addresses, and does not pass to the next command', async () => {
    const node = await open();
    node.applyAll(10, [login('a'), login('b', { tags: [] }), byAlice(remove('a')), remove('b')]);
    await node.machine.flush();
    assert.deepEqual(await rowsOf(await openMachine(node.engine, { history })), [
      ['deleted', null, null, ''],
      ['deleted', 'alice', 'why', '192.0.2.8,192.0.2.7'],
    ]);
  });

  it('is recorded for a login that a limit refuses', async () => {
    const node = await open();
    node.done(10, { type: 'set-policy', db: 0, pattern: 'b*', stayDeletedMs: 1_000 });
    node.applyAll(10, [login('a'), store('b')]);
    node.done(20, byAlice({ type: 'set-user', id: 'b', user: 'ann', userLimit: { ...limit, whenFull: 'reject' } }));
    assert.deepEqual(await rowsOf(node.machine), [['rejected', 'alice', 'why', '']]);
    assert.deepEqual(eventsOf(node.machine, 3), ['delete b rejected alice why']);
  });

  it('is not a write that meets an expired session', async () => {
    const node = await open();
    node.applyAll(10, [login('a', { ttlMs: 5, tags: [] }), login('b', { ttlMs: 50, lifetimeMs: 6, tags: [] })]);
    node.done(20, byAlice(txn(remove('a'), login('b'))));
    assert.deepEqual(eventsOf(node.machine, 3), ['expire a expired', 'expire b lifetime', 'create b']);
    assert.deepEqual(await rowsOf(node.machine), [
      ['lifetime', null, null, ''],
      ['expired', null, null, ''],
    ]);
  });

  it('is not stored below version 10', async () => {
    const node = await open(sinceVersion.eventDetails - 1);
    node.applyAll(10, [login('a'), rename, remove('b')]);
    assert.deepEqual(eventsOf(node.machine, 2), ['delete a', 'create b', 'delete b']);
    assert.deepEqual(await rowsOf(node.machine), [['deleted', null, null, '']]);
  });

  it('does not keep a logout from outlasting a restore', async () => {
    const node = await open();
    node.applyAll(10, [login('a'), login('b')]);
    const backup = await backUp(node);
    node.done(20, byAlice(remove('a')));
    await restore(node, 30, backup, 'merge', 2);
    assert.deepEqual(
      ['a', 'b'].map((id) => node.machine.get(id) !== undefined),
      [false, true],
    );
  });
});

describe('the age limit of events', () => {
  for (const [retentionMs, ageMs] of [
    [2 * HOUR_MS, 2 * HOUR_MS],
    [0, HOUR_MS],
  ] as const) {
    for (const version of [sinceVersion.eventDetails - 1, sinceVersion.eventDetails]) {
      it(`is ${ageMs} ms for a read at version ${version}, with a retention of ${retentionMs} ms and no writes`, async () => {
        const { machine, ...node } = await open(version, retentionMs);
        machine.apply(node.log.add(10, [login('a', { ttlMs: 5 })]));
        machine.apply(node.log.add(11, [{ type: 'touch', id: 'a', ttlMs: null }]));
        machine.apply(node.log.add(12, [login('b')]));
        assert.deepEqual(eventsOf(machine, 1, 10 + ageMs), ['create a', 'touch a', 'create b']);
        for (const revision of [1, 2])
          assert.throws(() => eventsOf(machine, revision, 12 + ageMs), { failure: { code: 'COMPACTED', revision: 3 } });
        assert.deepEqual(eventsOf(machine, 3, 12 + ageMs), ['create b']);
        // A watcher that has seen everything can continue at any later time.
        assert.deepEqual(eventsOf(machine, 4, 9 * ageMs), []);
      });
    }
  }

  it('removes old events from the checkpoint', async () => {
    const node = await open();
    node.done(10, login('a'));
    await node.machine.flush();
    node.done(11 + history.retentionMs, store('b'));
    await node.machine.flush();
    const reopened = await openMachine(node.engine);
    assert.throws(() => eventsOf(reopened, 1), { code: 'COMPACTED' });
    assert.deepEqual(eventsOf(reopened, 2), ['create b']);
  });
});
