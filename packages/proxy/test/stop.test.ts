import assert from 'node:assert/strict';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { withThresholds } from '@holdfast/base';
import { until, useCluster } from './test-cluster.ts';

/** Longer than a test may take, so that no connection is closed for lack of time. */
const withoutCutOff = (action: () => Promise<void>) => withThresholds({ 'redis.stopCutOffMs': 600_000 }, action);

describe('a proxy that stops', () => {
  const cluster = useCluster(1);

  it('closes idle connections and blocked pops without a reply or a warning', () =>
    withoutCutOff(async () => {
      const { proxy, connect, socket, warnings } = await cluster.addProxy();
      const [idle, blocked] = [connect(), socket()];
      await connect().subscribe('news');
      blocked.write('brpop jobs 0\r\n');
      await until('the pop blocks', async () => /^blocked_clients:1/m.test(await idle.info('clients')));
      const [received] = await Promise.all([text(blocked), once(idle, 'end'), proxy.stop()]);
      assert.equal(received, '');
      assert.deepEqual(warnings, []);
    }));

  it('lets a transaction finish, and keeps subscribers until then', () =>
    withoutCutOff(async () => {
      const { proxy, connect } = await cluster.addProxy();
      const [idle, busy, subscriber] = [connect(), connect(), connect()];
      await Promise.all([idle.ping(), busy.watch('count'), subscriber.subscribe('news')]);
      const stopped = proxy.stop();
      await once(idle, 'end');
      await Promise.all([once(subscriber, 'message'), busy.publish('news', 'last')]);
      assert.deepEqual(await busy.multi().incr('count').exec(), [[null, 1]]);
      await stopped;
    }));

  it('cuts off a client that never pauses, and replies to all that it has executed', async () => {
    const { proxy, connect } = await cluster.addProxy();
    const redis = connect();
    let acknowledged = await redis.incr('busy');
    const stopped = proxy.stop();
    const count = (): void => {
      acknowledged += 1;
    };
    for (; redis.status === 'ready'; await sleep(1)) redis.incr('busy').then(count, () => {});
    await stopped;
    assert.equal(Number(await cluster.direct().get('busy')), acknowledged);
  });
});
