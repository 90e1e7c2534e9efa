import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { withThresholds } from '@holdfast/base';
import type { Redis } from 'ioredis';
import { Wire } from '../../../test-kit/src/wire.ts';
import { type TestProxy, until, useCluster } from './test-cluster.ts';

describe('messages through a proxy', () => {
  const cluster = useCluster(1, () => ({}));
  let proxy: TestProxy;
  let redis: Redis;
  let direct: Redis;
  beforeEach(async () => {
    proxy = await cluster.addProxy();
    [redis, direct] = [proxy.connect(), cluster.direct()];
    await redis.get('key');
  });

  async function subscriber(client: Redis, ...patterns: string[]): Promise<string[]> {
    const messages: string[] = [];
    await client.on('pmessage', (_, __, message) => messages.push(message)).psubscribe(...patterns);
    return messages;
  }

  async function whileCutOff(action: () => Promise<unknown>): Promise<void> {
    proxy.network.isDown = true;
    proxy.network.cut();
    await action();
    proxy.network.isDown = false;
  }

  for (const form of ['pipeline', 'multi'] as const)
    it(`sends a ${form} in batches, and in order`, async () => {
      const messages = await subscriber(proxy.connect(), `piped-${form}`);
      let frames = 0;
      proxy.network.intercept = (frame, deliver) => {
        frames += Number(frame.includes('piped'));
        deliver();
      };
      const sent = Array.from({ length: 2_000 }, (_, at) => String(at));
      const replies = await redis[form](sent.map((message) => ['publish', `piped-${form}`, message])).exec();
      assert.deepEqual(
        replies,
        sent.map(() => [null, 1]),
      );
      await until('all have come', () => messages.length >= sent.length);
      assert.deepEqual(messages, sent);
      assert.ok(frames < 100, `${frames} frames`);
    });

  it('keeps the order of messages and subscriptions in one pipeline', async () => {
    const wire = new Wire(proxy.port);
    const commands = ['hello 3', 'publish own early', 'subscribe own', 'publish own late', ''];
    assert.doesNotMatch(await wire.send(commands.join('\r\n'), 'late\r\n'), /early/);
    wire.close();
  });

  it('delivers a message that follows a SUBSCRIBE whose reply nobody has awaited', async () => {
    const wire = new Wire(proxy.port);
    await wire.send('subscribe result-1\r\n', ':1\r\n');
    let isRead = false;
    proxy.network.intercept = (frame, deliver) => {
      isRead ||= frame.includes('result-');
      if (frame.includes('result-')) void sleep(50).then(deliver);
      else deliver();
    };
    const result = wire.send('unsubscribe result-1\r\nping\r\nsubscribe result-2\r\n', 'done\r\n');
    await until('the proxy has read the commands', () => isRead);
    await redis.lpush('tasks', 2);
    assert.equal(await direct.publish('result-2', 'done'), 1);
    await result;
    wire.close();
  });

  it('writes although a subscription does not reach its node', async () => {
    let release: (() => void) | undefined;
    proxy.network.intercept = (frame, deliver) => {
      if (frame.includes('stuck')) release = deliver;
      else deliver();
    };
    const subscribed = proxy.connect().subscribe('stuck');
    await until('the subscription is in flight', () => release);
    assert.equal(await redis.set('key', 'value'), 'OK');
    proxy.network.intercept = undefined;
    release?.();
    await subscribed;
  });

  it('resumes within a message whose copies for three patterns fill several pages', async () => {
    const messages = await subscriber(proxy.connect(), 'large', 'larg?', 'lar*');
    for (const channel of proxy.network.channels) {
      const { onFrame } = channel;
      channel.onFrame = (frame) => {
        onFrame?.(frame);
        if (frame.length > 1_000_000) proxy.network.cut();
      };
    }
    await direct.publish('large', 'x'.repeat(1_100_000));
    await direct.publish('large', 'end');
    await until('the last has come', () => messages.length >= 6);
    assert.deepEqual(
      messages.map(({ length }) => length),
      [1_100_000, 1_100_000, 1_100_000, 3, 3, 3],
    );
  });

  it('counts and logs what the backlog no longer has, and replays the rest only to that proxy', () =>
    withThresholds({ 'redis.messageBacklogBytes': 1_000 }, async () => {
      const [messages, atNode] = [await subscriber(proxy.connect(), 'gap'), await subscriber(cluster.direct(), 'gap')];
      await whileCutOff(() => Promise.all([direct.publish('gap', 'lost'), direct.publish('gap', 'kept')]));
      await until('it has resumed', () => messages.length > 0);
      await direct.publish('gap', 'new');
      await until('the last has come', () => messages.includes('new') && atNode.includes('new'));
      assert.deepEqual(
        [messages, atNode],
        [
          ['kept', 'new'],
          ['lost', 'kept', 'new'],
        ],
      );
      assert.equal(proxy.proxy.counters.messageGaps, 1);
      assert.match(proxy.warnings.join(), /may have missed messages/);
    }));

  // It asks the node without a proxy, whose request would time out and repeat the matching on a busy machine.
  it('reports a gap instead of blocking the node to match many patterns with the backlog', async () => {
    const channels = [...Array<string>(20).fill('a'.repeat(1_000)), 'last'];
    await direct.pipeline(channels.map((channel) => ['publish', channel, ''])).exec();
    async function resume(...patterns: string[]): Promise<{ hasGap: boolean; count: number }> {
      const changes = patterns.map((name) => ({ kind: 'patterns', name: Buffer.from(name), count: 1 }) as const);
      const update = { type: 'redis-stream-update', stream: null, waitsForPeers: false, changes } as const;
      const stream = (await cluster.root.execute<typeof update.type>(update)).stream ?? 0;
      const read = { type: 'redis-stream-read', stream, waitMs: 0, from: { ageMs: 0, offsets: [] } } as const;
      const { hasGap, messages } = await cluster.root.execute<typeof read.type>(read, { timeoutMs: 200_000 });
      return { hasGap, count: messages.length };
    }
    assert.deepEqual(await resume('last'), { hasGap: false, count: 1 });
    const costly = Array.from({ length: 100 }, (_, at) => `*${'a'.repeat(100)}${at}`);
    assert.deepEqual(await resume('last', ...costly), { hasGap: true, count: 0 });
  });

  it('counts a message whose outcome is unknown, and gives no error that would make a library repeat it', async () => {
    const messages = await subscriber(cluster.direct(), 'doubtful');
    proxy.network.isDown = true;
    proxy.network.loseReplyTo('doubtful', async () => messages.length > 0);
    assert.equal(await redis.publish('doubtful', 'once'), 0);
    assert.deepEqual(messages, ['once']);
    assert.equal(proxy.proxy.counters.unconfirmedMessages, 1);
    assert.match(proxy.warnings.join(), /may have been lost/);
  });
});
