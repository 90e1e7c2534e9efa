/** The command sequences of software that does not run in this test. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { connect, type Scenario, type ScenarioContext, three } from './scenario.ts';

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
  };
}
