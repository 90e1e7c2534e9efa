/** Streams before and after the switch to state machine version 7. */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { TIMEOUT_MS } from './loaded-cluster.ts';

const KEY = 'events';
const reason = /upgrade/;

export function connect(address: string): Redis & Disposable {
  const redis = new Redis(`redis://${address}`, { commandTimeout: TIMEOUT_MS });
  return Object.assign(redis, { [Symbol.dispose]: () => redis.disconnect() });
}

export async function refusesStreams(address: string): Promise<void> {
  using redis = connect(address);
  await assert.rejects(redis.xadd(KEY, '*', 'n', '0'), reason);
  await assert.rejects(redis.xgroup('CREATE', KEY, 'mail', '0', 'MKSTREAM'), reason);
  await assert.rejects(redis.eval("return redis.call('XADD', KEYS[1], '*', 'n', 0)", 1, KEY), /stream/i);
  assert.equal(await redis.exists(KEY), 0);
}

/** A blocked consumer at each address gets an entry that is added through the first. */
export async function servesStreams(addresses: readonly string[]): Promise<void> {
  using producer = connect(addresses[0] ?? '');
  await producer.del(KEY);
  await producer.xgroup('CREATE', KEY, 'mail', '0', 'MKSTREAM');
  for (const address of addresses) {
    using consumer = connect(address);
    await consumer.ping();
    const read = consumer.xreadgroup('GROUP', 'mail', address, 'BLOCK', 0, 'STREAMS', KEY, '>');
    const id = await producer.xadd(KEY, '*', 'for', address);
    assert.deepEqual(await read, [[KEY, [[id, ['for', address]]]]]);
  }
}
