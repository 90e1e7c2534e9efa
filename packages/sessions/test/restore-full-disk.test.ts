// Tier: short
import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { openAtVersion, store } from './harness.ts';
import { backUp, restore } from './restore-harness.ts';

describe('a committed merge on a node whose disk is nearly full', () => {
  it('is finished in memory, and flushed once there is free space', async () => {
    const [source, node] = [await openAtVersion(4), await openAtVersion(4)];
    for (let i = 0; i < 100; i += 1) source.done(1_000, store(`s${i}`));
    node.done(1_000, store('existing'));
    const chunks = await backUp(source);
    let hasSpace = false;
    node.machine.flushOnlyIf(() => hasSpace);
    const thresholds = { 'sessions.restoreFlushBytes': 256 };
    assert.equal((await withThresholds(thresholds, () => restore(node, 2_000, chunks, 'merge'))).restored, 100);
    hasSpace = true;
    await node.machine.flush();
    assert.deepEqual([node.machine.dirtyBytes, node.machine.stats().totalSessions], [0, 101]);
  });
});
