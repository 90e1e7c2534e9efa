/** Streams before and after the switch to state machine version 7. */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { TIMEOUT_MS } from './loaded-cluster.ts';
import { releasedClient } from './release.ts';

const KEY = 'events';
const reason = /upgrade/;

function connect(address: string): Redis & Disposable {
  const redis = new Redis(`redis://${address}`, { commandTimeout: TIMEOUT_MS });
  return Object.assign(redis, { [Symbol.dispose]: () => redis.disconnect() });
}

export async function refusesStreams(address: string): Promise<void> {
  using redis = connect(address);
  await assert.rejects(redis.xadd(KEY, '*', 'n', '0'), reason);
  await assert.rejects(redis.xgroup('CREATE', KEY, 'mail', '0', 'MKSTREAM'), reason);
  // A leader of the previous release runs the script itself, and does not know the command.
  await assert.rejects(redis.eval("return redis.call('XADD', KEYS[1], '*', 'n', 0)", 1, KEY), /stream/i);
  assert.equal(await redis.exists(KEY), 0);
}

/** A blocked consumer at each address gets an entry that is added through the first. */
export async function servesStreams(addresses: readonly string[]): Promise<void> {
  using producer = connect(addresses[0] ?? '');
  await producer.xgroup('CREATE', KEY, 'mail', '0', 'MKSTREAM');
  for (const address of addresses) {
    using consumer = connect(address);
    await consumer.ping();
    const read = consumer.xreadgroup('GROUP', 'mail', address, 'BLOCK', 0, 'STREAMS', KEY, '>');
    const id = await producer.xadd(KEY, '*', 'for', address);
    assert.deepEqual(await read, [[KEY, [[id, ['for', address]]]]]);
  }
}

/** A proxy and a client of the previous release can still list and inspect a keyspace with a stream. */
export async function toleratesStreams(proxy: string, nodes: readonly string[]): Promise<void> {
  using redis = connect(proxy);
  assert.deepEqual(await redis.keys(`${KEY}*`), [KEY]);
  assert.equal(await redis.type(KEY), 'stream');
  await assert.rejects(redis.get(KEY), /WRONGTYPE/);
  await using client = await releasedClient(nodes);
  assert.equal((await client.list({ prefix: KEY })).items.length, 1);
  assert.ok(Array.isArray((await client.get(KEY))?.data));
}
