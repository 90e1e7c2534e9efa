// Tier: short
import assert from 'node:assert/strict';
import { narrowToScope } from '@holdfast/protocol';
import { encodeCursor } from '../src/scans/cursor.ts';

describe('the scope of database 0', () => {
  it('has the same cursors as in earlier releases', () => {
    const filter = narrowToScope({ prefix: '', db: 0 }, {}) ?? assert.fail();
    const earlier = { excludedPrefix: '\u0010', user: 'ann' };
    assert.equal(encodeCursor('a', { ...filter, user: 'ann' }, 'secret'), encodeCursor('a', earlier, 'secret'));
  });
});
