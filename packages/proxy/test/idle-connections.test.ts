import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { until, useCluster } from './test-cluster.ts';

for (const route of ['node', 'proxy']) {
  describe(`leaked connections to a ${route}`, () => {
    const cluster = useCluster(1);
    let port = 0;
    before(async () => {
      port = (route === 'proxy' ? await cluster.addProxy() : (cluster.servers[0] ?? assert.fail())).port;
    });
    const connect = (password = cluster.rootSecret) => cluster.direct({ port, password });

    it('can be killed by user and by age', async () => {
      const [admin, web] = [connect(), connect(await cluster.createToken('web'))];
      const kill = (filters: string) => admin.call('CLIENT', 'KILL', ...filters.split(' '));
      await Promise.all([web.ping(), connect().ping()]);
      await assert.rejects(web.call('CLIENT', 'KILL', 'USER', 'default'), /NOPERM/);
      await assert.rejects(kill('MAXAGE 0'), /greater than 0/);
      await assert.rejects(kill('MAXAGE 1s'), /not an integer/);
      assert.deepEqual(
        [await kill('USER shop'), await kill('USER web MAXAGE 3600'), await kill('USER web')],
        [0, 0, 1],
      );
      await assert.rejects(web.ping());
      await until('the other one is a second old', async () => (await kill('MAXAGE 1')) === 1);
    });

    it('are closed when idle, unlike those that send, subscribe or block', async () => {
      const [active, subscriber, blocked, idle] = [connect(), connect(), connect(), connect()];
      await subscriber.subscribe('news');
      const popped = blocked.blpop('jobs', 0);
      await until('it blocks', async () => (await active.info('clients')).includes('blocked_clients:1'));
      await idle.config('SET', 'timeout', '2');
      while (idle.status === 'ready') await active.ping().then(() => sleep(50));
      await active.config('SET', 'timeout', '0');
      await Promise.all([once(subscriber, 'message'), active.publish('news', 'x'), active.rpush('jobs', 'job')]);
      assert.deepEqual(await popped, ['jobs', 'job']);
    });
  });
}
