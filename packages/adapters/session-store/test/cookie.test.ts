// Tier: short
import assert from 'node:assert/strict';
import { ScriptedClient } from '../../../../test-kit/src/stores/scripted-client.ts';
import { isSameCookie, reviveExpiry, ttlMsOf } from '../src/index.ts';

const { options, clock } = new ScriptedClient();
const at = (afterMs: number) => new Date(clock.wallMs() + afterMs);
const cookie = { expires: at(500).toISOString(), originalMaxAge: 1_000, path: '/' };

describe("a session's cookie", () => {
  it('gives the TTL if it has a valid expiry', () => {
    const cookies = [cookie, { expires: at(9) }, { expires: null }, { expires: 'soon' }, null];
    assert.deepEqual(
      cookies.map((cookie) => ttlMsOf({ cookie }, { ...options, ttl: 7 })),
      [500, 9, 7_000, 7_000, 7_000],
    );
  });

  const expiries: readonly [string, cookie: object, options: object, sessionMs: number | null, cookieMs?: number][] = [
    ['follows the session', {}, {}, 550, 550],
    ['ignores latency', {}, {}, 549],
    ['stays fixed without a maximum age', { originalMaxAge: null }, {}, 900],
    ['stays absent', { expires: null }, {}, 900],
    ['restarts if the session has none', { originalMaxAge: 510 }, {}, null, 510],
    ['restarts with disableTTL', {}, { disableTTL: true }, 900, 1_000],
    ['restarts with a ttl function', {}, { ttl: () => 1 }, 900, 1_000],
  ];
  for (const [name, own, more, sessionMs, cookieMs] of expiries) {
    it(`has an expiry that ${name}`, () => {
      const session = { cookie: { ...cookie, ...own } };
      reviveExpiry(session, sessionMs && at(sessionMs).getTime(), { ...options, ...more } as object);
      assert.deepEqual(session.cookie, { ...cookie, ...own, ...(cookieMs && { expires: at(cookieMs).toISOString() }) });
    });
  }

  it('is unchanged if only its expiry has moved, or its maximum age by up to 1%', () => {
    const same = [
      [cookie, { ...cookie, expires: 'later', originalMaxAge: 1_010 }],
      [{}, { expires: null, originalMaxAge: null }],
    ];
    const changes = [
      { originalMaxAge: 1_020 },
      { originalMaxAge: null },
      { originalMaxAge: '1000' },
      { expires: null },
      { path: '/a' },
    ];
    const different = [...changes.map((change) => [cookie, { ...cookie, ...change }]), [{}, null], [{}, 1]];
    for (const [pairs, isSame] of [
      [same, true],
      [different, false],
    ] as const) {
      for (const [left, right] of pairs)
        assert.deepEqual(
          [isSameCookie('cookie', left, right), isSameCookie('cookie', right, left)],
          [isSame, isSame],
          JSON.stringify(right),
        );
    }
    assert.equal(isSameCookie('cart', {}, {}), false);
  });
});
