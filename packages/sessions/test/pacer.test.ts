// Tier: short
import assert from 'node:assert/strict';
import { Pacer } from '@holdfast/tables';

describe('the slices of a background job', () => {
  it('are short while the job rests, and long again when it hurries', async () => {
    const pacer = new Pacer(async () => {}, 800);
    const slices: number[] = [];
    for (const rests of [false, true, true, false]) {
      pacer.rest = () => (rests ? Promise.resolve() : undefined);
      await pacer.pause();
      let sizeBytes = 1;
      while (!pacer.spend(0, 1)) sizeBytes += 1;
      slices.push(sizeBytes);
    }
    assert.deepEqual(slices, [800, 100, 100, 800]);
  });
});
