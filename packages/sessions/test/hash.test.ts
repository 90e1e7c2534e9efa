// Tier: short
import assert from 'node:assert/strict';
import { viewOf } from '@holdfast/base';
import { hashIdAt, murmur3 } from '@holdfast/tables';
import fc from 'fast-check';
import { hashId } from '../src/hash.ts';

describe('the hash of an id', () => {
  it('is the same for its text, its bytes, and those bytes within a larger buffer', () => {
    const ids = fc.oneof(fc.string({ maxLength: 40 }), fc.string({ minLength: 510 }), fc.string({ unit: 'binary' }));
    fc.assert(
      fc.property(ids, fc.nat(7), (id, from) => {
        const bytes = Buffer.from(id);
        const among = viewOf(Buffer.concat([Buffer.alloc(from, 1), bytes, Buffer.alloc(3, 1)]));
        const hash = murmur3(bytes, bytes.length, 0);
        assert.deepEqual([hashId(id), hashIdAt(among, from, from + bytes.length)], [hash, hash]);
      }),
    );
  });
});
