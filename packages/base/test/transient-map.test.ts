// Tier: short
import assert from 'node:assert/strict';
import { TransientMap } from '../src/index.ts';

describe('a map for short-lived entries', () => {
  it('holds what a Map holds, in the same order, however often it moves', () => {
    const [ours, plain] = [new TransientMap<number, number>(), new Map<number, number>()];
    for (let step = 0; step < 2_000; step += 1) {
      for (const map of [ours, plain]) map.set(step % 31, step);
      assert.equal(ours.delete(step % 17), plain.delete(step % 17));
      assert.deepEqual([ours.size, ours.get(3), ...ours.values()], [plain.size, plain.get(3), ...plain.values()]);
    }
  });
});
