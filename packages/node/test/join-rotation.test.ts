import assert from 'node:assert/strict';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { type RedisNode, startRedisNode } from '../../../test-kit/src/redis-node.ts';

const [old, next, other] = [Buffer.alloc(32, 'o'), Buffer.alloc(32, 'n'), Buffer.alloc(32, 'x')];

describe('joining a cluster whose root secret is rotated', () => {
  const nodes: RedisNode[] = [];
  let join: string[];

  before(async () => {
    join = [`127.0.0.1:${await freePort()}`];
    nodes.push(await startRedisNode({ listen: join[0]!, join, expect: 1, token: old }));
  });
  after(() => Promise.all(nodes.map((node) => node[Symbol.asyncDispose]())));

  async function joins(config: Parameters<typeof startRedisNode>[0]): Promise<void> {
    const joined = await startRedisNode({ join, signal: AbortSignal.timeout(20_000), ...config });
    nodes.push(joined);
    assert.equal(joined.node.clusterId, nodes[0]?.node.clusterId);
  }

  it('works if only the joiner has finished the rotation', async () => {
    nodes[0]?.node.setRootSecrets(old, next);
    await assert.rejects(joins({ token: other }), { code: 'NOT_AUTHORISED' });
    await joins({ token: next });
  });

  it('works if only the member has finished it', async () => {
    nodes[0]?.node.setRootSecrets(next);
    await assert.rejects(joins({ token: old }), { code: 'NOT_AUTHORISED' });
    await joins({ token: old, nextToken: next });
  });

  it('works with --expect, through a member that bootstrapped with the old secret', async () => {
    nodes[0]?.node.setRootSecrets(next);
    await joins({ token: next, expect: 1 });
  });
});
