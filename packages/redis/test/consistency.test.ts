import assert from 'node:assert/strict';
import type { ClientApi } from '@holdfast/client';
import { Redis } from 'ioredis';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';

/** A follower lags behind an acknowledged write in most rounds, not in all. */
const rounds = Array.from({ length: 15 }, (_, i) => i);

describe('Redis commands through a follower', () => {
  const servers: RedisNode[] = [];
  let leader: Redis;
  let follower: Redis;
  let native: ClientApi;

  before(async () => {
    for (let i = 0; i < 3; i += 1) {
      servers.push(await startRedisNode({ join: servers.map(({ node }) => node.address) }));
    }
    const [first, , last] = servers;
    assert.ok(first && last);
    leader = new Redis(first.port, first.host);
    follower = new Redis(last.port, last.host);
    native = first.node.client();
  });
  after(async () => {
    leader.disconnect();
    follower.disconnect();
    for (const server of servers) await server[Symbol.asyncDispose]();
  });

  it('delete a key that the follower has not seen yet', async () => {
    for (const _ of rounds) {
      await leader.set('k', 'old');
      await follower.multi().set('k', 'x').del('k').set('o', 1).exec();
      assert.equal(await leader.get('k'), null);
    }
  });

  it('count such a key in a DEL that is larger than a transaction', async () => {
    const others = Array.from({ length: 300 }, (_, i) => `absent:${i}`);
    for (const _ of rounds) {
      await follower.set('seen', 1);
      await leader.set('unseen', 1);
      assert.equal(await follower.del('seen', 'unseen', ...others), 2);
    }
  });

  it('use the expiry of the latest touch', async () => {
    for (const i of rounds) await follower.set(`t${i}`, 'v', 'EX', 600);
    for (const i of rounds) {
      const expiresAt = (await native.touch(`t${i}`))?.expiresAt;
      const replies = await follower.multi().rename(`t${i}`, 'u').pexpiretime('u').exec();
      assert.equal(replies?.[1]?.[1], expiresAt);
    }
  });

  it('conflict with an EXPIRE that restarts the same TTL', async () => {
    await leader.set('w', 'v', 'EX', 600);
    for (let i = 0; i < 3; i += 1) {
      await follower.watch('w');
      await leader.expire('w', 600);
      assert.equal(await follower.multi().rename('w', 'u').exec(), null);
    }
  });

  it('read several keys from one state when one of them has just expired', async () => {
    for (const _ of rounds) {
      await follower.multi().set('x', 'old').set('y', 'old', 'PX', 1).exec();
      const [values] = await Promise.all([follower.mget('x', 'y'), leader.mset('x', 'new', 'y', 'new')]);
      assert.equal(values[0] === 'new', values[1] === 'new', String(values));
    }
  });
});
