// Tier: short
import assert from 'node:assert/strict';
import { MACHINE_VERSION_MAX } from '@holdfast/protocol';
import { openAtVersion, store } from './harness.ts';
import { effects } from './policy-harness.ts';

describe('large batches of deletions', () => {
  it("read the blocks of their users' indexes about once, in whatever order they meet the users", async () => {
    const node = await openAtVersion(MACHINE_VERSION_MAX, {
      shards: 1,
      memoryBytes: 16 * 1_048_576,
      blocks: { blockBytes: 256 },
    });
    const ids = Array.from({ length: 30_000 }, (_, i) => `s${100_000 + i}`);
    const stores = ids.map((id, i) => store(id, { user: `user-${(i * 7_919) % ids.length}` }));
    while (stores.length > 0) node.applyAll(1_000, stores.splice(0, 1_000));
    await node.machine.flush();
    // Each entry evicts some of the indexes that the checkpoint has written.
    for (let i = 0; i < 500; i++) node.applyAll(1_000, [store('other')]);
    node.engine.reads = 0;
    while (ids.length > 0) node.done(1_001, effects({ type: 'delete', ids: ids.splice(0, 500) }));
    assert.ok(node.engine.reads < 8_000, `${node.engine.reads} reads`);
  });
});
