// Tier: short
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';

describe('Redis clients on several nodes', () => {
  const servers: RedisNode[] = [];

  before(async () => {
    for (let i = 0; i < 3; i += 1) {
      servers.push(await startRedisNode({ join: servers.map(({ node }) => node.address) }));
    }
  });
  after(async () => {
    for (const server of servers) await server[Symbol.asyncDispose]();
  });

  it("see each other's writes at once, share a counter, and continue without the first node", async () => {
    const [first, second, third] = servers.map(({ port, host }) => new Redis(port, host));
    assert.ok(first && second && third);
    await first.set('word', 'said');
    assert.equal(await third.get('word'), 'said');
    await Promise.all(
      [first, second, third].flatMap((client) => Array.from({ length: 20 }, () => client.incr('hits'))),
    );
    assert.equal(await second.get('hits'), '60');

    first.disconnect();
    await servers.shift()?.[Symbol.asyncDispose]();
    const counted = await Promise.all(Array.from({ length: 20 }, () => second.incr('hits')));
    assert.equal(Math.max(...counted), 80);
    assert.equal(await third.get('hits'), '80');
    second.disconnect();
    third.disconnect();
  });
});
