import assert from 'node:assert/strict';
import { join } from 'node:path';
import { holdfast, NodeProcess } from '../cluster-process.ts';
import { SecuredCluster } from './secured-cluster.ts';

/** @param clone a built clone of a release */
export async function checkRelease(clone: string): Promise<string> {
  const through = ['sh', '-c', 'node=$1; shift 2; exec "$node" "$0" "$@"', join(clone, 'packages/cli/bin/holdfast.js')];
  await using cluster = await SecuredCluster.create();
  await cluster.add([], through);
  const old = cluster.last;
  const secured = ['--node', old.process.address, '--token-file', old.tokenFile];
  assert.equal((await holdfast(['store', 'a', '1', ...secured], { through })).code, 0);

  await old.process.stop();
  const upgraded = new NodeProcess('n1', old.process.dataDirectory, []);
  cluster.processes.nodes.push(upgraded);
  await upgraded.start(['--token-file', old.tokenFile, '--http', 'none']);
  assert.equal((await holdfast(['get', 'a', ...secured], { through })).stdout.trim(), '1');
  assert.equal((await holdfast(['get', 'a', '--node', upgraded.address], { through })).code, 7);
  await cluster.createToken('late');
  return 'the commands of the release authenticate to an upgraded node, which issues tokens';
}
