import assert from 'node:assert/strict';
import { Driven, store } from './harness.ts';

describe('what a list reads of the engine', () => {
  const all = Array.from({ length: 4_000 }, (_, i) => store(`s${i}`, { tags: ['t'] }));
  let node: Driven;
  let reads: number;

  beforeEach(async () => {
    node = await Driven.open({ shards: 2 });
    node.applyAll(1_000, all);
    await node.machine.flush();
    const view = node.engine.snapshot();
    reads = 0;
    node.engine.snapshot = () => ({
      ...view,
      read: (range) => {
        reads += 1;
        return view.read(range);
      },
    });
  });

  it('is no more than its page needs, also where all sessions have changed since', async () => {
    node.applyAll(1_001, all);
    for (const filter of [{}, { tag: 't' }]) {
      assert.equal((await node.machine.list({ filter, limit: 10, cursor: null })).items.length, 10);
    }
    assert.equal(reads, 2);
  });

  it('is of each shard the part with its prefix', async () => {
    assert.equal(await node.machine.count({ prefix: 's25' }), 111);
    assert.ok(reads <= 4, `${reads} reads`);
    node.applyAll(1_001, [store('s2'), store('s2x'), store('s3')]);
    assert.equal(await node.machine.count({ prefix: 's2' }), 1_112);
  });
});
