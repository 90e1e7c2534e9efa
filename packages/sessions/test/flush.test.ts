// Tier: short
import assert from 'node:assert/strict';
import { itWithEvents } from './event-bounds.ts';
import { allDueIds, audit, Driven, LogMaker, openMachine, options, sessionOf, store } from './harness.ts';
import { storedRows } from './stored-tables.ts';
import { TinyEngine } from './tiny-engine.ts';

describe('flush', () => {
  it('writes everything of one applied index in one batch', async () => {
    const node = await Driven.open();
    node.applyAll(1_000, [store('a', { ttlMs: 10, user: 'u', tags: ['t', 'v'] }), store('b')]);
    await node.machine.flush();
    assert.equal(node.engine.writes, 1);
    const again = await openMachine(node.engine);
    assert.equal(again.appliedIndex, 2);
    assert.equal(again.revision, 2);
    assert.equal(again.logTimeMs, 1_000);
    assert.deepEqual(again.shardHashes(), node.machine.shardHashes());
    assert.deepEqual(sessionOf(again, 'a'), sessionOf(node.machine, 'a'));
  });

  it('lets applying continue, and what is being written stays visible', async () => {
    const node = await Driven.open();
    node.done(1_000, store('a'));
    node.engine.beforeWrite = () => {
      assert.equal(node.machine.get('a')?.revision, 1);
      node.done(1_001, store('b'));
      node.done(1_001, { type: 'delete', ids: ['a'] });
    };
    const done = node.machine.flush();
    assert.equal(node.machine.get('a')?.revision, 1);
    await done;
    node.engine.beforeWrite = undefined;
    assert.equal(node.machine.flushedIndex, 2);
    assert.equal(node.machine.get('a'), undefined);
    assert.equal(node.machine.get('b')?.revision, 2);
    assert.equal((await openMachine(node.engine, { ...options })).get('a')?.revision, 1);
  });

  it('writes all that came before the call, also while another write runs', async () => {
    const node = await Driven.open();
    node.done(1_000, store('a'));
    const first = node.machine.flush();
    node.done(1_000, store('b'));
    const second = node.machine.flush();
    const third = node.machine.flush();
    await Promise.all([first, second, third]);
    assert.equal(node.machine.flushedIndex, 3);
    assert.equal(node.machine.dirtyBytes, 0);
    assert.equal(node.engine.writes, 2);
  });

  it('that fails is the last, and what was applied stays visible', async () => {
    const node = await Driven.open();
    node.done(1_000, store('old', { user: 'u' }));
    await node.machine.flush();
    node.done(1_000, store('a'));
    node.done(1_000, store('old', { user: 'v' }));
    node.engine.failure = new Error('disk full');
    const failing = node.machine.flush();
    node.done(1_000, store('old', { user: 'w' }));
    await assert.rejects(failing, /disk full/);
    node.engine.failure = undefined;
    await assert.rejects(node.machine.flush(), /disk full/);
    assert.equal(node.machine.flushedIndex, 2);
    assert.equal(node.machine.get('a')?.revision, 2);
    assert.deepEqual(await Promise.all(['u', 'v', 'w'].map((user) => node.machine.count({ user }))), [0, 0, 1]);
    await audit(await openMachine(node.engine));
  });

  itWithEvents({ eventsMax: 0 })(
    'removes every key of a session that was deleted, and leaves its tombstone until it would have expired',
    async () => {
      const node = await Driven.open();
      const rows = () =>
        Promise.all((['sessions', 'userIndexes', 'tombstones'] as const).map((name) => storedRows(node.engine, name)));
      node.done(1_000, store('a', { ttlMs: 5, user: 'u', tags: ['t'], data: new Uint8Array(5_000) }));
      await node.machine.flush();
      assert.deepEqual(await rows(), [2, 1, 0]);
      node.done(1_000, { type: 'delete', ids: ['a'] });
      await node.machine.flush();
      assert.deepEqual(await rows(), [0, 0, 1]);
      node.done(1_005, { type: 'mark' });
      await node.machine.flush();
      assert.deepEqual(await rows(), [0, 0, 0]);
    },
  );

  it('looks nothing up for the tombstones that it removes, however many those are', async () => {
    const node = await Driven.open();
    const { machine, engine } = node;
    const ids = Array.from({ length: 500 }, (_, i) => `s${i}`);
    for (const id of ids) node.done(1_000, store(id, { ttlMs: 5 }));
    node.done(1_000, { type: 'delete', ids });
    await machine.flush();
    node.done(1_005, { type: 'mark' });
    engine.reads = 0;
    await machine.flush();
    assert.ok(engine.reads <= 2, 'only their directory and the heads of the event log are read');
    assert.equal(await storedRows(engine, 'tombstones'), 0);
  });

  it('is due for the lists of users too: `dirtyBytes` counts them', async () => {
    const node = await Driven.open();
    for (let i = 0; i < 500; i += 1) node.done(1_000, store(`session number ${i}`, { user: 'u' }));
    await node.machine.flush();
    node.done(1_000, store('one more', { user: 'u' }));
    assert.ok(node.machine.dirtyBytes > 500 * 'session number 1'.length, `${node.machine.dirtyBytes} bytes`);
    await node.machine.flush();
    assert.equal(node.machine.dirtyBytes, 0);
  });

  it('does not rewrite large data for a touch', async () => {
    const node = await Driven.open();
    node.done(1_000, store('a', { ttlMs: 500, data: new Uint8Array(5_000) }));
    await node.machine.flush();
    const write = node.engine.write.bind(node.engine);
    let bytes = 0;
    node.engine.write = (batch) => {
      for (const one of batch) if (one.type === 'put') bytes += one.value.length;
      return write(batch);
    };
    node.done(1_100, { type: 'touch', id: 'a', ttlMs: null });
    await node.machine.flush();
    assert.ok(bytes > 0 && bytes < 1_000, `${bytes} bytes`);
    assert.equal((await openMachine(node.engine)).get('a')?.data.length, 5_000);
  });

  itWithEvents({ eventsMax: 0 })('moves data between its two places as it grows and shrinks', async () => {
    const engine = new TinyEngine();
    const log = new LogMaker();
    for (const sizeBytes of [10, 2_000, 1_024, 1_025, 0, 1_048_576, 3]) {
      const data = new Uint8Array(sizeBytes).fill(sizeBytes % 251);
      const before = await openMachine(engine);
      before.apply(log.add(1_000, [store('a', { data })]));
      await before.flush();
      assert.deepEqual(Uint8Array.from((await openMachine(engine)).get('a')?.data ?? []), data);
    }
    const last = await openMachine(engine);
    last.apply(log.add(1_000, [{ type: 'delete', ids: ['a'] }]));
    await last.flush();
    assert.equal(await storedRows(engine, 'sessions'), 0);
  });

  it('holds no log entry for the sessions that came in it', async () => {
    const node = await Driven.open();
    const entry = node.log.add(1_000, [store('a'), store('b', { data: new Uint8Array(90_000) })]);
    node.machine.apply(entry);
    for (const id of ['a', 'b']) assert.notEqual(node.machine.get(id)?.data.buffer, entry.payload.buffer);
  });

  it('brings no session back that was removed, stored and removed again while its removal is being written', async () => {
    const node = await Driven.open();
    node.done(1_000, store('a'));
    await node.machine.flush();
    node.done(1_001, { type: 'delete', ids: ['a'] });
    const flushing = node.machine.flush();
    node.done(1_002, store('a'));
    node.done(1_003, { type: 'delete', ids: ['a'] });
    assert.equal(node.machine.get('a'), undefined);
    await flushing;
    assert.equal(node.machine.get('a'), undefined);
  });

  it('is refused on a full disk, as are operations that need it; sessions still end, and nothing is lost', async () => {
    const node = await Driven.open();
    const { machine, engine } = node;
    node.done(1_000, store('written', { ttlMs: 5_000 }));
    node.done(1_000, store('moved', { ttlMs: 5_000 }));
    await machine.flush();
    let hasSpace = false;
    machine.flushOnlyIf(() => hasSpace);
    node.done(1_001, store('new', { ttlMs: 5_000 }));
    node.done(1_001, { type: 'touch', id: 'moved', ttlMs: 60_000 });
    const { writes } = engine;
    const noSpace = { code: 'NO_SPACE', message: /enough disk space to flush its state/ };
    await assert.rejects(machine.flush(), noSpace);
    await assert.rejects(machine.snapshotChunks(), noSpace);
    assert.deepEqual(await machine.dueIds(5_999, 10), []);
    assert.equal((await machine.dueIds(6_001, 1)).length, 1);
    assert.deepEqual(await allDueIds(machine, 6_001), ['new', 'written']);
    assert.equal((await machine.list({ filter: {}, limit: 10, cursor: null })).items.length, 3);
    assert.equal(engine.writes, writes);

    hasSpace = true;
    assert.deepEqual(await allDueIds(machine, 6_001), ['new', 'written']);
    await machine.flush();
    assert.deepEqual((await openMachine(engine)).shardHashes(), machine.shardHashes());
  });

  it('takes the engine from a machine that had it before', async () => {
    const node = await Driven.open();
    node.done(1_000, store('a'));
    await openMachine(node.engine);
    await assert.rejects(node.machine.flush(), { code: 'NOT_READY' });
  });
});
