import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { localPrincipal } from '@holdfast/frontend';
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';
import { isRedisInstalled, startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { skip } from '../../../test-kit/src/skip.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { Channels } from '../src/messages/channels.ts';
import { KeyEvents } from '../src/messages/key-events.ts';
import { Offsets } from '../src/messages/offsets.ts';

describe('subscribers of the Redis listener', () => {
  let here: RedisNode;
  let there: RedisNode;
  const clients: Redis[] = [];
  const open = ({ port, host }: RedisNode, db = 0): Redis => {
    const client = new Redis({ port, host, db });
    clients.push(client);
    return client;
  };
  /** Collects the messages for these patterns, until the expected number has arrived. */
  const listen = async (...patterns: string[]): Promise<(count: number) => Promise<string[]>> => {
    const heard: string[] = [];
    const client = open(here).on('pmessage', (_, channel, message) => heard.push(`${channel} ${message}`));
    await client.psubscribe(...patterns);
    return (count) => until(`${count} messages`, async () => heard.length >= count && heard, 20_000);
  };

  before(async () => {
    here = await startRedisNode({ cleanupIntervalMs: 100 });
    there = await startRedisNode({ cleanupIntervalMs: 100, join: [here.node.address] });
  });
  afterEach(() => {
    for (const client of clients.splice(0)) client.disconnect();
  });
  after(async () => {
    for (const server of [there, here]) await server[Symbol.asyncDispose]();
  });

  it('get the bytes that redis-server sends, in RESP2 and RESP3', async function () {
    if (!isRedisInstalled) skip(this, 'requires redis-server');
    await using theirs = await startRedisServer();
    // Redis unsubscribes from several channels in random order, so a bare UNSUBSCRIBE never has more than one left.
    const lines = `UNSUBSCRIBE|SUBSCRIBE|SUBSCRIBE a b a|PSUBSCRIBE a* "\\xff?"|PING|PING x|GET k|PUBSUB NUMSUB a c
      PUBSUB NUMPAT|PUBSUB CHANNELS b*|UNSUBSCRIBE b c|UNSUBSCRIBE|PUNSUBSCRIBE a*|PUNSUBSCRIBE|PUBLISH a x|SUBSCRIBE a
      SSUBSCRIBE a s|SUBSCRIBE s|UNSUBSCRIBE s|UNSUBSCRIBE|GET k|PUBSUB SHARDCHANNELS s*|PUBSUB SHARDNUMSUB a c|PUBSUB NUMSUB a
      SUNSUBSCRIBE a c|SUNSUBSCRIBE|SUNSUBSCRIBE|SPUBLISH a x|SSUBSCRIBE a|RESET|SPUBLISH a x|PUBLISH a x|CONFIG SET notify-keyspace-events Exg|CONFIG GET notify*|CONFIG SET notify-keyspace-events Q
      CONFIG SET notify-keyspace-events KEA|CONFIG GET notify*|MODULE LIST|MODULE LIST x
      EVAL return(redis.call(unpack(ARGV))) 0 PUBSUB NUMSUB a|QUIT|`.replace(/\||\n/g, '\r\n');
    for (const version of [2, 3]) {
      const [ours, expected] = await Promise.all(
        [here, theirs].map(async ({ port }) => {
          const wire = new Wire(port);
          await wire.send(`HELLO ${version}\r\nPING\r\n`, '+PONG\r\n');
          return wire.send(lines, 'until it closes');
        }),
      );
      assert.equal(ours, expected);
    }
  });

  it('are notified of writes through another node, and of an expiry that nobody reads', async () => {
    const heard = await listen('__keyevent@3__:*', '__keyspace@3__:b');
    const writer = open(there, 3);
    await open(there).set('b', 'of another database');
    await writer.set('a', '1');
    await writer.del('a');
    await writer.set('b', '1', 'PX', 20);
    assert.deepEqual(await heard(6), [
      '__keyevent@3__:set a',
      '__keyevent@3__:del a',
      '__keyspace@3__:b set',
      '__keyevent@3__:set b',
      '__keyspace@3__:b expired',
      '__keyevent@3__:expired b',
    ]);
  });

  it('get exactly the events that Spring Session asks for', async () => {
    await open(here).config('SET', 'notify-keyspace-events', 'Egx');
    const heard = await listen('__key*', 'spring:session:event:0:created:*');
    const writer = open(there);
    await writer.append('spring:session:sessions:expires:1', '');
    await writer.publish('spring:session:event:0:created:1', 'delta');
    await heard(1);
    await writer.del('spring:session:sessions:expires:1');
    assert.deepEqual(await heard(2), [
      'spring:session:event:0:created:1 delta',
      '__keyevent@0__:del spring:session:sessions:expires:1',
    ]);
    await open(here).config('SET', 'notify-keyspace-events', 'AKE');
  });

  it('may send commands in RESP3, and are notified of native writes too', async () => {
    const client = await createClient({ url: `redis://${here.node.redis}` }).connect();
    const values: Promise<string | null>[] = [];
    await client.subscribe('__keyspace@0__:native', () => values.push(client.get('native')));
    await there.node.client().store('native', 'stored');
    const value = await until('the event', async () => values[0], 20_000).finally(() => client.destroy());
    assert.equal(value, 'stored');
  });

  it('get what is published at another node once and in order, up to the longest message', async () => {
    const heard = await listen('news');
    const publisher = open(there);
    const texts = Array.from({ length: 500 }, (_, i) =>
      String(i).padEnd(i === 250 ? 8_388_608 : i % 100 === 50 ? 600_000 : 0),
    );
    await assert.rejects(publisher.publish('news', 'x'.repeat(8_388_609)), /message is too long/);
    await Promise.all(texts.map((text) => publisher.publish('news', text)));
    assert.ok((await heard(500)).every((line, i) => line === `news ${texts[i]}`));
  });

  it('get a message of a transaction only if it commits', async () => {
    const heard = await listen('done');
    const client = open(here);
    await client.watch('guard');
    await open(there).set('guard', '1');
    assert.equal(await client.multi().publish('done', 'never').exec(), null);
    assert.deepEqual((await client.multi().publish('done', 'once').incr('guard').exec())?.flat(), [null, 1, null, 2]);
    assert.deepEqual(await heard(1), ['done once']);
  });

  it('lose their connection when they do not read', async () => {
    const socket = connect(here.port, here.host).on('error', () => {});
    socket.write('SUBSCRIBE flood\r\n');
    await once(socket, 'readable');
    const [publisher, message] = [open(here), Buffer.alloc(524_288)];
    let sent = 0;
    while (sent < 200 && (await publisher.publish('flood', message)) === 1) sent += 1;
    socket.destroy();
    assert.ok(sent >= 64 && sent < 200, `${sent} messages`);
  });

  it('share one watch, which ends with the last of them, and are disconnected when it fails', async () => {
    const client = here.node.client();
    const watches: ReturnType<typeof client.watch>[] = [];
    const watch = client.watch.bind(client);
    client.watch = <T>() => {
      const made = watch<T>();
      watches.push(made);
      return made;
    };
    const channels = new Channels();
    const events = new KeyEvents(
      channels,
      client,
      () => {},
      () => undefined,
    );
    const subscriber = {
      principal: localPrincipal('test'),
      push: () => {},
      destroy: (): void => channels.leave(subscriber),
    };
    const subscribe = (name: string) => events.whenWatching(() => channels.patterns.add(subscriber, name));
    await Promise.all(['__keyspace*', '__keyevent*'].map(subscribe));
    assert.equal(watches.length, 1);
    channels.leave(subscriber);
    events.endIfUnwanted();
    assert.equal((await watches[0]?.next())?.done, true);
    await subscribe('__key*');
    await client.close();
    await until('it is disconnected', async () => channels.countOf(subscriber) === 0, 20_000);
  });
});

describe('the offsets of publishers', () => {
  it('forget the silent ones, and keep one that still publishes', () => {
    const offsets = new Offsets();
    for (let round = 1; round <= 5_000; round += 1) {
      for (const number of [2 * round - 1, 2 * round]) assert.ok(offsets.advance({ publisher: 'busy', number }));
      offsets.advance({ publisher: `once ${round}`, number: 1 });
      assert.equal(offsets.advance({ publisher: 'busy', number: 2 * round }), false);
    }
    assert.deepEqual([offsets.size, offsets.of('once 1'), offsets.of('once 5000')], [4_096, 0, 1]);
  });
});
