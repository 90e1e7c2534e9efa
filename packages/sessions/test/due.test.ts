import assert from 'node:assert/strict';
import fc from 'fast-check';
import { Driven, store } from './harness.ts';

const names = ['a', 'b', 'c', 'd'];
const minuteMs = 60_000;

describe('sessions that are due', () => {
  it('are found when their time comes, however they were used, written, let go and ended before', async () => {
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
          assert.deepEqual((await node.machine.dueIds(timeMs, 10)).sort(), due);
        }
      }),
      { numRuns: 150 },
    );
  });

  it('are not written anew into the index by every touch, but once their time has come', async () => {
    const node = await Driven.open();
    const indexWrites: string[] = [];
    const { write } = node.engine;
    node.engine.write = (batch) => {
      const writes = [...batch];
      for (const { type, key } of writes) if (key[2] === 2 && key[0] === 0xff) indexWrites.push(type);
      return write.call(node.engine, writes);
    };
    node.done(1_000, store('a', { ttlMs: 10 * minuteMs }));
    await node.machine.flush();
    for (let minute = 1; minute <= 9; minute += 1) {
      node.done(minute * minuteMs, { type: 'touch', id: 'a', ttlMs: null });
      await node.machine.flush();
    }
    assert.deepEqual(indexWrites, ['put']);
    assert.deepEqual(await node.machine.dueIds(11 * minuteMs, 10), []);
    node.done(11 * minuteMs, store('other'));
    await node.machine.flush();
    assert.deepEqual(indexWrites, ['put', 'del', 'put']);
    assert.deepEqual(await node.machine.dueIds(19 * minuteMs, 10), ['a']);
  });

  it('are put right in the index without another entry, or too many changes would wait for ever', async () => {
    const node = await Driven.open();
    node.done(1_000, store('a', { ttlMs: 10 * minuteMs }));
    await node.machine.flush();
    node.done(2_000, { type: 'touch', id: 'a', ttlMs: null });
    await node.machine.flush();
    assert.deepEqual(await node.machine.dueIds(1_000 + 10 * minuteMs, 10), []);
    assert.ok(node.machine.dirtyBytes > 0);
    await node.machine.flush();
    assert.equal(node.machine.dirtyBytes, 0);
  });

  it('cost one removal from the index when they are gone for long, however often they were met there', async () => {
    const node = await Driven.open({ memoryBytes: 0 });
    node.done(1_000, store('a', { ttlMs: minuteMs }));
    await node.machine.flush();
    node.done(2_000, { type: 'touch', id: 'a', ttlMs: 3 * minuteMs });
    await node.machine.flush();
    // Let go of, so that only the index knows of the first time.
    for (let i = 0; i < 9; i += 1) node.done(2_000, { type: 'mark' });
    node.done(2_000, { type: 'delete', ids: ['a'] });
    await node.machine.flush();
    for (let minute = 2; minute < 50; minute += 1)
      assert.deepEqual(await node.machine.dueIds(minute * minuteMs, 10), []);
    const removals: Uint8Array[] = [];
    const { write } = node.engine;
    node.engine.write = (batch) => {
      const writes = [...batch];
      for (const { type, key } of writes) if (type === 'del' && key[2] === 2) removals.push(key);
      return write.call(node.engine, writes);
    };
    node.done(2_000, { type: 'mark' });
    await node.machine.flush();
    assert.equal(removals.length, 1);
  });

  it('that have ended are not looked at again and again until the engine is written', async () => {
    const node = await Driven.open();
    const ids = Array.from({ length: 1_000 }, (_, i) => `s${i}`);
    node.applyAll(
      1_000,
      ids.map((id) => store(id, { ttlMs: minuteMs })),
    );
    await node.machine.flush();
    let read = 0;
    const { snapshot } = node.engine;
    node.engine.snapshot = () => {
      const view = snapshot.call(node.engine);
      return {
        ...view,
        read: async (range) => {
          const pairs = await view.read(range);
          read += pairs.length;
          return pairs;
        },
      };
    };
    const laterMs = 10 * minuteMs;
    assert.equal((await node.machine.dueIds(laterMs, 2_000)).length, 1_000);
    node.done(laterMs, { type: 'expire', ids });
    assert.deepEqual(await node.machine.dueIds(laterMs, 10), []);
    read = 0;
    for (let minute = 11; minute < 20; minute += 1) {
      node.done(minute * minuteMs, store('short', { ttlMs: 1 }));
      assert.deepEqual(await node.machine.dueIds(minute * minuteMs + 1, 10), ['short']);
      node.done(minute * minuteMs + 1, { type: 'expire', ids: ['short'] });
      assert.deepEqual(await node.machine.dueIds(minute * minuteMs + 1, 10), []);
    }
    assert.equal(read, 0);
    node.done(20 * minuteMs, store('written', { ttlMs: 1 }));
    await node.machine.flush();
    assert.deepEqual(await node.machine.dueIds(21 * minuteMs, 10), ['written']);
  });
});
