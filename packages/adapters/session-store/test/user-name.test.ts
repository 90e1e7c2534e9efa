import assert from 'node:assert/strict';
import { userNameOf } from '../src/user-name.ts';

describe('user names', () => {
  it('the user `session.isLoggedIn && session.userId`: nobody before the login', () => {
    assert.deepEqual([false, 7].map(userNameOf), [undefined, '7']);
  });
});
