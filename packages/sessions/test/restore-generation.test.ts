import assert from 'node:assert/strict';
import { AccessRows, type Command } from '@holdfast/protocol';
import fc from 'fast-check';
import { recoveredSnapshot, restoreChunks, SessionMachine } from '../src/index.ts';
import { additions, assertEmpty, collectionAt, edit, effects, reclaimAll } from './collection-harness.ts';
import { audit, Driven, each, openAtVersion, openMachine, options, sessionOf, store, takeSnapshot } from './harness.ts';
import { TinyEngine } from './tiny-engine.ts';

const restoreId = 'r';
const keys = ['a', 'b', 'c', 'd', 'e', 'f'];
const remove = (...ids: string[]): Command => ({ type: 'delete', ids });
const list = (id: string, size: number, ttlMs = 1e9): Command =>
  effects(edit(id, 'list', null, additions('list', size), { ttlMs }));

/** Begin, chunks and commit. */
async function restoreOf({ machine }: Driven, mode: 'replace' | 'merge', chunkBytes = 1_500): Promise<Command[]> {
  const chunks: Command[] = [];
  const snapshot = each((await takeSnapshot(machine)).chunks);
  for await (const { chunk } of restoreChunks(snapshot, options.hashBytes, chunkBytes)) {
    chunks.push({ type: 'restore-chunk', restoreId, number: chunks.length, chunk });
  }
  const commit: Command = { type: 'restore-commit', restoreId, chunks: chunks.length };
  return [{ type: 'restore-begin', restoreId, mode, deletedAfter: null }, ...chunks, commit];
}

function run(node: Driven, commands: readonly Command[], timeMs = 10): Driven {
  for (const command of commands) node.done(timeMs, command);
  return node;
}

const nodeWith = async (...commands: Command[]) => run(await openAtVersion(3), commands);

/** The length of a list or of a session's data. */
function sizeOf(node: Driven, id: string): number | undefined {
  const record = node.machine.get(id);
  return record?.collectionBytes ? [...collectionAt(node, id).range(0, 1e9)].length : record?.sizeBytes;
}

describe('a restore from version 3 on', () => {
  it('replaces the contents at its commit, with a revision above all that clients have seen', async () => {
    const source = await nodeWith(store('a', { user: 'u', tags: ['t'] }), store('short', { ttlMs: 50 }));
    const commands = await restoreOf(source, 'replace');
    const node = await nodeWith(store('old', { user: 'u' }), ...commands.slice(0, -1), store('a'));
    const { machine } = node;
    const { revision } = machine;
    assert.deepEqual(
      [machine.get('short'), await machine.count({ tag: 't' }), await machine.dueIds(99, 9)],
      [undefined, 0, []],
    );
    run(node, commands.slice(-1));
    assert.equal(machine.restores.isMoving, false);
    assert.equal(machine.get('a')?.revision, machine.revision);
    assert.equal(node.failed(10, store('a', { ifRevision: revision })).code, 'CONFLICT');
    assert.ok(machine.recent.lastRevisionOf('old') > revision, 'WATCH sees the removal');
    assert.throws(() => machine.events({ revision: revision + 1, order: 0 }, {}, { events: 1, bytes: 1 }), {
      code: 'COMPACTED',
    });
    assert.deepEqual([await machine.count({ user: 'u' }), await machine.count({ tag: 't' })], [1, 1]);
    assert.deepEqual(await machine.dueIds(99, 9), ['short']);
  });

  it('keeps the sessions and read counts that an empty cluster gained meanwhile', async () => {
    const commands = await restoreOf(await nodeWith(store('a')), 'merge');
    const accesses = AccessRows.of([{ id: 'new', createdRevision: 1, count: 2, lastAccessedAt: 10 }]);
    const node = await nodeWith(...commands.slice(0, -1), store('new'), { type: 'access', accesses });
    const before = sessionOf(node.machine, 'new');
    assert.equal(before?.accessCount, 2);
    assert.deepEqual(sessionOf(run(node, commands.slice(-1)).machine, 'new'), before);
  });

  for (const [mode, version] of [
    ['replace', 3],
    ['merge', 3],
    ['replace', 5],
    ['merge', 5],
  ] as const) {
    it(`(${mode}, version ${version}) matches a model under concurrent writes, restarts and snapshot installs`, async () => {
      const copies = mode === 'merge' && version === 5;
      const write = (id: string, size: number) =>
        size > 9 ? list(id, size) : store(id, { data: new Uint8Array(size), user: `u${size % 2}` });
      const backup = new Map(Object.entries({ a: 1, b: 2, c: 60, d: 61 }));
      const commands = await restoreOf(await nodeWith(...[...backup].map(([id, size]) => write(id, size))), mode);
      if (copies) commands.splice(1, 0, ...Array<Command>(2).fill({ type: 'restore-copy', restoreId }));
      const existing = mode === 'replace' ? keys : copies ? ['b', 'c', 'e', 'f'] : [];
      const change = fc.tuple(fc.constantFrom(...keys), fc.constantFrom(0, 0, 3, 4, 40));
      const step = fc.tuple(
        fc.array(change, { maxLength: 3 }),
        fc.constantFrom('', 'flush', 'restart', 'install'),
        fc.nat(4),
      );
      const steps = fc.array(step, { minLength: commands.length, maxLength: commands.length });
      const property = fc.asyncProperty(steps, async (plan) => {
        const live = new Map(existing.map((id, i) => [id, i % 2 ? 5 : 30]));
        const writes = [...live].map(([id, size]) => write(id, size));
        const node = run(await openAtVersion(version), [list('garbage', 90), remove('garbage'), ...writes]);
        let engine = new TinyEngine();
        let peer = await openMachine(engine);
        const restored = new Map([...backup].filter(([id]) => mode === 'replace' || !live.has(id)));
        for (const [i, [changes, fault, pages]] of plan.entries()) {
          assert.deepEqual(
            keys.map((id) => sizeOf(node, id)),
            keys.map((id) => live.get(id)),
          );
          const entry = changes.map(([id, size]) => {
            if (size === 0 ? live.delete(id) || version === 5 : mode === 'merge') restored.delete(id);
            if (size > 0) live.set(id, size);
            return size === 0 ? remove(id) : write(id, size);
          });
          const { replies } = node.applyAll(10, [
            commands[i] as Command,
            ...entry,
            { type: 'reclaim', pages: pages + 1 },
          ]);
          assert.deepEqual(
            replies.filter(({ ok }) => !ok),
            [],
          );
          if (fault === 'flush') await peer.flush();
          if (fault === 'restart') peer = await openMachine(engine);
          if (fault === 'install') {
            engine = new TinyEngine();
            peer = await SessionMachine.install(engine, each((await takeSnapshot(peer, pages > 1)).chunks), options);
          }
          await peer.verify();
          for (const missing of node.log.entries.slice(peer.appliedIndex - 1)) peer.apply(missing);
          assert.equal(peer.stateHash(), node.machine.stateHash());
        }
        const expected = new Map([...restored, ...(mode === 'merge' ? live : [])]);
        assert.deepEqual(
          keys.map((id) => sizeOf(node, id)),
          keys.map((id) => expected.get(id)),
        );
        const outcome = node.machine.restores.outcome(restoreId);
        assert.deepEqual(
          [outcome.state, outcome.restored, outcome.skipped],
          ['done', restored.size, 4 - restored.size],
        );
        await audit(peer);
        assertEmpty(run(node, [remove(...keys)]));
      });
      await fc.assert(property, { numRuns: 20 });
    });
  }

  it('copies many existing sessions in steps that all nodes share, and commits no earlier', async () => {
    const [begin, ...upload] = await restoreOf(await nodeWith(store('a')), 'merge');
    const node = await openAtVersion(5);
    const peer = await openMachine(new TinyEngine());
    const copy = () => node.done<{ isDone: boolean }>(10, { type: 'restore-copy', restoreId }).isDone;
    for (let i = 0; i < 3_000; i += 1) {
      node.done(10, store(`s${i}`, { data: new Uint8Array(i % 100 === 0 ? 100_000 : 9), user: `u${i % 7}` }));
      if (i % 1_300 === 0) await node.machine.flush();
    }
    run(node, [begin as Command]);
    assert.equal(copy(), false);
    assert.equal(run(node, upload.slice(0, -1)).failed(10, upload.at(-1) as Command).code, 'VALIDATION');
    let steps = 0;
    for (; !copy(); steps += 1) run(node, [remove(`s${steps}`), store(`new${steps}`)]);
    run(node, upload.slice(-1));
    assert.ok(steps > 3, `${steps} steps`);
    assert.deepEqual([node.machine.restores.isMoving, node.machine.stats().totalSessions], [false, 3_001]);
    for (const logged of node.log.entries) peer.apply(logged);
    assert.equal(peer.stateHash(), node.machine.stateHash());
    await audit(node.machine);
  });

  it('merges collections repeatedly without orphaned pages or ID collisions', async () => {
    const source = await nodeWith(
      list('a', 50),
      list('b', 51),
      list('c', 52, 5),
      list('d', 53),
      list('e', 54),
      remove('e'),
    );
    const node = await nodeWith(list('a', 30), list('d', 31, 5), list('f', 32));
    for (const from of [source, node, node]) {
      run(node, await restoreOf(from, 'merge'), 100);
      let steps = 2;
      await node.machine.restores.finish(() => steps-- === 0);
      await node.machine.flush();
      await node.machine.verify();
      await node.machine.restores.finish(() => false);
      await audit(node.machine);
      reclaimAll(node);
      assert.deepEqual(
        keys.map((id) => sizeOf(node, id)),
        [30, 51, undefined, 53, undefined, 32],
      );
    }
    assertEmpty(run(node, [remove(...keys)]));
  });

  it('rejects incomplete collections, and any collection before version 3', async () => {
    const [begin, chunk] = (await restoreOf(await nodeWith(list('a', 200)), 'replace')) as [Command, Command];
    const node = await nodeWith(begin, chunk);
    assert.equal(node.failed(10, { type: 'restore-commit', restoreId, chunks: 1 }).code, 'VALIDATION');
    assert.equal(run(await Driven.open(), [begin]).failed(10, chunk).code, 'VALIDATION');
  });

  it('inherits nothing from an abandoned restore, and neither does a backup', async () => {
    const abandoned = await restoreOf(await nodeWith(store('a', { user: 'u' })), 'replace');
    const node = await nodeWith(store('b'), ...abandoned.slice(0, -1));
    run(node, await restoreOf(node, 'replace'), 70_000);
    assert.deepEqual([sizeOf(node, 'a'), sizeOf(node, 'b')], [undefined, 3]);
    await audit(node.machine);
  });

  it('is not replayed for a point in time below its revision', async () => {
    const commands = await restoreOf(await nodeWith(store('a')), 'replace');
    const node = await nodeWith(store('b'), ...commands.slice(0, -1));
    node.machine.apply(node.log.add(10, commands.slice(-1)), 500);
    assert.deepEqual([node.machine.revision, sizeOf(node, 'a'), sizeOf(node, 'b')], [500, undefined, 3]);
    await audit(node.machine);
  });

  it('is dropped by a quorum recovery', async () => {
    const commands = await restoreOf(await nodeWith(store('a')), 'replace');
    const { machine, log } = await nodeWith(...commands.slice(0, -1));
    const { meta, chunks } = await takeSnapshot(machine);
    const plan = { meta, survivor: machine.member(1) ?? assert.fail(), revision: 2 ** 40, dropSessions: true };
    const recovered = await SessionMachine.install(
      new TinyEngine(),
      recoveredSnapshot(each(chunks), plan, options.hashBytes),
      options,
    );
    assert.equal(recovered.apply(log.add(10, commands.slice(-1))).replies[0]?.ok, false);
    assert.equal(recovered.revision, 2 ** 40);
  });
});
