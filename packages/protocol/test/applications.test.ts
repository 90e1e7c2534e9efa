// Tier: short
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { ApplicationSurvey, encodeValue, prefixOf, prefixOfSession } from '../src/index.ts';

type Entry = readonly [id: string, value?: unknown];

const record = (start: string, guards?: unknown, db = 0, letter = 'd'): Entry => [
  `${prefixOf(db)}${start}login:${letter}${'0'.repeat(31)}`,
  JSON.stringify({ guards }),
];

function surveyOf(...entries: Entry[]): ApplicationSurvey {
  const survey = new ApplicationSurvey();
  for (const [id, value = {}] of entries) survey.add(id, encodeValue(value));
  return survey;
}

const groupsOf = (...entries: Entry[]): string[] =>
  surveyOf(...entries)
    .applications()
    .map(({ db, guards, sessionPrefixes }) => [db, ...guards, ...sessionPrefixes].join(' '));

describe("the applications of a user's sessions", () => {
  it('differ by prefix, guard, tenant and database', () => {
    const starts = ['shop-eu:', 'shop:', 'shop:@acme:', 'shop:@acme:admin:', 'shop:admin-'];
    const entries = [record('shop:', [], 12, 't'), ...starts.toReversed().map((start) => record(start))];
    assert.deepEqual(groupsOf(...entries), [...starts.map((start) => `0 ${start}`), '12 shop:']);
  });

  it('are one for the guards that any record names, within its database', () => {
    const guards = ['shop:api:', 'shop:app:', 'shop:staff:'];
    const entries = [record('shop:staff:'), record('shop:api:', guards), record('shop:app:')];
    assert.deepEqual(surveyOf(...entries).applications(), [{ db: 0, prefix: 'shop:', guards, sessionPrefixes: [] }]);
    assert.equal(groupsOf(...entries, record('shop:'), record('shop:app:', guards, 2)).length, 3);
  });

  it('are not joined by a guard in which the user has no login, or by a malformed value', () => {
    assert.equal(groupsOf(record('a:', ['a:', 'both:']), record('b:', ['b:', 'both:'])).length, 2);
    for (const guards of ['b:', null, 1, [1], { 'b:': 1 }])
      assert.equal(groupsOf(record('a:', guards), record('b:')).length, 2);
  });

  it('are separate for personal prefixes, because two names with one ID can be two people', () => {
    const personal = (kind: string, digit: string) => record(`shop:${kind}:${digit.repeat(31)}:`);
    const found = surveyOf(personal('User', 'a'), personal('User', 'b'), personal('Admin', 'a')).applications();
    assert.deepEqual(
      found.map(({ guards }) => guards.length),
      [1, 1, 1],
    );
  });

  it("include the sessions under a guard's prefix, but no tenant's", () => {
    const entries = [record('shop:'), ['shop:sess:1'], ['shop:@acme:sess:1'], ['sess:1']] as const;
    assert.deepEqual(groupsOf(...entries), ['0 sess:', '0 shop: shop:sess:', '0 shop:@acme:sess:']);
  });

  it('are one although some IDs hide the end of their prefix, or seem to begin with a name', () => {
    const countOf = (...keys: string[]) => groupsOf(...keys.map((key): Entry => [key])).length;
    const [plain, dashed] = ['A'.repeat(32), `${'A'.repeat(31)}-`];
    assert.equal(countOf(`sessions${plain}`, `sessions${dashed}`), 1);
    assert.equal(countOf(`shop_${plain}`, `shop_${plain.slice(1)},`), 1);
    assert.equal(countOf(`sess:${plain}1234`, `sess:shop${plain}`, `sess:blog${plain}`), 1);
    assert.equal(countOf(`php:abcde${'v'.repeat(43)}`, `php:fghij${'v'.repeat(43)}`), 1);
    assert.equal(countOf(plain, `shop_${plain}`, `blog_${plain}`, `shop_eu_${plain}`, `a:${plain.slice(2)}`), 5);
  });

  it("omit impersonations, an import's records, and a package's sessions beside login records", () => {
    const packaged = ['sess:1', { 'holdfast:shop:': {} }] as const;
    const others = [record('blog:', [], 0, 'i'), ['\u0010import:1'], packaged, ['sess:2']] as const;
    assert.deepEqual(groupsOf(record('shop:'), ...others), ['0 shop:']);
    assert.deepEqual(groupsOf(packaged, ['blog:1']), ['0 blog:', '0 sess:']);
  });

  it("do not take a user's text for a package's field", () => {
    for (const field of ['_holdfast_login', 'holdfast_web', 'holdfast.user.login', 'sessionAttr:holdfast.logins'])
      assert.deepEqual(groupsOf(record('shop:'), ['sess:1', { [field]: 1 }]), ['0 shop:']);
    for (const text of ['ann@holdfast.example', 'holdfast.example', 'http://holdfast:7000', 'holdfast: a review'])
      assert.deepEqual(groupsOf(record('shop:'), ['sess:1', { text }]), ['0 sess:', '0 shop:']);
  });
});

describe("the prefix of a user's session", () => {
  const idsOf = (seed: number): string[] => {
    const bytes = createHash('sha512').update(`${seed}`).digest();
    const [url, hex] = [bytes.toString('base64url'), bytes.toString('hex')];
    const uuid = hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5');
    const plain = url.replace(/[_-]/g, 'a');
    return [url.slice(0, 32), url.slice(0, 43), uuid, hex.slice(0, 32), hex.slice(0, 64), plain.slice(0, 40)];
  };

  it('is the same for every ID of a usual form', () => {
    const prefixes = ['', 'sess:', 'rack:session:2::', 'shop_', 'my_session_shop-', 'a:SHOP.'];
    for (const prefix of prefixes)
      for (let seed = 0; seed < 2_000; seed += 1)
        for (const id of idsOf(seed)) assert.equal(prefixOfSession(prefix + id), prefix, id);
  });

  it('need not end in punctuation', () => {
    for (const prefix of ['sf_s', 'shop'])
      for (const id of idsOf(0)) assert.equal(prefixOfSession(prefix + id), prefix, id);
  });

  it('ends before an ID that a name follows, and at the last colon of a short key', () => {
    const keys = [`sess:${idsOf(0)[0]}:flash`, 'sess:phone', 'phone', 'my-phone', `${idsOf(0)[2]}:${idsOf(1)[0]}`];
    assert.deepEqual(keys.map(prefixOfSession), ['sess:', 'sess:', '', '', `${idsOf(0)[2]}:`]);
  });
});
