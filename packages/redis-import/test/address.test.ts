// Tier: short
import assert from 'node:assert/strict';
import { parseRedisUrl } from '../src/redis/address.ts';

describe('a Redis URL', () => {
  const plain = {
    host: 'cache',
    port: 6_379,
    isEncrypted: false,
    user: undefined,
    password: undefined,
    database: undefined,
  };
  const login = { user: 'ann', password: 'p@ s&', database: 2 };
  const socket = { ...login, host: 'localhost', path: '/run/my redis@1.sock' };
  const encrypted = { isEncrypted: true };

  for (const [url, expected] of [
    ['rediss://ann:p%40%20s&@cache:7000/2', { ...login, ...encrypted, port: 7_000 }],
    ['redis://[::1]', { host: '::1' }],
    ['redis://:p@ss@cache/', { password: 'p@ss' }],
    ['redis://cache/0?password=pw', { password: 'pw', database: 0 }],
    ['redis://cache?username=ann&password=p@+s%26&db=2', login],
    ['redis://ann@cache/2/?password=p%40%20s%26&db=2', login],
    ['tcp://cache?username=ann&password=p%40%20s%26&database=2', login],
    ['redis://cache?auth[user]=ann&auth[pass]=p%40%20s%26&dbindex=2', login],
    ['redis://:pw@cache?password=&db=&ssl=False', { password: 'pw' }],
    ['tls://cache', encrypted],
    ['valkeys://cache', encrypted],
    ['redis+ssl://cache', encrypted],
    ['redis://cache?ssl=True', encrypted],
    ['REDIS://cache?tls=1', encrypted],
    ['unix://ann:p%40%20s&@/run/my%20redis@1.sock?db=2', socket],
    ['unix:/run/my redis@1.sock?username=ann&password=p%40%20s%26&database=2', socket],
    ['redis-socket://ann:p%40%20s&@/run/my%20redis@1.sock?database=2', socket],
    ['redis+socket://ann:p%40%20s&@/run/my%20redis@1.sock?virtual_host=2', socket],
  ] as const) {
    it(`is read: ${url}`, () => assert.deepEqual(parseRedisUrl(url), { ...plain, ...expected }));
  }

  for (const [url, words] of [
    ['cache:6379', /invalid Redis URL.*redis:\/\/HOST/],
    ['http://:secret@cache', /invalid Redis URL/],
    ['redis://', /invalid Redis URL/],
    ['redis://:secret@one,two', /invalid Redis URL/],
    ['unix://r.sock', /invalid Redis URL/],
    ['redis://:secret@cache/x', /database .* must be a number/],
    ['unix:///r.sock?db=secret', /database .* must be a number/],
    ['unix:///r.sock?ssl=true', /no TLS/],
    ['redis://:se%cret@cache', /%25/],
    ['redis://cache?password=se#cret', /%23/],
    ['redis://cache?password=se&cret', /after the password.*%26/],
    ['redis://cache?password=secret&socket_timeout=5', /parameter socket_timeout .*remove it/],
    ['redis://cache?port=7000&password=secret', /parameter port /],
    ['rediss://cache?password=secret&ssl_ca_certs=ca.pem', /parameter ssl_ca_certs .*--redis-ca/],
    ['redis://cache?keyPrefix=shop:', /parameter keyPrefix .*--prefix/],
    ['redis://cache/1?db=2', /parameter db contradicts/],
    ['redis://:secret@cache?password=secret2', /parameter password contradicts/],
    ['rediss://cache?ssl=false', /parameter ssl contradicts/],
    ['redis-sentinel://secret@one,two/0#main', /Sentinel.*primary/],
    ['redis://:se/cret@cache', /not percent-encoded/],
    ['redis://se/cret@cache', /not percent-encoded/],
    ['redis://:se?cret@cache', /not percent-encoded/],
    ['redis://:se#cret@cache', /not percent-encoded/],
    ['redis://ann:12/cret@cache', /not percent-encoded/],
    ['redis://ann:12?cret@cache', /not percent-encoded/],
    ['redis://ann:12#cret@cache', /not percent-encoded/],
    ['unix://ann:12?cret@/r.sock', /not percent-encoded/],
  ] as const) {
    it(`is refused without its password: ${url}`, () => {
      assert.throws(
        () => parseRedisUrl(url),
        (error: Error) => {
          const text = `${error.message} ${JSON.stringify(error)}`;
          assert.match(text, words);
          assert.match(text, /VALIDATION/);
          assert.doesNotMatch(text, /cret/);
          return true;
        },
      );
    });
  }
});
