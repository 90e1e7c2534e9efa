// Tier: short
import assert from 'node:assert/strict';
import { cacheOption } from '../src/cache-option.ts';

const refused = (problem: RegExp) => (error: Error) => problem.test(error.message);

describe('the option --redis-cache', () => {
  it('names a database, its size, and how long its keys may stay unused', () => {
    const first = cacheOption('1:256M', undefined);
    assert.deepEqual(cacheOption('2:1k:7d', first), [
      { database: 1, sizeBytesMax: 256 * 1_048_576 },
      { database: 2, sizeBytesMax: 1_024, unusedMsMax: 7 * 86_400_000 },
    ]);
  });

  it('accepts a size without a unit, as bytes', () => {
    assert.deepEqual(cacheOption('1:4096', undefined), [{ database: 1, sizeBytesMax: 4_096 }]);
  });

  it('refuses database 0, which holds sessions, and invalid values', () => {
    assert.throws(() => cacheOption('0:1M', undefined), refused(/database 0 cannot be a cache/));
    assert.throws(() => cacheOption('1:1M', [{ database: 1, sizeBytesMax: 1 }]), refused(/twice/));
    for (const value of ['1', '1:', 'x:1M', '1:1M:1d:1', '1:0', '1:1M:0s']) {
      assert.throws(() => cacheOption(value, undefined), refused(/--redis-cache/), value);
    }
  });
});
