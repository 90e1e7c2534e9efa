import assert from 'node:assert/strict';
import { decodeStall, frameKind } from '@holdfast/protocol';
import type { Redis } from 'ioredis';
import { useCluster } from './test-cluster.ts';

describe('a node that gets a request which takes long to decode', () => {
  const cluster = useCluster(1);
  const many = Array.from({ length: 40_000 }, (_, at) => String(at));
  let redis: Redis;
  let durationsMs: number[];
  beforeEach(async () => {
    const proxy = await cluster.addProxy();
    redis = proxy.connect();
    await redis.set('key', 'value');
    durationsMs = [];
    for (const channel of proxy.network.channels) {
      const { onFrame } = channel;
      channel.onFrame = (frame) => {
        if (frameKind(frame) === 'stall') durationsMs.push(decodeStall(frame));
        onFrame?.(frame);
      };
    }
  });

  it('warns its clients before it checks, decodes and executes a write', async () => {
    assert.equal(await redis.call('RPUSH', ['list', ...many]), many.length);
    assert.ok(durationsMs.length >= 3, `${durationsMs.length} notices`);
  });

  it('warns them before it decodes a read', async () => {
    assert.deepEqual(new Set(await redis.smismember('absent', many)), new Set([0]));
    assert.ok(durationsMs.length >= 1);
  });

  it('asks them to wait only briefly for a small request, because they detect no failure meanwhile', async () => {
    await redis.smismember('absent', many);
    await redis.call('RPUSH', ['other list', ...many]);
    assert.ok(durationsMs.length > 0 && Math.max(...durationsMs) < 500, durationsMs.join());
  });

  it('sends no notice for a large value or a long pipeline', async () => {
    await redis.append('large', 'x'.repeat(500_000));
    await Promise.all(many.slice(0, 3_000).map((field) => redis.hset(`hash:${field}`, field, 'value')));
    assert.deepEqual(durationsMs, []);
  });
});
