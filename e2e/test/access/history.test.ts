/** The history of ended sessions, from the commands that login packages send to the routes that return it. */
import assert from 'node:assert/strict';
import { Client } from '../../../packages/client/src/index.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { EmbeddedCluster } from './embedded-cluster.ts';

describe('the history of ended sessions', () => {
  const cluster = new EmbeddedCluster();
  before(() => cluster.start(3));
  after(() => cluster.stop());

  const send = (line: string) => cluster.root.redis.call(...(line.split(' ') as [string, ...string[]]));
  const logIn = (user: string, device: string, options = 'PX 600000') =>
    send(`SESSION.CREATE shop:login:d${device} ${user} secret-data ${options} DEVICE ${device}`);

  for (const db of [0, 5]) {
    it(`names the cause and the device of each way to end a login in database ${db}, on every node`, async () => {
      const user = `user${db}`;
      await send(`SELECT ${db}`);
      await logIn(user, 'idle', 'PX 20');
      await logIn(user, 'old', 'PX 600000 LIFETIME 30');
      await until('both expire', async () => (await send('EXISTS shop:login:didle shop:login:dold')) === 0);
      await logIn(user, 'unused');
      for (const device of ['logout', 'one']) await logIn(user, device);
      await logIn(user, 'other', 'PX 600000 LIMIT 3 PREFIX shop:login:d');
      await send('DEL shop:login:dlogout');
      await send(`SESSION.DELUSER ${user} PREFIX shop:login:done`);
      await logIn(user, 'current');
      await send(`SESSION.RENAME shop:login:dcurrent shop:login:dnew ${user}`);
      await send(`SESSION.DELUSER ${user} PREFIX shop:login: EXCEPT shop:login:dnew`);
      await send('RENAME shop:login:dnew shop:login:dnewer');
      await send(`SESSION.DELUSER ${user} PREFIX shop:login:`);
      await logIn(user, 'set');
      await send('SET shop:login:dset x');
      await logIn(user, 'flush');
      await send('FLUSHDB');

      for (const { address } of cluster.nodes) {
        const client = new Client({ nodes: address, token: cluster.rootSecret, timeoutMs: 30_000 });
        const { items } = await client.endedSessions(user, { db }).finally(() => client.close());
        assert.deepEqual(items.map(({ device, cause }) => `${device} ${cause}`).sort(), [
          'current revoked',
          'flush flushed',
          'idle expired',
          'logout deleted',
          'old lifetime',
          'one revoked-one',
          'other revoked-others',
          'set user-removed',
          'unused user-limit',
        ]);
      }
      const { json } = await cluster.root.http(`GET /v1/history?user=${user}&prefix=shop:`);
      assert.deepEqual([json.enabled, json.items.length, json.items[0].db], [true, 9, db]);
      assert.ok(json.completeSince <= json.items.at(-1).endedAt);
      assert.doesNotMatch(JSON.stringify(json), /shop:|secret-data/);
    });
  }

  it('shows a scoped token only its scope, and a monitor token nothing', async () => {
    for (const [db, key] of [
      [0, 'shop:1'],
      [0, 'blog:1'],
      [5, 'shop:1'],
    ] as const) {
      await send(`SELECT ${db}`);
      await send(`SESSION.CREATE ${key} ann x PX 600000 DEVICE ${db}/${key}`);
      await send(`DEL ${key}`);
    }
    const scopes = [
      [{}, '0/blog:1 0/shop:1 5/shop:1'],
      [{ prefix: 'shop:' }, '0/shop:1'],
      [{ db: 0 }, '0/blog:1 0/shop:1'],
      [{ db: 5, prefix: 'shop:' }, '5/shop:1'],
    ] as const;
    for (const [at, [scope, expected]] of scopes.entries()) {
      const holder = await cluster.createToken(`reader${at}`, { role: 'read', ...scope });
      const { json } = await holder.http('GET /v1/history?user=ann');
      for (const { items } of [json, await holder.native.endedSessions('ann')])
        assert.equal(
          items
            .map(({ device }: { device: string }) => device)
            .sort()
            .join(' '),
          expected,
        );
      if (at > 0) assert.equal(await holder.httpStatus('GET', '/v1/history?user=ann&db=7'), 403);
      if ('prefix' in scope) assert.equal(await holder.httpStatus('GET', '/v1/history?user=ann&prefix=blog:'), 403);
    }
    const monitor = await cluster.createToken('monitor', { role: 'monitor' });
    assert.equal(await monitor.httpStatus('GET', '/v1/history?user=ann'), 403);
    await assert.rejects(monitor.native.endedSessions('ann'), { code: 'FORBIDDEN' });
  });

  it('names the mistake in a request', async () => {
    const mistakes = [
      ['', /user is missing/],
      ['user=', /the user is empty/],
      ['user=ann&db=16', /there is no database 16/],
      ['user=ann&limit=0', /the page limit is 0/],
      ['user=ann&cursor=x', /is not a cursor of the history/],
    ] as const;
    for (const [query, message] of mistakes) {
      const { status, json } = await cluster.root.http(`GET /v1/history?${query}`);
      assert.equal(status, 400);
      assert.match(json.error.message, message);
    }
  });
});
