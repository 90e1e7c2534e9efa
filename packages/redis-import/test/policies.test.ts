import assert from 'node:assert/strict';
import { Fixture, until } from './fixture.ts';

describe('import under a policy', () => {
  const t = new Fixture();
  const setPolicy = (stayDeletedMs: number) =>
    t.client.execute<'set-policy'>({ type: 'set-policy', pattern: '*', db: 0, stayDeletedMs });
  beforeEach(() => setPolicy(3_600_000));

  it('follows updated keys, and keys that the source deletes and creates again', async () => {
    const has = (key: string, count: number) => until(async () => (await t.target.exists(key)) === count);
    await t.source.multi().set('text', 0, 'EX', 600).hset('hash', 'f', 0).rpush('list', 0).set('reused', 0).exec();
    const { change, warnings } = await t.follow(async () => {
      for (let round = 1; round <= 3; round += 1) {
        await t.source.multi().set('text', round, 'EX', 600).hset('hash', 'f', round).rpush('list', round).exec();
        await t.source.del('reused');
        await has('reused', 0);
        await (round === 2 ? t.source.rpush('reused', round) : t.source.set('reused', round));
        await has('reused', 1);
      }
    });
    assert.deepEqual([change, warnings], [undefined, []]);
    const copies = [t.target.get('text'), t.target.hget('hash', 'f'), t.target.llen('list'), t.target.get('reused')];
    assert.deepEqual(await Promise.all(copies), ['3', '3', 4, '3']);
  });

  it('brings back no session that was deleted in Holdfast, and says so', async () => {
    await t.source.multi().set('ann', 1).rpush('cart', 1).set('bob', 1).exec();
    await t.run();
    await t.target.del('ann', 'cart');
    const { skipped, warnings } = await t.run({ again: true });
    assert.deepEqual(skipped.flatMap(({ keys }) => keys).sort(), ['ann', 'cart']);
    assert.deepEqual(await t.target.keys('*'), ['bob']);
    assert.match(warnings.join(), /stay deleted under a policy.*--stay-deleted 1s/);

    // Removing the policy instead would fail every login that sends SESSION.SETUSER.
    await setPolicy(1_000);
    await until(async () => (await t.run({ again: true })).skipped.length === 0);
    assert.deepEqual((await t.target.keys('*')).sort(), ['ann', 'bob', 'cart']);
  });
});
