// Tier: short
import assert from 'node:assert/strict';
import { allThresholds, Threshold, withThresholds } from '../src/threshold.ts';

const example = new Threshold('test.example', 100, [1, 10]);

describe('thresholds', () => {
  it('counts only the comparisons that take the branch', () => {
    const { hits } = example;
    assert.deepEqual(
      [99, 100, 101].map((amount) => example.isReachedBy(amount)),
      [false, true, true],
    );
    assert.deepEqual(
      [99, 100, 101].map((amount) => example.isExceededBy(amount)),
      [false, false, true],
    );
    assert.equal(example.hits, hits + 3);
    assert.ok(allThresholds().includes(example));
  });

  it('restores the value after an action that throws', async () => {
    const action = (): never => assert.fail(`ran with ${example.value}`);
    await assert.rejects(withThresholds({ 'test.example': 5 }, action), /ran with 5/);
    assert.equal(example.value, 100);
  });

  it('refuses unknown and duplicate names', async () => {
    await assert.rejects(
      withThresholds({ 'test.misspelled': 5 }, () => {}),
      /no threshold "test.misspelled"/,
    );
    assert.throws(() => new Threshold('test.example', 1, [1, 1]), /declared twice/);
  });
});
