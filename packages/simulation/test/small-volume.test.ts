import assert from 'node:assert/strict';
import { focusOf, SEEDS_PER_ROUND } from '../src/faults/focuses.ts';
import { addCounts, newCounts } from '../src/world/counts.ts';
import { checkSeed } from './run-seeds.ts';

describe('default seeds with small volumes', () => {
  it('have restores and snapshot transfers that run out of space, and drop no tombstone for them', async () => {
    const total = newCounts();
    for (let seed = 1; total.restoresWithoutSpace === 0 || total.snapshotsWithoutSpace === 0; seed += 1) {
      assert.ok(seed <= 30 * SEEDS_PER_ROUND, 'the seeds do not reach both');
      if (focusOf(seed).faults?.includes('small-volume')) addCounts(total, (await checkSeed(seed)).counts);
    }
  });
});
