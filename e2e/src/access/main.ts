// Authentication on real processes.
// npm run prove -- access [CLONE_OF_THE_PREVIOUS_RELEASE] [--proxy]
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { grep } from '../grep.ts';
import { requirePackages } from '../stress-tests/debian-packages.ts';
import { checkApplications } from './applications.ts';
import { checkProxy } from './proxy.ts';
import { checkRelease } from './release.ts';
import { checkPartition, checkRevocation } from './revocation.ts';
import { checkRotation } from './rotation.ts';
import { SecuredCluster } from './secured-cluster.ts';

async function checkCluster(): Promise<void> {
  await using cluster = await SecuredCluster.create();
  for (let i = 0; i < 3; i++) await cluster.add();
  const backup = join(cluster.processes.directory, 'backup');
  console.log(await checkProxy(cluster));
  await cluster.run('backup', 'create', backup);
  const token = await cluster.createToken('leaked');
  await cluster.run('token', 'revoke', 'proxied');
  await cluster.run('backup', 'create', backup, '--incremental');
  console.log(await checkRevocation(cluster, token));
  await cluster.run('restore', backup, '--replace', '--yes');
  assert.equal(await cluster.run('token', 'list'), '');
  console.log('a restore brings no revoked token back');
  for (const check of [checkApplications, checkRotation, checkPartition, checkCanaries])
    console.log(await check(cluster));
}

async function checkCanaries(cluster: SecuredCluster): Promise<string> {
  const { directory } = cluster.processes;
  for (const { process, httpPort, proxy } of cluster.nodes) {
    await cluster.http(httpPort, '/metrics');
    await cluster.http(httpPort, '/v1/cluster', cluster.root);
    cluster.output.push(process.stderr);
    if (proxy === undefined) continue;
    for (const path of ['/metrics', '/readyz']) await cluster.http(Number(proxy.http.split(':')[1]), path);
    cluster.output.push(proxy.stderr);
  }
  // Shows that the search finds what the data directories do contain.
  const control = 'an-id-that-is-not-secret';
  await cluster.attempt('store', control, '1');
  await writeFile(join(directory, 'output'), cluster.output.join('\n'));
  assert.deepEqual(await grep([...cluster.secrets, control], directory), [control]);
  return `none of ${cluster.secrets.length} secrets is in a log, error, metric, data directory or backup`;
}

const [clone] = process.argv.slice(2);
requirePackages(['nginx', 'libnginx-mod-stream']);
await checkCluster();
console.log(clone === undefined ? 'skipped: no clone of a release was given' : await checkRelease(clone));
