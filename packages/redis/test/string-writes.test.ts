// Tier: short
import assert from 'node:assert/strict';
import { legacyLimits } from '@holdfast/protocol';
import { Redis } from 'ioredis';
import { startRedisNode } from '../../../test-kit/src/redis-node.ts';

describe('SET', () => {
  it('waits for capacity at a leader with too many uncommitted entries', async () => {
    await using server = await startRedisNode({ uncommittedBytesMax: 4 * legacyLimits.valueBytesMax });
    const redis = new Redis(server.port, server.host);
    const keys = [...'abcde'];
    const pipeline = redis.pipeline();
    // The SETs come while these are written one by one, and then begin in one turn.
    for (let i = 0; i < 50; i += 1) pipeline.mset(keys.flatMap((key) => [key, '']));
    for (const key of keys) pipeline.set(key, Buffer.alloc(legacyLimits.valueBytesMax));
    const outcomes = await pipeline.exec().finally(() => redis.disconnect());
    assert.deepEqual(new Set(outcomes?.map(([error, reply]) => error?.message ?? reply)), new Set(['OK']));
  });
});
