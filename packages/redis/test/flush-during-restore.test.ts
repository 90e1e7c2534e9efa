import assert from 'node:assert/strict';
import { withThresholds } from '@holdfast/base';
import type { Redis } from 'ioredis';
import { useRedisNode } from '../../../test-kit/src/redis-node.ts';
import { openAtVersion, store } from '../../sessions/test/harness.ts';
import { backUp } from '../../sessions/test/restore-harness.ts';

const flushes: Record<string, readonly [flush: (redis: Redis) => Promise<unknown>, left: readonly number[]]> = {
  FLUSHDB: [(redis) => redis.flushdb(), [0]],
  FLUSHALL: [(redis) => redis.flushall(), []],
  'FLUSHDB in a transaction': [(redis) => redis.multi().flushdb().exec(), [0]],
  'FLUSHALL in a script': [(redis) => redis.eval("return redis.call('FLUSHALL')", 0), []],
};

describe('a flush of database 1 during a restore', () => {
  const server = useRedisNode();
  const redis = server.connect({ db: 1 });

  for (const [name, [flush, left]] of Object.entries(flushes)) {
    it(`keeps out the keys that only the backup holds: ${name}`, async () => {
      const ids = [name, `\u00101:${name}`];
      const source = await openAtVersion(6);
      for (const id of ids) source.done(1, store(id));
      const [chunk = assert.fail()] = await backUp(source);
      const client = server.node.client();
      const restoreId = name;
      await client.execute({ type: 'restore-begin', restoreId, mode: 'replace', deletedAfter: null });
      await client.execute({ type: 'restore-chunk', restoreId, number: 0, chunk });
      await flush(redis);
      await client.execute({ type: 'restore-commit', restoreId, chunks: 1 });
      const { items } = await client.list({});
      assert.deepEqual(
        items.map(({ id }) => ids.indexOf(id)),
        left,
      );
    });
  }

  it('is applied to many uploaded keys by the node that receives the commit', async () => {
    const source = await openAtVersion(6);
    source.applyAll(1, [store('kept'), ...Array.from({ length: 200 }, (_, i) => store(`\u00101:${i}`))]);
    const [chunk = assert.fail()] = await backUp(source, 100_000);
    const client = server.node.client();
    const restoreId = 'many';
    await client.execute({ type: 'restore-begin', restoreId, mode: 'replace', deletedAfter: null });
    await client.execute({ type: 'restore-chunk', restoreId, number: 0, chunk });
    await redis.flushdb();
    // Retries alone, each of which takes one step, would not finish within the timeout.
    await withThresholds({ 'sessions.restoreCopyBytes': 1 }, () =>
      client.execute({ type: 'restore-commit', restoreId, chunks: 1 }, { timeoutMs: 20_000 }),
    );
    assert.equal(await client.count(), 1);
  });
});
