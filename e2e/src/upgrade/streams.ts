import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { TIMEOUT_MS } from './loaded-cluster.ts';

const KEY = 'events';

export function connect(address: string): Redis & Disposable {
  const redis = new Redis(`redis://${address}`, { commandTimeout: TIMEOUT_MS });
  return Object.assign(redis, { [Symbol.dispose]: () => redis.disconnect() });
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
