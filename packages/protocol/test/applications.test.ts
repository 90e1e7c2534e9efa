// Tier: short
import assert from 'node:assert/strict';
import { applicationsOf, prefixOf } from '../src/index.ts';

const recordOf = (start: string, db = 0, letter = 'd'): string =>
  `${prefixOf(db)}${start}login:${letter}${'0'.repeat(31)}`;
const prefixesOf = (...starts: string[]): string[] =>
  applicationsOf(starts.map((start) => recordOf(start))).map(({ prefix }) => prefix);

describe('the applications of login records', () => {
  it('are one, whichever of its guards the user and a thief have used', () => {
    const guards = ['', 'admin:', 'api:', 'admin-', 'staff-', 'com.shop.User:', 'com.shop.User:9f2c:', 'login:'];
    for (const prefix of ['shop:', 'shop:@acme:', 'shop:@eu/acme%20co:'])
      for (const own of guards)
        for (const thiefs of guards) assert.deepEqual(prefixesOf(prefix + own, prefix + thiefs), [prefix]);
  });

  it('are one if a prefix without a colon begins the others', () => {
    assert.deepEqual(prefixesOf('shop_admin:', 'shop_@acme:', 'shop_staff-', 'shop_'), ['shop_', 'shop_@acme:']);
  });

  it('differ by prefix and by tenant', () => {
    const starts = ['shop-eu:', 'shop2:', 'shop:', 'shop:@acme2:', 'shop:@acme:', 'shop:eu:@acme:'];
    assert.deepEqual(prefixesOf(...starts.toReversed()), starts);
    assert.deepEqual(prefixesOf('shop:@acme:admin:', 'shop:admin:'), ['shop:', 'shop:@acme:']);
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
