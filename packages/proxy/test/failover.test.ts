import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { withThresholds } from '@holdfast/base';
import { limits, operationCodes, timeouts } from '@holdfast/protocol';
import type { Redis } from 'ioredis';
import { Wire } from '../../../test-kit/src/wire.ts';
import { type TestProxy, until, useCluster } from './test-cluster.ts';

describe('a proxy whose connections to the nodes fail', () => {
  const cluster = useCluster(3);
  let proxy: TestProxy;
  let redis: Redis;
  let direct: Redis;
  beforeEach(async () => {
    proxy = await cluster.addProxy();
    redis = proxy.connect();
    direct = cluster.direct();
    await redis.flushall();
  });
  afterEach(() => {
    proxy.network.isDown = false;
    proxy.network.intercept = undefined;
    return proxy.proxy.stop();
  });

  /** Runs `action` while the proxy reaches no node. */
  async function whileCutOff(action: () => Promise<unknown>): Promise<void> {
    proxy.network.isDown = true;
    proxy.network.cut();
    await action();
    proxy.network.isDown = false;
  }

  async function subscriber(verb: 'subscribe' | 'psubscribe' | 'ssubscribe', ...names: string[]): Promise<string[]> {
    const messages: string[] = [];
    const client = proxy.connect();
    for (const event of ['message', 'pmessage', 'smessage']) client.on(event, (...args) => messages.push(args.at(-1)));
    await client[verb](...names);
    return messages;
  }

  it('has discovered the other members', async () => {
    await until('it knows all', () =>
      cluster.addresses.every((address) => proxy.proxy.upstreams.nodes.includes(address)),
    );
  });

  it('applies a write once, and returns its long reply, if the first reply is lost', async () => {
    proxy.network.loseReplyTo('counted', () => direct.get('counted'));
    const reply = await redis.eval('return {redis.call("incr", "counted"), string.rep("x", 100000)}', 0);
    assert.deepEqual(reply, [1, 'x'.repeat(100_000)]);
    assert.equal(await direct.get('counted'), '1');
  });

  it('keeps the order of a pipeline', async () => {
    proxy.network.loseReplyTo('ordered', () => direct.llen('ordered'));
    const numbers = Array.from({ length: 3_000 }, (_, at) => String(at));
    await Promise.all(numbers.map((number) => redis.rpush('ordered', number)));
    assert.deepEqual(await direct.lrange('ordered', 0, -1), numbers);
  });

  it('keeps watching keys', async () => {
    for (const isChanged of [false, true]) {
      await redis.watch('watched');
      await whileCutOff(async () => isChanged && direct.set('watched', 'other'));
      assert.deepEqual(await redis.multi().set('watched', 'own').exec(), isChanged ? null : [[null, 'OK']]);
    }
  });

  it('serves a blocking pop with an element that came meanwhile', async () => {
    const popped = proxy.connect().blpop('jobs', 0);
    await until('it is blocked', async () => /blocked_clients:1/.test(await redis.info('clients')));
    await whileCutOff(() => direct.rpush('jobs', 'job'));
    assert.deepEqual(await popped, ['jobs', 'job']);
  });

  it('serves blocked readers of a stream with an entry that came meanwhile', async () => {
    await direct.multi().xadd('events', 1, 'f', 'old').xgroup('CREATE', 'events', 'g', '$').exec();
    const replies = [
      proxy.connect().xread('BLOCK', 0, 'STREAMS', 'events', '$'),
      proxy.connect().xreadgroup('GROUP', 'g', 'c', 'BLOCK', 0, 'STREAMS', 'events', '>'),
    ];
    await until('they are blocked', async () => /blocked_clients:2/.test(await redis.info('clients')));
    await whileCutOff(() => direct.xadd('events', 2, 'f', 'new'));
    for (const reply of replies) assert.deepEqual(await reply, [['events', [['2-0', ['f', 'new']]]]]);
  });

  it('reports every keyspace event once, also those that came meanwhile', async () => {
    const events = await subscriber('psubscribe', '__keyspace@0__:*');
    await direct.set('key', 1);
    await whileCutOff(async () => {
      await direct.rename('key', 'other');
      await direct.del('other');
    });
    await direct.set('last', 1);
    await until('all have come', () => events.length >= 5);
    assert.deepEqual(events, ['set', 'rename_from', 'rename_to', 'del', 'set']);
  });

  it('delivers messages between proxies and nodes, and counts their receivers', async () => {
    const [first, second] = [await subscriber('subscribe', 'news'), await subscriber('subscribe', 'news')];
    const [pattern, shard] = await Promise.all([subscriber('psubscribe', 'n*'), subscriber('ssubscribe', 'news')]);
    assert.equal(await direct.publish('news', 'from a node'), 3);
    await until('it has come', () => pattern.length === 1);
    assert.equal(await redis.publish('news', 'from the proxy'), 3);
    await redis.eval('redis.call("publish", "news", "from a script")', 0);
    assert.equal(await redis.spublish('news', 'to the shard'), 1);
    assert.deepEqual(await redis.pubsub('NUMSUB', 'news'), ['news', 2]);
    for (const name of ['EVAL', 'EVAL_RO'])
      assert.deepEqual(await redis.call(name, 'return redis.call("pubsub", "numsub", "news")', 0), ['news', 2]);
    await until('all have come', () => shard.length > 0 && [first, second, pattern].every(({ length }) => length >= 3));
    const expected = ['from a node', 'from the proxy', 'from a script'];
    assert.deepEqual([first, second, pattern, shard], [expected, expected, expected, ['to the shard']]);
  });

  it('keeps a subscriber, and delivers the messages that came meanwhile', async () => {
    const messages = await subscriber('subscribe', 'news');
    await direct.publish('news', 'before');
    await whileCutOff(() => direct.publish('news', 'meanwhile'));
    await direct.publish('news', 'later');
    await until('the last has come', () => messages.includes('later'));
    assert.deepEqual(messages, ['before', 'meanwhile', 'later']);
    assert.equal(proxy.proxy.counters.messageGaps, 0);
  });

  it('delivers a message once if its first reply is lost', async () => {
    const messages: string[] = [];
    const listener = cluster.direct().on('message', (_, message) => messages.push(message));
    await listener.subscribe('once');
    proxy.network.loseReplyTo('first', async () => messages.length > 0);
    assert.equal(await redis.publish('once', 'first'), 1);
    await redis.publish('once', 'second');
    await until('the second has come', () => messages.includes('second'));
    assert.deepEqual(messages, ['first', 'second']);
    assert.equal(proxy.proxy.counters.unconfirmedMessages, 0);
  });

  describe('with a client-side cache', () => {
    const invalidation = '>2\r\n$10\r\ninvalidate\r\n*1\r\n$6\r\ncached\r\n';
    let wire: Wire;

    /** Reads the key. False if it has expired, or is invalidated at once because the proxy's stream of changes lags. */
    async function tryToCache(value: string): Promise<boolean> {
      await wire.send('get cached\r\n', '');
      await until('the reply has come', () => wire.received.includes(value) || wire.received.includes('_\r\n'));
      return (await wire.send('', '')).endsWith(`${value}\r\n`);
    }

    beforeEach(async () => {
      await direct.set('cached', 'old');
      wire = new Wire(proxy.port);
      await wire.send('hello 3\r\nclient tracking on\r\n', '+OK\r\n');
      await until('the key is cached', () => tryToCache('old'));
    });
    afterEach(() => wire.close());

    it('invalidates a key that changed meanwhile', async () => {
      await whileCutOff(() => direct.set('cached', 'new'));
      assert.equal(await wire.send('', invalidation), invalidation);
    });

    it('invalidates a key that expires', async () => {
      const store = () => direct.set('cached', 'brief', 'PX', 1_500);
      await store();
      await wire.send('', invalidation);
      while (!(await tryToCache('brief'))) await store();
      assert.equal(await wire.send('', invalidation), invalidation);
    });

    it('empties the cache while it cannot learn of changes, and keeps the connection', async () => {
      await whileCutOff(async () => assert.equal(await wire.send('', invalidation), invalidation));
      await wire.send('get cached\r\n', '');
      await until('the reply has come', () => wire.received.includes('old'));
    });
  });

  describe('with a write whose client has gone', () => {
    /** Returns the functions that deliver the frames with the write, which a frozen node would hold. */
    async function abandonSave(): Promise<(() => void)[]> {
      const held: (() => void)[] = [];
      proxy.network.intercept = (frame, deliver) => (frame.includes('stale-data') ? held.push(deliver) : deliver());
      const socket = proxy.socket();
      socket.write("eval \"redis.call('set', 'session', 'stale-data')\" 0\r\n");
      await until('the write was sent', () => held.length > 0);
      await sleep(700);
      socket.destroy();
      return held;
    }

    async function assertLoggedOut(held: (() => void)[]): Promise<void> {
      proxy.network.intercept = undefined;
      for (const deliver of held) deliver();
      await redis.incr('behind');
      await sleep(200);
      assert.equal(await direct.get('session'), null);
    }

    it('does not let it undo a logout through the same proxy', async () => {
      const held = await abandonSave();
      await until('the proxy has seen the close', async () =>
        /^connected_clients:1\s/m.test(await redis.info('clients')),
      );
      await redis.del('session');
      await assertLoggedOut(held);
    });

    it('does not let it undo a logout through another way, once it has stopped the write', async () => {
      const held = await abandonSave();
      let isFenced = false;
      const hold = proxy.network.intercept;
      proxy.network.intercept = (frame, deliver) => {
        // The operation code of the first request in a frame.
        isFenced ||= frame[8] === operationCodes['redis-set'];
        hold?.(frame, deliver);
      };
      await until('the empty write was sent', () => isFenced);
      await direct.del('session');
      await assertLoggedOut(held);
      assert.equal(proxy.proxy.counters.abandonedWrites, 1);
    });

    it('applies it if the client has only closed early', async () => {
      proxy.socket().end('set left 1\r\nincr left\r\n');
      await until('both are applied', async () => (await direct.get('left')) === '2');
    });
  });

  it('fails with true errors after a few seconds without a cluster, and recovers by itself', async () => {
    const password = await cluster.createToken('unseen');
    await whileCutOff(() =>
      Promise.all([
        assert.rejects(redis.get('key'), /^ReplyError: LOADING no node answered/),
        assert.rejects(proxy.connect().set('key', 1), /^ReplyError: LOADING no node answered/),
        assert.rejects(proxy.connect().auth(password), /^ReplyError: LOADING the proxy cannot authenticate/),
        until('it is not ready', () => proxy.proxy.problem()),
      ]),
    );
    assert.equal(await redis.get('key'), null);
    assert.equal(await proxy.connect().auth(password), 'OK');
    await until('it is ready', async () => (await proxy.proxy.problem()) === undefined);
  });

  it('reports an unknown outcome as unknown, and executes nothing behind it', async () => {
    proxy.network.loseReplyTo('doubtful', async () => {
      proxy.network.isDown = true;
      return direct.get('doubtful');
    });
    const closed = once(redis, 'close');
    await assert.rejects(redis.incr('doubtful'), /outcome unknown/);
    await closed;
  });

  it('accepts a verified token without a node, but only for a limited time', async () => {
    const password = await cluster.createToken('verified');
    await withThresholds({ 'proxy.tokenGraceMs': 4_000 }, async () => {
      const first = proxy.connect();
      await first.auth(password);
      await whileCutOff(async () => {
        assert.equal(await proxy.connect().auth(password), 'OK');
        await once(first, 'close');
        await sleep(1_000);
        await assert.rejects(proxy.connect().auth(password), /LOADING/);
      });
    });
  });

  it('lets a command in progress finish when it stops', async () => {
    let deliverWrite: (() => void) | undefined;
    proxy.network.intercept = (frame, deliver) => {
      if (frame.includes('in-progress') && deliverWrite === undefined) deliverWrite = deliver;
      else deliver();
    };
    const reply = redis.incr('in-progress');
    await until('the write was sent', () => deliverWrite);
    const stopped = proxy.proxy.stop();
    await sleep(1_500);
    deliverWrite?.();
    assert.equal(await reply, 1);
    await stopped;
  });
});

describe('a proxy that loses the first reply to a write', () => {
  // The proxy's timeout grows with the election timeout, so that a busy host has time to copy the value.
  const cluster = useCluster(3, ({ rootSecret }) => ({
    token: Buffer.from(rootSecret),
    tickMs: timeouts.electionMsMax / 10,
  }));

  it('returns the longest value', async () => {
    const [proxy, direct] = [await cluster.addProxy(), cluster.direct()];
    const value = Buffer.alloc(limits.valueBytesMax, 'v');
    await direct.set('longest', value);
    proxy.network.loseReplyTo('longest', async () => (await direct.exists('longest')) === 0);
    assert.ok((await proxy.connect().getdelBuffer('longest'))?.equals(value));
  });
});
