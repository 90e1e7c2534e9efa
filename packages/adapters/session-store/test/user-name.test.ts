// Tier: short
import assert from 'node:assert/strict';
import { userNameOf } from '../src/user-name.ts';

describe('user names', () => {
  it('treats `session.isLoggedIn && session.userId` as no user before the login', () => {
    assert.deepEqual([false, 7].map(userNameOf), [undefined, '7']);
  });

  it('are absent if empty, and refused if all users would share them', () => {
    for (const user of [undefined, null, '']) assert.equal(userNameOf(user), undefined);
    for (const user of [true, Number.NaN, {}, [], () => 'ann'])
      assert.throws(() => userNameOf(user), { code: 'VALIDATION' });
  });
});
