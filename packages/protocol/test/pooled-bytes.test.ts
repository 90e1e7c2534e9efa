// Tier: short
import assert from 'node:assert/strict';
import { pooledBytes, pooledCopy } from '../src/bytes/pooled-bytes.ts';

describe('pooled bytes', () => {
  it('never overlap, even after a request for an invalid size', () => {
    const before = pooledCopy(Uint8Array.of(1));
    for (const sizeBytes of [Number.NaN, -1, 0.5]) assert.throws(() => pooledBytes(sizeBytes), RangeError);
    assert.deepEqual(
      [before, pooledCopy(Uint8Array.of(2)), pooledBytes(1)].map(([byte]) => byte),
      [1, 2, 0],
    );
  });
});
