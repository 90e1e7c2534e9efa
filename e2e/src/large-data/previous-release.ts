/** Large data with the client and the node of the previous release. */
import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Client } from '@holdfast/client';
import { ClusterProcess, NodeProcess } from '../cluster-process.ts';
import { addNode, MEBIBYTE, redisOf } from './samples.ts';

const tooLarge = { code: 'TOO_LARGE' };

export async function previousClient(clone: string, node: NodeProcess): Promise<void> {
  const url = pathToFileURL(resolve(clone, 'packages/client/dist/index.js'));
  const previous = (await import(url.href)) as { Client: typeof Client };
  await using old = new previous.Client({ nodes: [node.address] });
  await using client = new Client({ nodes: [node.address] });
  await using watch = old.watch({ prefix: 'old:' });
  await watch.begin();
  const ids = ['old:large', 'old:small', ...['a', 'b', 'c'].map((end) => 'old:'.padEnd(32_767, 'k') + end)];
  for (const id of ids) await client.store(id, id === 'old:large' ? new Uint8Array(8 * MEBIBYTE) : 1);
  await assert.rejects(old.get('old:large'), tooLarge);
  await assert.rejects(old.take('old:large'), tooLarge);
  const loaded: string[] = [];
  for await (const { id } of old.loadAll({ prefix: 'old:' }, { pageSize: 1 })) loaded.push(id);
  assert.deepEqual(loaded.sort(), ids.slice(1).sort());
  for (const id of ids) await client.delete(id);
  for (const id of [...ids, ...ids]) assert.equal((await watch.next()).value?.id, id);
  console.log('ok: client of the previous release');
}

export async function mixedCluster(clone: string): Promise<void> {
  await using cluster = await ClusterProcess.start(0);
  const old = new NodeProcess('n1', join(cluster.directory, 'n1'), ['--name', 'n1']);
  cluster.nodes.push(old);
  await old.start(undefined, resolve(clone, 'packages/cli/bin/holdfast.js'));
  using redis = redisOf(await addNode(cluster));
  for (const address of cluster.addresses) {
    await using client = new Client({ nodes: [address], leaderWrites: false });
    for (const size of [MEBIBYTE + 1, 8 * MEBIBYTE])
      await assert.rejects(client.store('a', new Uint8Array(size)), tooLarge);
    await assert.rejects(client.store('k'.repeat(513), 1), tooLarge);
    await client.store('k'.repeat(512), new Uint8Array(MEBIBYTE));
  }
  await assert.rejects(redis.set('a', Buffer.alloc(MEBIBYTE + 1, 'x')), /exceeds maximum allowed size/);
  await redis.set('k'.repeat(512), Buffer.alloc(MEBIBYTE, 'x'));
  await assert.rejects(redis.set('k'.repeat(513), 1), /key is too long.* 512 bytes/);
  await assert.rejects(redis.get('k'.repeat(513)), /key is too long.* 512 bytes/);
  console.log('ok: earlier limits in a mixed cluster');
}
