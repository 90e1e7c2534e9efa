import assert from 'node:assert/strict';
import { type Access, AccessRows, type ListFilter } from '@holdfast/protocol';
import fc from 'fast-check';
import { SessionMachine } from '../src/index.ts';
import { readCheckpoint } from '../src/salvage/checkpoint-reader.ts';
import { salvageCheckpoint } from '../src/salvage/snapshot-salvage.ts';
import { decodeSessionItem } from '../src/snapshots/snapshot-items.ts';
import { sessionBatches } from '../src/snapshots/snapshot-sessions.ts';
import { audit, type Driven, each, openAtVersion, openMachine, options, store, takeSnapshot } from './harness.ts';
import { backUp } from './restore-harness.ts';
import { TinyEngine } from './tiny-engine.ts';

const ids = ['a', 'b', 'ü', 'd'];
const labels = { user: 'u', tags: ['t'] };
const count = (node: Driven, timeMs: number, accesses: readonly Access[]) =>
  node.done(timeMs, { type: 'access', accesses: AccessRows.of(accesses) });

async function listed(machine: SessionMachine, filter: ListFilter): Promise<unknown[]> {
  const { items } = await machine.list({ filter, limit: 100, cursor: null });
  return items.map(({ id, metadata }) => [id, metadata.accessCount, metadata.lastAccessedAt]).sort();
}

async function backedUp(machine: SessionMachine): Promise<unknown[]> {
  const found: unknown[] = [];
  for await (const items of sessionBatches(each((await takeSnapshot(machine)).chunks), options.hashBytes)) {
    for (const item of items) {
      const { id, accessCount, lastAccessedAt } = decodeSessionItem(item, 1, options.hashBytes);
      found.push([id, accessCount, lastAccessedAt]);
    }
  }
  return found.sort();
}

describe('the access table', () => {
  it('counts reads without loading or changing a session', async () => {
    const node = await openAtVersion(4, { memoryBytes: 0 });
    const many = Array.from({ length: 200 }, (_, i) => `s${i}`);
    for (const id of many) node.done(1, store(id, { data: new Uint8Array(900) }));
    const accesses = many.map((id) => ({
      id,
      createdRevision: node.machine.get(id)?.createdRevision ?? 0,
      count: 2,
      lastAccessedAt: 5,
    }));
    await node.machine.flush();
    const machine = await openMachine(node.engine);
    const get = node.engine.get.bind(node.engine);
    node.engine.get = () => assert.fail('the engine was read');
    machine.apply(node.log.add(5, [{ type: 'access', accesses: AccessRows.of(accesses) }]));
    node.engine.get = get;
    assert.ok(machine.dirtyBytes <= 64 * many.length);
    assert.deepEqual([...new Set(many.map((id) => machine.get(id)?.accessCount))], [2]);
  });

  it('gives the reads that version 3 gives, whatever is cached, written, listed or copied', async () => {
    const step = fc.record({
      kind: fc.constantFrom('read', 'read', 'read', 'store', 'store', 'touch', 'delete', 'regenerate', 'flush'),
      id: fc.constantFrom(...ids),
      other: fc.constantFrom(...ids),
      /** Which of the sessions that have had this ID was read, from the newest. */
      age: fc.constantFrom(0, 0, 0, 1, 2),
      isLarge: fc.boolean(),
    });
    const property = fc.asyncProperty(fc.array(step, { maxLength: 60, size: 'max' }), async (steps) => {
      const [released, cached] = [await openAtVersion(3), await openAtVersion(4)];
      const uncached = await openAtVersion(4, { memoryBytes: 0 });
      for (const node of [released, cached, uncached]) {
        const created = new Map(ids.map((id) => [id, [] as number[]]));
        for (const [i, { kind, id, other, age, isLarge }] of steps.entries()) {
          const [timeMs, createdRevision] = [10 * (i + 1), created.get(id)?.[age]];
          const data = new Uint8Array(isLarge ? 2_000 : 3);
          if (kind === 'flush' && node !== cached) await node.machine.flush();
          if (kind === 'touch') node.apply(timeMs, { type: 'touch', id, ttlMs: 60_000 });
          if (kind === 'delete') node.apply(timeMs, { type: 'delete', ids: [id] });
          if (kind === 'read' && createdRevision !== undefined) {
            count(node, timeMs, [{ id, createdRevision, count: i, lastAccessedAt: timeMs - 15 }]);
          }
          if (kind !== 'store' && kind !== 'regenerate') continue;
          const newId = kind === 'store' ? id : other;
          node.apply(timeMs, kind === 'store' ? store(id, { ...labels, data }) : { type: 'regenerate', id, newId });
          const revision = node.machine.get(newId)?.createdRevision;
          if (revision !== undefined && !created.get(newId)?.includes(revision)) created.get(newId)?.unshift(revision);
        }
      }
      const expected = await listed(released.machine, {});
      const recent = { tag: 't', accessedAfter: 5 * steps.length };
      for (const { machine } of [cached, uncached]) {
        for (const filter of [{}, { tag: 't' }, { user: 'u' }])
          assert.deepEqual(await listed(machine, filter), expected);
        assert.deepEqual(await listed(machine, recent), await listed(released.machine, recent));
        for (const id of ids) assert.equal(machine.get(id)?.accessCount, released.machine.get(id)?.accessCount);
        assert.deepEqual(await backedUp(machine), expected);
        assert.deepEqual(await listed(await audit(machine), {}), expected);
      }
      assert.deepEqual(await takeSnapshot(uncached.machine), await takeSnapshot(cached.machine));
      assert.deepEqual(await listed(await openMachine(uncached.engine), {}), expected);
    });
    await fc.assert(property, { numRuns: 40 });
  });

  it('lists the reads as of the start of the scan', async () => {
    const node = await openAtVersion(4, { blocks: { batchBytes: 1 } });
    for (const id of ids) node.done(1, store(id));
    const reads = ids.map((id, i) => ({ id, createdRevision: i + 1, count: 1, lastAccessedAt: 2 }));
    count(node, 2, reads);
    const listing = listed(node.machine, {});
    count(node, 3, reads);
    for (const id of ids) node.done(4, store(id));
    assert.deepEqual(await listing, ids.map((id) => [id, 1, 2]).sort());
  });

  for (const mode of ['replace', 'merge'] as const) {
    it(`restores the reads of a backup, and counts those during a ${mode} once`, async () => {
      const [source, node] = [await openAtVersion(4), await openAtVersion(4)];
      const read = (on: Driven, id: string, reads: number) =>
        count(on, 5, [
          { id, createdRevision: on.machine.get(id)?.createdRevision ?? 0, count: reads, lastAccessedAt: 4 },
        ]);
      source.done(1, store('a'));
      read(source, 'a', 3);
      const chunks = await backUp(source);
      const id = mode === 'merge' ? 'b' : 'a';
      node.done(1, { type: 'restore-begin', restoreId: 'r', mode, deletedAfter: null });
      node.done(1, store(id));
      read(node, id, 10);
      for (const [number, chunk] of chunks.entries())
        node.done(5, { type: 'restore-chunk', restoreId: 'r', number, chunk });
      node.done(5, { type: 'restore-commit', restoreId: 'r', chunks: chunks.length });
      read(node, id, 100);
      const expected =
        mode === 'merge'
          ? [
              ['a', 3, 4],
              ['b', 110, 4],
            ]
          : [['a', 103, 4]];
      assert.deepEqual(await listed(await audit(node.machine), {}), expected);
    });
  }

  it('is salvaged, or its loss is reported, whichever value of the engine is missing', async () => {
    const node = await openAtVersion(4);
    for (const id of ids) node.done(1, store(id));
    const reads = ids.map((id, i) => ({ id, createdRevision: i + 1, count: 2, lastAccessedAt: 2 }));
    count(node, 2, reads);
    await node.machine.flush();
    const outcomes = new Set<string>();
    for (const key of node.engine.keys) {
      const engine = node.engine.copy();
      await engine.write([{ type: 'del', key }]);
      const checkpoint = readCheckpoint(engine, options.hashBytes);
      if (checkpoint === undefined) continue;
      const { chunks, systemRecords } = await salvageCheckpoint(checkpoint, options.hashBytes);
      const machine = await audit(await SessionMachine.install(new TinyEngine(), chunks(), options));
      const counts = ids.map((id) => machine.get(id)?.accessCount);
      assert.ok(systemRecords >= counts.filter((reads) => reads === 0).length);
      for (const reads of counts) outcomes.add(`${reads}`);
    }
    assert.deepEqual([...outcomes].sort(), ['0', '2', 'undefined']);
  });

  it('keeps no row for reads that arrive after the deletion', async () => {
    const keysLeft = async (isRead: boolean) => {
      const node = await openAtVersion(4);
      const reads = ids.map((id, i) => ({ id, createdRevision: isRead ? i + 1 : 99, count: 1, lastAccessedAt: 2 }));
      for (const id of ids) node.done(1, store(id));
      count(node, 2, reads);
      await node.machine.flush();
      for (const id of ids) node.done(3, { type: 'take', id });
      count(node, 4, reads);
      await node.machine.flush();
      count(node, 5, reads);
      await node.machine.flush();
      return node.engine.size;
    };
    assert.equal(await keysLeft(true), await keysLeft(false));
  });
});
