/** Policies and the users of Redis keys. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Client } from '@holdfast/client';
import { TIMEOUT_MS } from './loaded-cluster.ts';
import { connect } from './streams.ts';

const policy = { type: 'set-policy', pattern: 'policy:*', db: 0, stayDeletedMs: 600_000 } as const;

/** @param listeners Redis addresses, which may be those of the previous release's proxies */
export async function servesPolicies(nodes: readonly string[], listeners: readonly string[]): Promise<void> {
  await using client = new Client({ nodes: [...nodes], timeoutMs: TIMEOUT_MS });
  await client.execute(policy);
  for (const address of listeners) {
    using redis = connect(address);
    const [key, user] = [`policy:${randomUUID()}`, randomUUID()];
    await redis.set(key, 'login', 'EX', 600);
    await client.setUser(key, user);
    assert.deepEqual([await redis.set(key, 'saved', 'EX', 600), await redis.expire(key, 600)], ['OK', 1]);
    assert.equal(await client.deleteByUser(user), 1);
    assert.deepEqual([await redis.set(key, 'back', 'EX', 600), await redis.hset(key, 'f', 1)], ['OK', 1]);
    assert.equal(await redis.exists(key), 0);
  }
}
