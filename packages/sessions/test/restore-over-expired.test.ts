// Tier: short
import assert from 'node:assert/strict';
import { MACHINE_VERSION_MAX } from '@holdfast/protocol';
import { openAtVersion, store } from './harness.ts';
import { backUp, restore } from './restore-harness.ts';

describe('a merge with deleted sessions over a session that has expired early', () => {
  it('records that end, although the session was not swept, so that a later restore leaves it out', async () => {
    const node = await openAtVersion(MACHINE_VERSION_MAX);
    const backUpAs = async (user: string) => {
      node.done(1_000, store('k', { user, ttlMs: 3_600_000 }));
      return { chunks: await backUp(node), revision: node.machine.revision };
    };
    const [first, second] = [await backUpAs('ann'), await backUpAs('bob')];
    node.done(2_000, { type: 'touch', id: 'k', ttlMs: 1_000 });
    assert.equal((await restore(node, 5_000, first.chunks, 'merge', null)).restored, 1);
    const third = { chunks: await backUp(node), revision: node.machine.revision };

    assert.equal((await restore(node, 6_000, second.chunks, 'replace', second.revision)).skippedDeleted, 1);
    assert.equal(node.machine.get('k'), undefined);
    await restore(node, 7_000, third.chunks, 'merge', third.revision);
    assert.equal(node.machine.get('k')?.user, 'ann');
  });
});
