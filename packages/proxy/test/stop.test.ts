// Tier: short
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

  it('does not wait for a subscriber that has stopped reading', async () => {
    const { proxy, connect, socket } = await cluster.addProxy();
    const [redis, stuck] = [connect(), socket()];
    stuck.write('subscribe unread\r\n');
    await once(stuck, 'readable');
    const isBehind = (): boolean =>
      [...proxy.listener.context.sessions.values()].some((each) => each.outputBytes > 4e6);
    while (!isBehind()) await redis.publish('unread', Buffer.alloc(1e6));
    await proxy.listener.closeQuickly(600_000);
  });

  it('finishes a pipeline that it has begun, because a library would send all of it again', () =>
    withThresholds({ 'redis.stopCutOffMs': 1, 'redis.stopPipelineMs': 600_000 }, async () => {
      const { proxy, connect, network } = await cluster.addProxy();
      const [redis, idle] = [connect(), connect()];
      await Promise.all([redis.get('begun'), idle.watch('key')]);
      network.intercept = (frame, deliver) => {
        if (!frame.includes('begun')) return deliver();
        network.intercept = undefined;
        idle.once('end', deliver);
        void proxy.stop();
      };
      const replies = await redis.pipeline().incr('begun').publish('nobody', '').incr('begun').exec();
      assert.deepEqual(
        replies?.map(([, reply]) => reply),
        [1, 0, 2],
      );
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
