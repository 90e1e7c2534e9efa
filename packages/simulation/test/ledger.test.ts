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

describe("the name of a change of a session's user, with a limit", () => {
  const name = (scope?: { prefix: string; db: number }) =>
    nameOfCommand({ type: 'set-user', id: 'a/9', user: 'bob', userLimit: { sessions: 2, whenFull: 'reject' } }, scope);

  it('is the same if a node has added the whole database as its scope', () => {
    assert.equal(name({ prefix: '', db: 0 }), name());
  });

  it('differs under a scope that narrows the limit', () => {
    assert.notEqual(name({ prefix: 'a/', db: 0 }), name());
    assert.notEqual(name({ prefix: '', db: 7 }), name());
  });
});
