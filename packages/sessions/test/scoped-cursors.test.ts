// Tier: short
import assert from 'node:assert/strict';
import { narrowToScope } from '@holdfast/protocol';
import { encodeCursor } from '../src/scans/cursor.ts';

describe('the cursors of a scope', () => {
  it("are those of its prefix, although a user's list also has its binary keys", () => {
    const scope = { prefix: 'shop:', db: 2 };
    const [whole, narrowed] = [
      { user: 'ann', scope },
      narrowToScope(scope, { user: 'ann', prefix: '' }) ?? assert.fail(),
    ];
    assert.equal(encodeCursor('a', whole, 'secret'), encodeCursor('a', narrowed, 'secret'));
  });

  it('are the same for database 0 as in earlier releases', () => {
    const filter = narrowToScope({ prefix: '', db: 0 }, {}) ?? assert.fail();
    const earlier = { excludedPrefix: '\u0010', user: 'ann' };
    assert.equal(encodeCursor('a', { ...filter, user: 'ann' }, 'secret'), encodeCursor('a', earlier, 'secret'));
  });
});
