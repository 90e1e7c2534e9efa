/** The longest keys and the largest values on every path of real nodes. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { startRedisServer } from '../../../test-kit/src/redis-server.ts';
import { commandJson } from '../backup-commands.ts';
import { ClusterProcess, type NodeProcess } from '../cluster-process.ts';
import { addNode, addThreeNodes, type RedisNode, redisOf } from '../redis-node.ts';
import { longText, MEBIBYTE, samples, verifySamples, writeSamples } from './samples.ts';

/** @returns the number of elections meanwhile */
async function writeLargeData(follower: RedisNode): Promise<number> {
  await using client = new Client({ nodes: [follower.address], leaderWrites: false, timeoutMs: 60_000 });
  using redis = redisOf(follower);
  const { term } = await client.status();
  await writeSamples(redis);
  const data = randomBytes(8 * MEBIBYTE);
  for (let round = 0; round < 3; round += 1) {
    await client.txn({ thenDo: ['a', 'b'].map((id) => ({ type: 'store', id, data })) });
  }
  await redis.del('a', 'b');
  return (await client.status()).term - term;
}

async function otherInterfaces(node: NodeProcess): Promise<void> {
  const cli = <T>(...args: string[]) => commandJson<T>([...args, '--node', node.address]);
  const urlOf = (id: string) => new URL(`/v1/sessions/${encodeURIComponent(id)}`, node.dashboard);
  assert.ok((await cli<{ data: string }>('get', longText)).data === String(samples[0]?.value));
  const { items } = await cli<{ items: { id: string }[] }>('list');
  assert.equal(items.length, samples.length);
  for (const { id } of items) {
    const response = await fetch(urlOf(id));
    await response.arrayBuffer();
    assert.equal(response.status, 200);
    if (id === longText) await cli('delete', id);
    else assert.ok((await fetch(urlOf(id), { method: 'DELETE' })).ok);
  }
  assert.equal((await cli<{ items: unknown[] }>('list')).items.length, 0);
  console.log('ok: CLI and HTTP');
}

async function run(): Promise<number> {
  await using cluster = await ClusterProcess.start(0);
  const [keyFile, backup] = [join(cluster.directory, 'keys'), join(cluster.directory, 'backup')];
  const keys = ['--encryption-key-file', keyFile];
  const flags = [...keys, '--log-keep-size', '1M'];
  await commandJson(['key', 'create', keyFile]);
  const [first, , follower] = await addThreeNodes(cluster, flags);
  await commandJson(['backup', 'create', backup, '--node', first.address, ...keys]);
  const elections = await writeLargeData(follower);
  console.log(`elections during large writes: ${elections}`);
  await verifySamples(first, 'replication');
  await follower.kill();
  await follower.start();
  await verifySamples(follower, 'restart after a kill');
  const joined = await addNode(cluster, flags);
  await verifySamples(joined, 'join from a snapshot');
  // This node lacks the entries, and fetches them from a peer.
  await commandJson(['backup', 'create', backup, '--incremental', '--node', joined.address, ...keys]);
  await commandJson(['check', '--node', first.address]);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await commandJson(['recover', '--yes', '--data', first.dataDirectory, ...keys]);
  await first.start();
  await verifySamples(first, 'recover');
  await first.kill();

  await using other = await ClusterProcess.start(0);
  const plain = await addNode(other, ['--http', '127.0.0.1:0']);
  await commandJson(['restore', backup, '--node', plain.address, ...keys]);
  await plain.stop();
  await plain.start();
  await verifySamples(plain, 'restore of an incremental backup');
  await otherInterfaces(plain);
  await using source = await startRedisServer();
  await writeSamples(source.redis);
  await commandJson(['import', `redis://127.0.0.1:${source.port}`, '--node', plain.address]);
  await verifySamples(plain, 'import');
  return elections;
}

const elections = await run();
assert.equal(elections, 0, 'large writes caused an election');
