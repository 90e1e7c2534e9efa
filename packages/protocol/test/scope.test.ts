// Tier: short
import assert from 'node:assert/strict';
import {
  describeScope,
  filtersOfScope,
  isInScope,
  narrowToScope,
  type Scope,
  scopeOfQuery,
  scopeTest,
} from '../src/index.ts';

const [DB1, BINARY] = ['\u00101:', '\u0011'];
const ids = ['', DB1, '\u001011:'].flatMap((db) => ['a:1', 'b:1', `${BINARY}a:ÿ`].map((key) => db + key));

describe('a scope', () => {
  const cases: readonly [description: string, scope: Scope, ids: readonly string[]][] = [
    ['database 0', { prefix: '', db: 0 }, ['a:1', 'b:1', `${BINARY}a:ÿ`]],
    ['database 1', { prefix: '', db: 1 }, [`${DB1}a:1`, `${DB1}b:1`, `${DB1}${BINARY}a:ÿ`]],
    ['prefix "a:" in database 0', { prefix: 'a:', db: 0 }, ['a:1', `${BINARY}a:ÿ`]],
    ['prefix "a:" in database 1', { prefix: 'a:', db: 1 }, [`${DB1}a:1`, `${DB1}${BINARY}a:ÿ`]],
  ];
  for (const [description, scope, expected] of cases) {
    it(`of ${description} has the same keys by every method`, () => {
      const listed = filtersOfScope(scope).flatMap((filter) =>
        ids.filter((id) => id.startsWith(filter.prefix ?? '') && (!filter.scope || isInScope(filter.scope, id))),
      );
      for (const found of [ids.filter((id) => isInScope(scope, id)), ids.filter(scopeTest(scope)), listed])
        assert.deepEqual(found, expected);
      assert.equal(describeScope(scope), description);
    });
  }

  it('narrows a wider filter, keeps a narrower one, and refuses any other', () => {
    const narrowed = (prefix: string, db: number) =>
      ['', 'a', 'a:1', 'b', DB1].map((own) => narrowToScope({ prefix, db }, { prefix: own })?.prefix);
    assert.deepEqual(narrowed('a:', 0), ['a:', 'a:', 'a:1', undefined, undefined]);
    assert.deepEqual(narrowed('a:', 1), [`${DB1}a:`, undefined, undefined, undefined, `${DB1}a:`]);
    assert.deepEqual(narrowed('', 0), ['', 'a', 'a:1', 'b', undefined]);
  });

  it('travels with a query if no prefix can express it', () => {
    const scope = { prefix: '', db: 0 };
    assert.deepEqual([{ filter: narrowToScope(scope, {}) }, {}].map(scopeOfQuery), [scope, undefined]);
  });
});
