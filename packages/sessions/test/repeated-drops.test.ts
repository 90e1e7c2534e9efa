// Tier: short
import assert from 'node:assert/strict';
import { GENERATION_KEYS, RepeatedDrops } from '../src/policies/repeated-drops.ts';

describe('repeated drops', () => {
  const verdictsAt = (...seconds: number[]) => {
    const drops = new RepeatedDrops();
    return seconds.filter((second) => drops.add(1, 0, second * 1_000));
  };

  it('are three separate drops of one key over 30 s', () => {
    assert.deepEqual(verdictsAt(0, 20, 40, 41), [40, 41]);
    assert.deepEqual(verdictsAt(...Array.from({ length: 32 }, (_, second) => second)), [30, 31]);
    assert.deepEqual(verdictsAt(0, 10, 20, 29), []);
    assert.deepEqual(verdictsAt(0, 1, 2, 3, 4, 200), []);
  });

  it('do not add up across keys or deletions', () => {
    const drops = new RepeatedDrops();
    for (const atMs of [0, 20_000, 40_000]) assert.ok(!drops.add(1, atMs, atMs) && !drops.add(2 + atMs, 0, atMs));
  });

  it('are found among many other drops, until the bounded memory forgets the key', () => {
    const isFoundAmong = (others: number) => {
      const drops = new RepeatedDrops();
      let hash = 0;
      return [0, 20_000, 40_000].some((atMs) => {
        for (let i = 0; i < others; i += 1) drops.add(++hash, 0, atMs);
        return drops.add(0, 0, atMs);
      });
    };
    assert.deepEqual([isFoundAmong(GENERATION_KEYS - 1), isFoundAmong(2 * GENERATION_KEYS)], [true, false]);
  });
});
