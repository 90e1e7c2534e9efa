// Tier: short
import assert from 'node:assert/strict';
import { Driven, store } from './harness.ts';

describe('the data that a list reads from the engine', () => {
  const all = Array.from({ length: 4_000 }, (_, i) => store(`s${i}`, { tags: i === 777 ? ['t', 'rare'] : ['t'] }));
  let node: Driven;

  beforeEach(async () => {
    node = await Driven.open({ shards: 2 });
    node.applyAll(1_000, all);
    await node.machine.flush();
    node.engine.reads = 0;
  });

  it('is no more than its page needs, also where all sessions have changed since', async () => {
    node.applyAll(1_001, all);
    node.engine.reads = 0;
    for (const filter of [{}, { tag: 't' }]) {
      assert.equal((await node.machine.list({ filter, limit: 10, cursor: null })).items.length, 10);
    }
    assert.equal(node.engine.reads, 2);
  });

  it('includes no block whose sessions were all deleted since', async () => {
    const ids = all.map((_, i) => `s${i}`).filter((id) => id !== 's777');
    while (ids.length > 0) node.done(1_001, { type: 'delete', ids: ids.splice(0, 1_000) });
    node.engine.reads = 0;
    const { items, cursor } = await node.machine.list({ filter: {}, limit: 10, cursor: null });
    assert.deepEqual([items.map(({ id }) => id), cursor, node.engine.reads], [['s777'], null, 1]);
  });

  it('is only the blocks that have its tag', async () => {
    assert.equal(await node.machine.count({ tag: 'rare' }), 1);
    assert.equal(node.engine.reads, 1);
  });

  it('is only the part of each shard with its prefix', async () => {
    assert.equal(await node.machine.count({ prefix: 's25' }), 111);
    assert.ok(node.engine.reads <= 4, `${node.engine.reads} reads`);
    node.applyAll(1_001, [store('s2'), store('s2x'), store('s3')]);
    assert.equal(await node.machine.count({ prefix: 's2' }), 1_112);
  });
});
