// Tier: short
import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { until } from '../../../test-kit/src/waiting.ts';

const DAY_MS = 86_400_000;
const DIGITS = '0123456789abcdef0123456789abcde';

describe("an application's transition", () => {
  const server = useRedisNode();
  const redis = server.connect({ db: 2 });
  let [prefix, tests] = ['', 0];
  const create = (start: string, letter: string) =>
    redis.call('SESSION.CREATE', `${start}login:${letter}${DIGITS}`, 'ann', '{}', 'PX', DAY_MS);
  const check = () => redis.call('SESSION.CHECK', `${prefix}login:t${DIGITS}`, 'ann');
  const isClosed = async () => (await redis.exists(`${prefix}transition`)) === 1;

  beforeEach(() => {
    prefix = `shop${++tests}:`;
  });

  const closers = {
    'a login': () => create(prefix, 'd'),
    'an impersonation': () => create(prefix, 'i'),
    "the deletion of a user's records": () => redis.call('SESSION.DELUSER', 'bob', 'PREFIX', `${prefix}login:`),
    'a check': () => check().then(() => until('the marker exists', isClosed)),
    "a package's own marker": () => redis.set(`${prefix}transition`, '1'),
  };
  for (const [name, close] of Object.entries(closers)) {
    it(`is closed by ${name}, also after FLUSHDB`, async () => {
      await close();
      await redis.flushdb();
      await assert.rejects(create(prefix, 't'), /the transition is closed/);
      assert.equal(await check(), 0);
    });
  }

  it('stays open while it creates records, and for other applications, tenants and databases', async () => {
    await create(`${prefix}@north:`, 'd');
    await create('blog:', 'd');
    await server.node.client().store(`${prefix}transition`, '1');
    assert.deepEqual([await create(prefix, 't'), await create(`${prefix}@south:`, 't')], ['OK', 'OK']);
    assert.equal(await isClosed(), false);
    await assert.rejects(create(`${prefix}@north:`, 't'), /the transition is closed/);
  });

  it('is closed again after its marker was deleted', async () => {
    await create(prefix, 'd');
    await redis.del(`${prefix}transition`);
    await withThresholds({ 'redis.markerRecheckMs': 1 }, () =>
      until('the marker exists', () => check().then(isClosed)),
    );
  });

  it("leaves no marker under one user's own prefix", async () => {
    await create(`${prefix}User:${DIGITS}:`, 'd');
    assert.deepEqual(await redis.keys(`${prefix}*transition`), []);
  });
});
