// Tier: short
import assert from 'node:assert/strict';
import { applicationsOf, prefixOf, sharedPrefixesOf } from '../src/index.ts';

const recordOf = (start: string, db = 0, letter = 'd'): string =>
  `${prefixOf(db)}${start}login:${letter}${'0'.repeat(31)}`;
const prefixesOf = (...starts: string[]): string[] =>
  applicationsOf(starts.map((start) => recordOf(start))).map(({ prefix }) => prefix);

describe('the applications of login records', () => {
  it('are one, whichever of its guards the user and a thief have used', () => {
    const guards = ['', 'admin:', 'api:', 'admin-', 'staff-', 'com.shop.User:', 'com.shop.User:9f2c:', 'login:'];
    for (const prefix of ['shop:', 'shop_', 'acme:shop:', 'shop:@acme:', 'shop:@eu/acme%20co:'])
      for (const own of guards)
        for (const thiefs of guards) {
          const ids = [recordOf(prefix + own), recordOf(prefix + thiefs)];
          const known = sharedPrefixesOf(applicationsOf(ids)).filter((shared) => shared === prefix);
          assert.equal(applicationsOf(ids, known).length, 1, `${ids}`);
        }
  });

  it('may be guards only of a shared prefix that ends in a separator, in one database, and without a tenant', () => {
    const ids = ['a:b-c:', 'a:b-d:', 'shop:', 'shop2:', 'x:@acme:', 'x:@beta:', 'y:a:'].map((start) => recordOf(start));
    assert.deepEqual(sharedPrefixesOf(applicationsOf([...ids, recordOf('y:b:', 2)])), ['a:', 'a:b-']);
  });

  it('are one if a prefix without a colon begins the others', () => {
    assert.deepEqual(prefixesOf('shop_admin:', 'shop_@acme:', 'shop_staff-', 'shop_'), ['shop_', 'shop_@acme:']);
  });

  it('differ by prefix and by tenant', () => {
    const starts = [
      'a:blog:',
      'a:shop:',
      'shop-eu:',
      'shop2:',
      'shop:',
      'shop:@acme2:',
      'shop:@acme:',
      'shop:eu:@acme:',
    ];
    assert.deepEqual(prefixesOf(...starts.toReversed()), starts);
    assert.deepEqual(prefixesOf('shop:@acme:admin:', 'shop:admin:'), ['shop:@acme:', 'shop:admin:']);
  });

  it('differ by database, and name their guards once, for records of every kind', () => {
    const ids = [
      recordOf('shop:', 12, 't'),
      recordOf('shop:admin:', 2, 'i'),
      recordOf('shop:', 2),
      recordOf('shop:', 2, 't'),
    ];
    assert.deepEqual(applicationsOf([...ids, recordOf('shop:')]), [
      { db: 0, prefix: 'shop:', guards: ['shop:'] },
      { db: 2, prefix: 'shop:', guards: ['shop:', 'shop:admin:'] },
      { db: 12, prefix: 'shop:', guards: ['shop:'] },
    ]);
  });

  it('do not include other sessions', () => {
    assert.deepEqual(applicationsOf(['blog:sess:1', 'blog:login:1', `\u0010import:${recordOf('blog:')}`]), []);
  });
});
