import assert from 'node:assert/strict';
import { encodeStall } from '@holdfast/protocol';
import type { Redis } from 'ioredis';
import { localStallMs } from '../../redis/src/execution/stalls.ts';
import { useCluster } from './test-cluster.ts';

describe('a node that gets a request which takes long to decode', () => {
  const cluster = useCluster(1);
  const notice = Buffer.from(encodeStall(localStallMs));
  const many = Array.from({ length: 40_000 }, (_, at) => String(at));
  let redis: Redis;
  let notices: number;
  beforeEach(async () => {
    const proxy = await cluster.addProxy();
    redis = proxy.connect();
    await redis.set('key', 'value');
    notices = 0;
    for (const channel of proxy.network.channels) {
      const { onFrame } = channel;
      channel.onFrame = (frame) => {
        if (notice.equals(frame)) notices += 1;
        onFrame?.(frame);
      };
    }
  });

  it('warns its clients before it checks, decodes and executes a write', async () => {
    assert.equal(await redis.call('RPUSH', ['list', ...many]), many.length);
    assert.ok(notices >= 3, `${notices} notices`);
  });

  it('warns them before it decodes a read', async () => {
    assert.deepEqual(new Set(await redis.smismember('absent', many)), new Set([0]));
    assert.ok(notices >= 1);
  });

  it('sends no notice for a large value or a long pipeline', async () => {
    await redis.append('large', 'x'.repeat(500_000));
    await Promise.all(many.slice(0, 3_000).map((field) => redis.hset(`hash:${field}`, field, 'value')));
    assert.equal(notices, 0);
  });
});
