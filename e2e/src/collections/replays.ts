/** The command sequences of software that does not run in this test. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, exclusion, type Lock, type Scenario, type ScenarioContext, three } from './scenario.ts';

export function replays(context: ScenarioContext): Record<string, Scenario> {
  const [a, b, c] = three(() => connect(context));
  return {
    'ASP.NET key ring (replayed)': async (ring) => {
      const keys = three(() => `<key id="${randomUUID()}">${'A'.repeat(900)}</key>`);
      for (const key of keys) await a.rpush(ring, key);
      return async () => assert.deepEqual(await b.lrange(ring, 0, -1), keys);
    },
    'oidc-provider (replayed)': async (grant) => {
      const [code, token] = [`AuthorizationCode:${grant}`, `AccessToken:${grant}`];
      assert.equal(await a.ttl(grant), -2);
      await a.multi().hmset(code, { payload: '{}' }).expire(code, 600).rpush(grant, code).expire(grant, 600).exec();
      await b.hset(code, 'consumed', 1);
      await c.multi().set(token, '{}').expire(token, 3_600).rpush(grant, token).expire(grant, 3_600).exec();
      return async () => {
        assert.ok((await a.ttl(grant)) > 600);
        assert.deepEqual(await b.lrange(grant, 0, -1), [code, token]);
        await c.multi().del(code).del(token).del(grant).exec();
        assert.equal(await a.exists(code, token, grant), 0);
      };
    },
    'Redisson lock (replayed)': exclusion(
      1,
      three(() => redissonLock(context)),
    ),
  };
}

const acquire = `
local lock, owner = KEYS[1], ARGV[1]
if redis.call('exists', lock) == 1 and redis.call('hexists', lock, owner) == 0 then return redis.call('pttl', lock) end
redis.call('hincrby', lock, owner, 1)
redis.call('pexpire', lock, 3600000)`;
const release = `
local lock, channel, owner = KEYS[1], KEYS[2], ARGV[1]
if redis.call('hexists', lock, owner) == 1 and redis.call('hincrby', lock, owner, -1) == 0 then
  redis.call('del', lock)
  redis.call('publish', channel, 0)
end`;

/** A reentrant lock in a hash. Its release wakes the waiters with a message. */
function redissonLock(context: ScenarioContext): (name: string) => Lock {
  const [redis, waiter, owner] = [connect(context), connect(context), randomUUID()];
  return (name) => ({
    async tryAcquire() {
      const [ttlMs, replicas] = await Promise.all([redis.eval(acquire, 1, name, owner), redis.wait(1, 10_000)]);
      assert.ok(replicas >= 1);
      return ttlMs === null;
    },
    async release() {
      const channel = `redisson_lock__channel:{${name}}`;
      await waiter.subscribe(channel);
      const woken = once(waiter, 'message', { signal: AbortSignal.timeout(10_000) });
      await redis.eval(release, 2, name, channel, owner);
      assert.deepEqual(await woken, [channel, '0']);
      await waiter.unsubscribe(channel);
    },
  });
}
