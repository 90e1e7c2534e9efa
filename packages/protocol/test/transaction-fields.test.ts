// Tier: short
import assert from 'node:assert/strict';
import { txnCommand } from '../src/index.ts';

describe('unknown fields of a transaction', () => {
  const thenDo = [{ type: 'delete', ids: ['a'] }] as const;
  const guard = { type: 'exists', id: 'a' };

  it('are refused if they look like misspelled guards or operations', () => {
    for (const fields of [{ guard }, { if: [guard] }, { else: thenDo }]) {
      assert.throws(() => txnCommand({ thenDo, ...fields }), /unknown field/);
    }
  });

  it('are ignored otherwise', () => {
    const fields = { label: 'logout', tags: ['audit'], context: { attempt: 1 }, note: undefined };
    assert.deepEqual(txnCommand({ thenDo, ...fields }), txnCommand({ thenDo }));
  });
});
