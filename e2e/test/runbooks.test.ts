/** Follows "Accidental FLUSHALL" in docs/operating/runbooks.md, as a local client at the default log level. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { sleep, until } from '../../test-kit/src/waiting.ts';
import { commandFailure } from '../src/backup-commands.ts';
import { ClusterProcess, succeed } from '../src/cluster-process.ts';
import { addNode, type RedisNode, redisOf } from '../src/redis-node.ts';

const MARGIN_MS = 1_000;

describe('the runbook for an accidental FLUSHALL', () => {
  let cluster: ClusterProcess;
  let node: RedisNode;
  let client: Client;
  let chain: string;

  beforeEach(async () => {
    cluster = await ClusterProcess.start(0);
    node = await addNode(cluster);
    client = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
    chain = join(cluster.directory, 'chain');
    await client.store('s:early', 1);
    await client.store('s:logged-out', 1);
    await cluster.run('backup', 'create', chain);
    await client.store('s:late', 1);
    await client.delete(['s:logged-out']);
  });
  afterEach(async () => {
    await client.close();
    await cluster[Symbol.asyncDispose]();
  });

  const ids = async () => (await client.list()).items.map(({ id }) => id).sort();
  const restore = ['restore', '--merge', '--include-deleted'];

  async function timeBefore(action: string): Promise<string> {
    const line = new RegExp(`^(\\S+) info +audit: ${action} by local`, 'm');
    const time = await until(`${action} is logged`, async () => line.exec(node.stderr)?.[1], 20_000);
    return new Date(Date.parse(time) - MARGIN_MS).toISOString();
  }

  it('undoes a flush that precedes the newest chain', async () => {
    await sleep(1.5 * MARGIN_MS);
    using redis = redisOf(node);
    await redis.flushall();
    await client.store('s:new', 1);
    const newest = join(cluster.directory, 'newest');
    await cluster.run('backup', 'create', newest);
    const at = ['--at', await timeBefore('flushall')];
    const refusal = await commandFailure([...restore, newest, ...at, '--node', node.address]);
    assert.match(refusal.hint, /^use an earlier chain/);
    await cluster.run('backup', 'create', chain, '--incremental');
    await cluster.run(...restore, chain, ...at);
    assert.deepEqual(await ids(), ['s:early', 's:late', 's:new']);
    await redis.multi().flushdb().exec();
    await timeBefore('flushdb');
  });

  it('finds one line for a script that flushes in a loop', async () => {
    using redis = redisOf(node);
    await redis.eval("for i = 1, 50 do redis.call('FLUSHDB') end", 0);
    await redis.flushall();
    await timeBefore('flushall');
    assert.equal(node.stderr.match(/audit: flushdb/g)?.length, 1);
  });

  it('undoes a deletion by prefix', async () => {
    await sleep(1.5 * MARGIN_MS);
    await client.deleteMatching({ prefix: 's:' });
    await cluster.run('backup', 'create', chain, '--incremental');
    await cluster.run(...restore, chain, '--at', await timeBefore('delete-matching'));
    assert.deepEqual(await ids(), ['s:early', 's:late']);
  });

  it('goes back to the end of a chain that cannot be extended, after a deletion over HTTP', async () => {
    const response = await fetch(new URL('/v1/sessions?prefix=s:', await node.httpOrigin()), { method: 'DELETE' });
    assert.deepEqual(await response.json(), { deleted: 2 });
    await timeBefore('delete-matching');
    // A recovery is the quickest way to lose the log.
    await node.stop();
    await succeed('recover', '--data', node.dataDirectory, '--yes');
    await node.start();
    const gap = await commandFailure([
      'backup',
      'create',
      chain,
      '--incremental',
      '--node',
      node.address,
      '--timeout',
      '2m',
    ]);
    assert.equal(gap.code, 'BACKUP_GAP');
    assert.match(gap.hint, /can still be restored/);
    await cluster.run(...restore, chain);
    assert.deepEqual(await ids(), ['s:early', 's:logged-out']);
  });
});
