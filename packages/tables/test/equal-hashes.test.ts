// Tier: short
import assert from 'node:assert/strict';
import { viewOf } from '@holdfast/base';
import { Entries } from '../src/memory/entries.ts';

describe('entries with equal hashes', () => {
  it('are told apart by every byte of their keys, and by their length', () => {
    const entries = new Entries({ memoryBytes: 1_048_576, changedBytes: () => 0, onMoved: () => {} });
    const differing = Array.from({ length: 11 }, (_, i) => `${'a'.repeat(i)}b`.padEnd(11, 'a'));
    const keys = ['a'.repeat(12), 'a'.repeat(11), 'a'.repeat(8), ...differing];
    const addresses = keys.map((key) => entries.make(7, Buffer.from(key), key.length, 0));
    for (const address of addresses) entries.add(address);
    const find = (key: string) => entries.find(7, viewOf(Buffer.from(`xyz${key}a`)), key.length, 3);
    assert.deepEqual(keys.map(find), addresses);
    assert.equal(find('a'.repeat(10)), 0);
  });
});
