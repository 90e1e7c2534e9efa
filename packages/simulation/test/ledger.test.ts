import assert from 'node:assert/strict';
import { nameOfCommand } from '../src/model/ledger.ts';

describe("the model's name for a deletion of a user's keys", () => {
  const scope = { db: 0, prefix: 'b/' };
  const nameOf = (prefix: string): string =>
    nameOfCommand({ type: 'revoke-keys', user: 'bob', db: 0, prefix, exceptId: null }, scope);

  it("is the same whether or not the sender has narrowed the prefix to the token's scope", () => {
    assert.equal(nameOf(''), nameOf('b/'));
    assert.notEqual(nameOf('b/1'), nameOf('b/'));
  });
});
