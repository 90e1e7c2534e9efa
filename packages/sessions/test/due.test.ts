// Tier: short
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { allDueIds, Driven, store } from './harness.ts';

const names = ['a', 'b', 'c', 'd'];
const minuteMs = 60_000;

describe('sessions that are due', () => {
  it('are found when their time comes, however they were used, written, evicted and deleted before', async () => {
    const step = fc.record({
      id: fc.constantFrom(...names),
      do: fc.constantFrom('store', 'touch', 'keep', 'delete', 'flush', 'wait', 'expire'),
      ttlMs: fc.integer({ min: 1, max: 5 * minuteMs }),
    });
    await fc.assert(
      fc.asyncProperty(fc.array(step, { maxLength: 60 }), async (steps) => {
        const node = await Driven.open({ memoryBytes: 0 });
        const ends = new Map<string, number>();
        let timeMs = 1_000;
        for (const { id, ttlMs, do: what } of steps) {
          const isThere = (ends.get(id) ?? 0) > timeMs;
          if (what === 'store') node.done(timeMs, store(id, { ttlMs }));
          else if (what === 'flush') await node.machine.flush();
          else if (what === 'wait') timeMs += ttlMs;
          else if (what === 'delete') node.done(timeMs, { type: 'delete', ids: [id] });
          else if (what === 'expire') {
            const ids = await node.machine.dueIds(timeMs, 2);
            if (ids.length > 0) node.done(timeMs, { type: 'expire', ids });
            for (const due of ids) ends.delete(due);
          } else if (isThere && what === 'touch') node.done(timeMs, { type: 'touch', id, ttlMs });
          else if (what === 'keep') node.done(timeMs, store(id));
          if (what === 'store' || (isThere && what === 'touch')) ends.set(id, timeMs + ttlMs);
          if (what === 'keep') ends.set(id, Number.POSITIVE_INFINITY);
          if (what === 'delete') ends.delete(id);
          const due = names.filter((name) => (ends.get(name) ?? Number.POSITIVE_INFINITY) <= timeMs);
          assert.deepEqual(await allDueIds(node.machine, timeMs), due);
        }
      }),
      { numRuns: 150 },
    );
  });

  it('are returned once per pass, reading each block once, and not read again after their removal', async () => {
    const node = await Driven.open({ memoryBytes: 0 });
    const { machine, engine } = node;
    const ids = Array.from({ length: 1_000 }, (_, i) => `s${i}`);
    const stores = ids.map((id) => store(id, { ttlMs: minuteMs }));
    node.applyAll(1_000, stores);
    await machine.flush();
    node.applyAll(1_000, stores.slice(0, 300));
    engine.reads = 0;
    const found: string[] = [];
    for (let call = 0; call < 10; call += 1) found.push(...(await machine.dueIds(2 * minuteMs, 100)));
    assert.deepEqual(found.sort(), ids.sort());
    node.done(2 * minuteMs, { type: 'expire', ids });
    assert.deepEqual(await machine.dueIds(2 * minuteMs, 100), []);
    assert.ok(engine.reads < 20, `${engine.reads} reads`);
  });

  it("are removed with one read for each block of their users' indexes, although the block cache holds fewer", async () => {
    // Every row gets a block of its own, except that two user indexes share one.
    const node = await Driven.open({ blocks: { blockBytes: 64 } });
    const ids = Array.from({ length: 8_000 }, (_, i) => `s${i}`);
    const userOf = (i: number) => `user ${1_000 + ((i * 2_001) % ids.length)}`;
    const stores = ids.map((id, i) => store(id, { ttlMs: minuteMs, user: userOf(i) }));
    for (let from = 0; from < ids.length; from += 1_000) node.applyAll(1_000, stores.slice(from, from + 1_000));
    await node.machine.flush();
    node.machine.cache.retire();
    while (node.machine.cache.evictRetired() > 0);
    node.machine.cache.resize(2 ** 28);
    node.engine.reads = 0;
    for (let from = 0; from < ids.length; from += 250)
      node.done(2 * minuteMs, { type: 'expire', ids: ids.slice(from, from + 250) });
    assert.equal(node.engine.reads, 1.5 * ids.length);
  });
});
