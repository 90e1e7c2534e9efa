// Tier: short
import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import {
  type Command,
  decodeValue,
  encodeValue,
  incrementCommand,
  patchCommand,
  type RequestIdentity,
  type TxnOperation,
} from '@holdfast/protocol';
import { Heap } from '../../tables/src/memory/heap.ts';
import { deferral } from '../src/index.ts';
import { additions, edit, effects } from './collection-harness.ts';
import { audit, Driven, openAtVersion, openMachine, sessionOf, store } from './harness.ts';

const sizeBytes = 100_000;
const data = encodeValue({ n: 0, padding: new Uint8Array(sizeBytes) });
const small = { 'sessions.commandWorkBytes': 10 * sizeBytes, 'sessions.entryWorkBytes': 3 * sizeBytes };
const ids = Array.from({ length: 20 }, (_, i) => `s${i}`);

const txn = (thenDo: TxnOperation[]): Command => ({ type: 'txn', guards: [], thenDo, elseDo: [] });
const increments = (count: number) => txn(Array.from({ length: count }, () => incrementCommand('s0', 'n', {})));
const touch = (id: string) => ({ type: 'touch', id, ttlMs: 1_000 }) as const;

function by(client: number, sequence: number, command: Command): { command: Command; identity: RequestIdentity } {
  return {
    command,
    identity: { clientId: new Uint8Array(16).fill(client), createdMs: 1, sequence, lowestUnanswered: 1 },
  };
}

/** Twenty large sessions of one user, none of them cached. */
async function loaded(version: number): Promise<Driven> {
  const node = await openAtVersion(version);
  for (const id of ids) node.done(1, store(id, { data, user: 'u' }));
  return withoutCache(node);
}

async function withoutCache(node: Driven): Promise<Driven> {
  await node.machine.flush();
  const reopened = new Driven(node.engine, await openMachine(node.engine));
  reopened.log.entries.push(...node.log.entries);
  return reopened;
}

/** The size of the data in each delete event of the last command. */
function eventData({ machine }: Driven): (number | undefined)[] {
  const from = { revision: machine.revision, order: 0 };
  const { events } = machine.events(from, {}, { events: 1_000, bytes: Number.POSITIVE_INFINITY });
  return events.filter(({ type }) => type === 'delete').map((event) => event.data?.length);
}

describe('the memory of a log entry', () => {
  for (const version of [3, 4]) {
    it(`holds no session that a login evicts, and few in events (version ${version})`, async () => {
      const node = await loaded(version);
      const login = store('new', { user: 'u', userLimit: { sessions: 1, whenFull: 'drop-oldest' } });
      const { reads } = node.engine;
      await withThresholds({ ...small, 'sessions.eventDataBytes': 2.5 * sizeBytes }, () => node.done(2, login));
      assert.ok(node.engine.reads - reads < 10, `${node.engine.reads - reads} blocks were read`);
      assert.deepEqual(eventData(node), [data.length, data.length, ...Array(18).fill(undefined)]);
      assert.equal(await (await audit(node.machine)).count(), 1);
    });
  }

  it("gives a transaction's last version of a session to its delete event", async () => {
    const node = await loaded(3);
    const increment = incrementCommand('s0', 'n', {});
    node.done(2, txn([increment, increment, { type: 'regenerate', id: 's0', newId: 'moved' }, touch('moved')]));
    const { events } = node.machine.events({ revision: node.machine.revision, order: 2 }, {}, { events: 1, bytes: 1 });
    const moved = sessionOf(await audit(node.machine), 'moved')?.data ?? assert.fail('it is missing');
    assert.equal((decodeValue(moved) as { n: number }).n, 2);
    assert.deepEqual(Uint8Array.from(events[0]?.data ?? []), moved);
  });

  it('holds a few versions of a session that many commands or operations change', async () => {
    const node = await loaded(3);
    const commands = [increments(50), ...Array.from({ length: 50 }, () => incrementCommand('s0', 'n', {}))];
    const { allocate } = Heap.prototype;
    let peakBytes = 0;
    Heap.prototype.allocate = function (this: Heap, fragmentBytes: number): number {
      peakBytes = Math.max(peakBytes, this.usedBytes + fragmentBytes);
      return allocate.call(this, fragmentBytes);
    };
    try {
      await withThresholds({ 'sessions.tidyAfterBytes': sizeBytes }, () => node.applyAll(2, commands));
    } finally {
      Heap.prototype.allocate = allocate;
    }
    assert.ok(peakBytes > sizeBytes && peakBytes < 3 * sizeBytes, `${peakBytes} bytes at once`);
  });

  it('holds no long field names of the sessions that a login counts, and is charged for reading them', async () => {
    const first = await openAtVersion(4);
    const unset = Array.from({ length: 200 }, (_, i) => String(i).padEnd(500, 'k'));
    for (const id of ids) {
      first.done(1, store(id, { data: encodeValue(Object.fromEntries(unset.map((name) => [name, 1]))), user: 'u' }));
      first.done(1, patchCommand(id, { unset }));
    }
    const node = await withoutCache(first);
    const login = store('new', { user: 'u', userLimit: { sessions: 20, whenFull: 'drop-oldest' } });
    const { workBytes } = node.applyAll(2, [login, touch('s1')]);
    assert.ok(workBytes > ids.length * sizeBytes);
    assert.ok(node.machine.memory.usedBytes < 2 * sizeBytes);
    assert.equal(await (await audit(node.machine)).count(), 20);
  });

  it('does not rewrite the data of an uncached session that is touched', async () => {
    const node = await loaded(3);
    const before = new Set(node.engine.keys.map((key) => key.join()));
    node.done(2, touch('s0'));
    await node.machine.flush({ compacts: false });
    const added = node.engine.keys.filter((key) => !before.has(key.join()));
    assert.ok(added.every((key) => (node.engine.get(key)?.length ?? 0) < sizeBytes));
    assert.deepEqual(sessionOf(await audit(node.machine), 's0')?.data, Uint8Array.from(data));
  });
});

describe('the work budget', () => {
  const within = (action: () => Promise<void>) => () => withThresholds(small, action);

  it(
    'refuses a transaction over it, and changes nothing',
    within(async () => {
      const node = await loaded(4);
      const hashes = node.machine.shardHashes();
      const { replies, workBytes } = node.applyAll(2, [increments(128)]);
      assert.equal(replies[0]?.ok === false && replies[0].failure.code, 'TOO_LARGE');
      assert.ok(workBytes < 12 * sizeBytes);
      assert.equal(node.failed(2, effects(...ids.map(touch))).code, 'TOO_LARGE');
      const guards = ids.map((id) => ({ type: 'field', id, field: 'n', value: encodeValue(0) }) as const);
      assert.equal(node.failed(2, { type: 'txn', guards, thenDo: [], elseDo: [] }).code, 'TOO_LARGE');
      assert.deepEqual(node.machine.shardHashes(), hashes);
      node.done(2, increments(4));
    }),
  );

  it('counts the fields that guards parse', async () => {
    const node = await openAtVersion(4);
    const fields = Object.fromEntries(Array.from({ length: 1_000 }, (_, i) => [`f${i}`, 0]));
    node.done(1, store('s', { data: encodeValue(fields) }));
    const guards = ids.map(() => ({ type: 'field', id: 's', field: 'f0', value: encodeValue(0) }) as const);
    const { code } = await withThresholds(small, () => node.failed(2, { type: 'txn', guards, thenDo: [], elseDo: [] }));
    assert.equal(code, 'TOO_LARGE');
  });

  it("counts a user's list of sessions, even if none of them matches", async () => {
    const node = await openAtVersion(4);
    for (const id of ids) node.done(1, store(id.padEnd(500, 'k'), { user: 'u' }));
    const { workBytes } = node.applyAll(2, [{ type: 'revoke-sessions', user: 'u', prefix: 'other' }]);
    assert.ok(workBytes >= 500 * ids.length, `${workBytes} bytes`);
  });

  it('refuses changes all over a large collection, but not its rename or deletion', async () => {
    const node = await openAtVersion(4);
    const members = additions('hash', 2_000);
    node.done(1, effects(edit('h', 'hash', null, members)));
    await withThresholds({ 'sessions.commandWorkBytes': 10_000 }, () => {
      assert.equal(node.failed(2, effects(edit('h', 'hash', 'h', members))).code, 'TOO_LARGE');
      node.done(2, effects({ type: 'delete', ids: ['h'] }, edit('g', 'hash', 'h', [])));
      node.done(2, effects({ type: 'delete', ids: ['g'] }));
    });
    await audit(node.machine);
  });

  it(
    'does not apply before version 4',
    within(async () => {
      const node = await loaded(3);
      const { replies } = node.applyAll(2, [increments(20), ...ids.map(touch)]);
      assert.ok(replies.every(({ ok }) => ok));
    }),
  );

  it(
    'defers the rest of an entry, and applies each command once when it comes again',
    within(async () => {
      const node = await loaded(4);
      const all = [1, 2, 3, 4, 5].map((sequence) => by(1, sequence, incrementCommand('s0', 'n', {})));
      const outcomes = (requests: typeof all) =>
        node
          .applyAll(2, requests)
          .replies.map((reply) => (reply.ok ? (reply.answer as { value: number }).value : reply.failure));
      assert.deepEqual(outcomes(all), [1, 2, deferral, deferral, deferral]);
      assert.deepEqual(outcomes(all), [1, 2, 3, 4, deferral]);
      assert.deepEqual(outcomes(all.slice(4)), [5]);
    }),
  );

  it(
    "lets deletions and administration pass deferred writes, except their own client's",
    within(async () => {
      const node = await loaded(4);
      const { replies } = node.applyAll(2, [
        by(1, 1, increments(4)),
        by(1, 2, store('late', { user: 'v' })),
        by(1, 3, { type: 'revoke-sessions', user: 'v', prefix: '' }),
        by(2, 1, { type: 'delete', ids: ['s1'] }),
        by(1, 4, { type: 'revoke-token', name: 'leaked' }),
        { type: 'expire', ids: ['s2'] },
      ]);
      assert.deepEqual(
        replies.map(({ ok }) => ok),
        [true, false, false, true, true, true],
      );
    }),
  );

  it(
    'has computed effects repeated under a new identity, and never applies the old ones',
    within(async () => {
      const node = await loaded(4);
      const revision = node.machine.revision + 1;
      const computed = by(1, 1, { ...effects(store('k')), revision } as Command);
      const retry = { ok: true, operation: 'effects', answer: { outcome: 'retry', output: null } };
      const { replies } = node.applyAll(2, [increments(4), computed, by(2, 1, effects(store('direct')))]);
      assert.deepEqual(replies.slice(1), [retry, { ok: false, failure: deferral }]);
      assert.deepEqual(node.apply(2, computed), retry);
      assert.equal(node.machine.get('k'), undefined);
    }),
  );

  it('lets `delete-by-user` delete all sessions at once', async () => {
    const node = await loaded(4);
    await withThresholds({ 'sessions.endedBytes': 1 }, () => {
      assert.deepEqual(node.done(2, { type: 'delete-by-user', user: 'u' }), { deleted: 20, left: 0 });
    });
  });
});
