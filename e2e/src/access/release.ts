import assert from 'node:assert/strict';
import { join } from 'node:path';
import { holdfast, NodeProcess } from '../cluster-process.ts';
import { until } from '../waiting.ts';
import { SecuredCluster } from './secured-cluster.ts';

/** @param clone a built clone of the previous release */
export async function checkRelease(clone: string): Promise<string> {
  const through = ['sh', '-c', 'node=$1; shift 2; exec "$node" "$0" "$@"', join(clone, 'packages/cli/bin/holdfast.js')];
  await using cluster = await SecuredCluster.create();
  await cluster.add([], through);
  const old = cluster.last;
  await cluster.run('store', 'a', '1');
  await cluster.add();
  const { process, tokenFile } = cluster.last;
  const get = ['get', 'a', '--node', process.address];
  assert.equal((await holdfast([...get, '--token-file', tokenFile], { through })).stdout.trim(), '1');
  assert.equal((await holdfast(get, { through })).code, 7);
  assert.match((await cluster.attempt('token', 'create', 'early', '--role', 'app')).stderr, /version 3/);
  const backup = join(cluster.directory, 'backup');
  await cluster.run('backup', 'create', backup);

  await old.process.stop();
  const upgraded = new NodeProcess('n1', old.process.dataDirectory, []);
  cluster.processes.nodes.push(upgraded);
  await upgraded.start(['--token-file', old.tokenFile, '--http', 'none']);
  await until(
    'tokens can be created',
    async () => (await cluster.attempt('token', 'create', 'late', '--role', 'app')).code === 0,
    60_000,
  );
  await cluster.run('restore', backup, '--merge');
  return 'old and new clients and nodes interoperate; tokens become available after the upgrade';
}
