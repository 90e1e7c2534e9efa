// Tier: short
import assert from 'node:assert/strict';
import { findAnomaly, type KeyAccess, type ObservedTransaction } from '../src/index.ts';

const append = (key: string): KeyAccess => ({ type: 'append', key });
const set = (key: string): KeyAccess => ({ type: 'set', key });
const read = (key: string, ...ids: number[]): KeyAccess => ({ type: 'read', key, ids });
const later = { callMs: 2, returnMs: 3 };

/** Concurrent and acknowledged by default. */
function check(...rows: readonly [KeyAccess[], Partial<ObservedTransaction>?][]): string {
  const common = { description: '', callMs: 0, returnMs: 1, status: 'ok' } as const;
  return (
    findAnomaly(rows.map(([accesses, rest], i) => ({ ...common, connection: `c${i}`, accesses, ...rest }))) ?? 'none'
  );
}

describe('the check of strict serializability', () => {
  it('accepts concurrent transactions in any order, and unknown ones at any later time or never', () => {
    assert.equal(check([[append('a')]], [[append('a')]], [[read('a')]], [[read('a', 1, 0)]]), 'none');
    assert.equal(check([[append('a')], { status: 'unknown' }], [[read('a')], later]), 'none');
    assert.equal(check([[set('a')], { status: 'unknown' }], [[read('a')], later], [[read('a', 0)], later]), 'none');
  });

  it('finds stale reads, torn reads and write skew', () => {
    assert.match(check([[append('a')]], [[read('a')], later]), /returned before/);
    assert.match(check([[append('a'), set('b')]], [[read('a', 0), read('b')]]), /read b before/);
    assert.match(check([[read('a'), append('b')]], [[read('b'), append('a')]]), /read a before/);
  });

  it('finds a command that overtakes an earlier one of its connection', () => {
    assert.match(
      check(
        [[set('a')], { status: 'unknown' }],
        [[set('b')], { connection: 'c0' }],
        [[read('a'), read('b', 1)]],
        [[read('a', 0)]],
      ),
      /was sent before/,
    );
  });

  it('finds writes that were repeated, refused or lost', () => {
    assert.match(check([[append('a')]], [[read('a', 0, 0)]]), /twice/);
    assert.match(check([[append('a')], { status: 'failed' }], [[read('a', 0)]]), /refused/);
    assert.match(check([[append('a'), read('a', 0)]], [[append('a'), read('a', 1)]]), /no prefix/);
  });
});
