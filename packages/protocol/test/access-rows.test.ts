// Tier: short
import assert from 'node:assert/strict';
import { AccessRows } from '../src/index.ts';

const accesses = ['a', 'straße', '🙂'.repeat(100), 'abcd'].map((id, i) => ({
  id,
  createdRevision: i + 1,
  count: 2 ** 40 + i,
  lastAccessedAt: 1_000 + i,
}));

describe('rows of accesses', () => {
  it('return what was added, whole and in parts', () => {
    const rows = AccessRows.read(AccessRows.of(accesses).bytes, accesses.length);
    const first = rows.part(0, 3);
    assert.deepEqual([[...first], [...rows.part(first.end, 3)]], [accesses.slice(0, 3), accesses.slice(3)]);
  });

  it('are refused with invalid UTF-8 anywhere in an ID', () => {
    for (let i = 0; i < 7; i += 1) {
      const rows = AccessRows.of([{ id: 'session', createdRevision: 1, count: 1, lastAccessedAt: 1 }]);
      rows.bytes[rows.idFrom(0) + i] = 0xff;
      assert.throws(() => AccessRows.read(rows.bytes, 1), /not UTF-8/);
    }
  });

  it('are refused with a non-integer, or with a wrong row count', () => {
    const rows = AccessRows.of(accesses);
    assert.throws(() => AccessRows.read(rows.bytes, 3), /goes on behind its end/);
    assert.throws(() => AccessRows.read(rows.bytes, 5), /ends too early/);
    rows.set(0, 0.5, 1);
    assert.throws(() => AccessRows.read(rows.bytes, 4), /count is not a whole number/);
  });
});
