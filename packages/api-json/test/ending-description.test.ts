// Tier: short
import assert from 'node:assert/strict';
import { endCauses } from '@holdfast/protocol';
import { describeEnding } from '../src/index.ts';

describe('the description of an ending', () => {
  it('tells a logout from a deletion by an operator', () => {
    const cases = [
      ['deleted', 'shop', 'logout', 'logged out (by shop)'],
      ['deleted', 'shop', 'other-device', "ended from another of the user's devices (by shop)"],
      ['revoked-others', 'shop', 'password-change', 'password changed (by shop)'],
      ['deleted', 'alice', null, 'ended by alice'],
      ['deleted-by-filter', 'alice', 'leaked secret', 'ended by alice: "leaked secret"'],
      ['revoked', 'alice', 'constructor', 'ended by alice: "constructor"'],
      ['revoked', 'alice', '" (by shop)', 'ended by alice: "\\" (by shop)"'],
      ['flushed', 'shop', null, 'its database was flushed (by shop)'],
      ['expired', null, null, 'inactive for too long'],
      ['deleted', null, null, 'deleted by its ID, as at a logout'],
    ] as const;
    for (const [cause, by, reason, expected] of cases) assert.equal(describeEnding({ cause, by, reason }), expected);
  });

  it('names the token, whatever the cause and the reason', () => {
    for (const cause of endCauses)
      for (const reason of [null, 'logout', 'x'])
        assert.match(describeEnding({ cause, by: 'alice', reason }), /by alice/);
  });
});
