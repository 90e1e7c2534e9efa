// Tier: short
import assert from 'node:assert/strict';
import { isRequestError, limits } from '@holdfast/protocol';
import { absentClient, untakenOf } from '../../../../test-kit/src/stores/absent-client.ts';
import { checkTtlOptions, SessionStore, type SessionStoreOptions, ttlMsOf, ttlMsOption } from '../src/index.ts';
import { settingsOf } from '../src/options.ts';

/** What an option is refused with: the error must name the value. */
const refusal = (names: RegExp) => (error: unknown) =>
  isRequestError(error) &&
  error.failure.code === 'VALIDATION' &&
  names.test(`${error.message}; ${error.failure.hint}`) &&
  error.failure.hint !== '';

describe('session store options', () => {
  it('refuses invalid options when the store is created, and names the value', () => {
    const user = () => 'ada';
    const cases: [object | undefined, RegExp][] = [
      [undefined, /client option is required/],
      [{ client: undefined }, /client option is required/],
      [{ client: { get: () => 1, set: () => 1 } }, /client is an object/],
      [{ prefix: 5 }, /prefix is 5/],
      [{ hashIds: 'no' }, /hashIds is "no"/],
      [{ serializer: JSON.stringify }, /serializer is a function/],
      [{ serializer: { parse: JSON.parse } }, /serializer is an object/],
      [{ user: 'userId' }, /user is "userId"/],
      [{ userLimit: { sessions: 1, whenFull: 'reject' } }, /requires the user option/],
      [{ user, userLimit: 3 }, /sessions is undefined/],
      [{ user, userLimit: { sessions: 0, whenFull: 'reject' } }, /sessions is 0/],
      [{ user, userLimit: { sessions: 1 } }, /whenFull is undefined/],
      [{ timeoutMs: 'soon' }, /timeoutMs is "soon"/],
      [{ timeoutMs: Number.NaN }, /timeoutMs is NaN/],
      [{ touchAfterMs: '' }, /touchAfterMs is ""/],
      [{ lifetimeMs: -1 }, /lifetimeMs is -1/],
      [{ lifetimeMs: limits.ttlMsMax + 1 }, /lifetimeMs is 3/],
      [{ prefix: null }, /prefix is null/],
      [{ prefix: 'x'.repeat(512) }, /prefix has 512 bytes/],
      [{ format: [] }, /format is a list/],
      [{ format: 'json', serializer: JSON }, /cannot be combined/],
      [{ serializer: { stringify: JSON.stringify } }, /serializer is an object/],
      [{ user, userLimit: { sessions: 1.5, whenFull: 'reject' } }, /sessions is 1.5/],
      [{ user, userLimit: { sessions: 1_001, whenFull: 'reject' } }, /sessions is 1001/],
      [{ timeoutMs: true }, /timeoutMs is true.*number of milliseconds/],
      [{ onSaved: 1 }, /onSaved is 1/],
    ];
    for (const [options, names] of cases) {
      const all = options === undefined || 'client' in options ? options : { client: absentClient, ...options };
      assert.throws(() => new SessionStore(all as SessionStoreOptions), refusal(names), String(names));
    }
  });

  it('refuses a time to live that would let nobody log in', () => {
    for (const ttl of [0, -5, Number.NaN, '', 'soon', null, {}]) {
      assert.throws(() => checkTtlOptions({ ttl } as never), refusal(/^ttl is .*disableTTL/), String(ttl));
      assert.throws(() => ttlMsOption({ ttlMs: ttl } as never), refusal(/^ttlMs is /), String(ttl));
    }
    assert.throws(() => checkTtlOptions({ disableTTL: 1 } as never), refusal(/disableTTL is 1/));
    assert.throws(() => checkTtlOptions({ ttlMs: 1 } as never), refusal(/ttlMs/));
    assert.throws(() => ttlMsOption({ ttl: 1 } as never), refusal(/ttl/));
    assert.throws(() => ttlMsOf({}, { ttl: () => Number.NaN }), refusal(/NaN/));
  });

  it('accepts the largest values, and null for an absent function or object', () => {
    const largest = {
      user: () => 'ada',
      userLimit: { sessions: 1_000, whenFull: 'reject' },
      lifetimeMs: limits.ttlMsMax,
    };
    for (const options of [largest, { user: null, userLimit: null, serializer: null, onSaved: null }]) {
      const { userOf, timeoutMs } = settingsOf({ client: absentClient, timeoutMs: 1e12, ...options } as never);
      assert.deepEqual([userOf?.({}), timeoutMs], [options.user?.(), limits.timeoutMsMax]);
    }
  });

  it('accepts an unambiguous string as a duration', () => {
    checkTtlOptions({ ttl: '30m' });
    assert.equal(ttlMsOf({}, { ttl: '30m' }), 1_800_000);
    assert.equal(ttlMsOf({}, { ttl: '90' }), 90_000);
    assert.equal(ttlMsOf({}, { ttl: () => '2h' }), 7_200_000);
    assert.equal(ttlMsOption({ ttlMs: '12h' }), 43_200_000);
    new SessionStore({ client: absentClient, timeoutMs: '2s', lifetimeMs: '12h', touchAfterMs: '1m' }).close();
  });

  it('does not crash when an unawaited call fails', async () => {
    const store = new SessionStore({ client: absentClient, user: () => undefined });
    const { untaken, codes } = await untakenOf([
      () => store.read('s'),
      () => store.save('s', {}, 1_000),
      () => store.touch('s', 1_000),
      () => store.destroy('s'),
      () => store.destroyByUser('ada'),
      () => store.ids(),
      () => store.all(),
      () => store.count(),
      () => store.clear(),
    ]);
    store.close();
    assert.deepEqual(untaken, []);
    assert.deepEqual(codes, Array(9).fill('NO_QUORUM'));
  });
});
