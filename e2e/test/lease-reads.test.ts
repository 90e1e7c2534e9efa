import assert from 'node:assert/strict';
import { Client } from '@holdfast/client';
import { until } from '../../test-kit/src/waiting.ts';
import { ClusterProcess } from '../src/cluster-process.ts';
import { readCountsAt } from '../src/leases/read-counts.ts';
import { addNode, type RedisNode, redisOf } from '../src/redis-node.ts';

describe('real nodes with --lease-reads', () => {
  let cluster: ClusterProcess;
  let follower: RedisNode;
  let withoutFlag: RedisNode;
  let client: Client;

  before(async () => {
    cluster = await ClusterProcess.start(1, ['--lease-reads']);
    follower = await addNode(cluster, ['--lease-reads']);
    withoutFlag = await addNode(cluster);
    client = new Client({ nodes: [follower.address], timeoutMs: 60_000 });
    await client.store('text', 'value');
    using redis = redisOf(follower);
    await redis.hset('hash', 'field', 'value');
  });
  after(async () => {
    await client?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  it("count a follower's reads under its lease, through every listener", async () => {
    using redis = redisOf(follower);
    const origin = await follower.httpOrigin();
    const reads: Record<string, () => Promise<unknown>> = {
      GET: () => redis.get('text'),
      MGET: () => redis.mget('missing', 'text'),
      HGETALL: () => redis.hgetall('hash'),
      HTTP: async () => (await fetch(new URL('/v1/sessions/text', origin))).json(),
      native: async () => {
        // On a busy machine, a client may have left the follower for good.
        await using fresh = new Client({ nodes: [follower.address], timeoutMs: 60_000 });
        return (await fresh.get('text'))?.data;
      },
    };
    for (const [name, read] of Object.entries(reads)) {
      await until(`${name} is served under a follower's lease`, async () => {
        // On a busy machine, the leadership may move.
        if ((await cluster.leader()) !== cluster.nodes[0]) await client.execute({ type: 'step-down', to: 1 });
        const before = await readCountsAt(origin);
        assert.match(JSON.stringify(await read()), /"value"/);
        const after = await readCountsAt(origin);
        return after.lease > before.lease && after.all - before.all === after.lease - before.lease;
      });
    }
  });

  it('report a share in the overview, unlike a node without the flag', async () => {
    using leased = redisOf(follower);
    using confirmed = redisOf(withoutFlag);
    await confirmed.get('text');
    const shares = await until('the follower reports a share', async () => {
      await leased.get('text');
      const { overview } = await client.execute<'overview'>({ type: 'overview' });
      const shares = new Map(overview.nodes.map(({ name, leaseReadShare }) => [name, leaseReadShare]));
      return (shares.get(follower.name) ?? 0) > 0 && shares;
    });
    assert.equal(shares.get(withoutFlag.name), null);
    assert.deepEqual(await readCountsAt(await withoutFlag.httpOrigin()), { lease: 0, all: 1 });
  });
});
