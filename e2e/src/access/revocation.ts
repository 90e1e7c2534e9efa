import assert from 'node:assert/strict';
import { Client } from '@holdfast/client';
import { until } from '../../../test-kit/src/waiting.ts';
import { Wire } from '../../../test-kit/src/wire.ts';
import { isSmoke } from '../stress-tests/criteria.ts';
import type { SecuredCluster } from './secured-cluster.ts';

async function subscribe(port: number, token: string): Promise<Wire> {
  const wire = new Wire(port);
  assert.match(await wire.send(`AUTH ${token}\r\nSUBSCRIBE news\r\n`, ':1\r\n'), /subscribe/);
  return wire;
}

export async function checkRevocation(cluster: SecuredCluster, token: string): Promise<string> {
  const admin = new Client({ nodes: cluster.processes.addresses, token: cluster.root });
  const closed: Promise<unknown>[] = [];
  for (const { process, httpPort, redisPort } of cluster.nodes) {
    const client = new Client({ nodes: process.address, token });
    const watch = client.watch({});
    await watch.begin();
    const events = await fetch(`http://127.0.0.1:${httpPort}/v1/events`, {
      headers: { authorization: `Bearer ${token}` },
    });
    closed.push(
      assert.rejects(watch[Symbol.asyncIterator]().next(), { code: 'NOT_AUTHORISED' }).finally(() => client.close()),
      assert.rejects(events.text()),
      (await subscribe(redisPort, token)).rest(),
    );
  }
  await admin.status();
  const startedAtMs = performance.now();
  await admin.execute({ type: 'revoke-token', name: token.split('.')[1] ?? '' });
  await Promise.all(closed);
  const tookMs = Math.round(performance.now() - startedAtMs);
  await admin.close();
  for (const { httpPort } of cluster.nodes) assert.equal(await cluster.http(httpPort, '/v1/sessions', token), 401);
  // The promise is a second. Even a smoke run must notice a revocation that waits for something else.
  assert.ok(tookMs < (isSmoke ? 5_000 : 1_000), `the revocation took ${tookMs} ms`);
  return `a revocation closed ${closed.length} watches, streams and subscriptions in ${tookMs} ms`;
}

export async function checkPartition(cluster: SecuredCluster): Promise<string> {
  const token = await cluster.createToken('partitioned');
  const { httpPort, redisPort, proxy } = cluster.last;
  const wire = await subscribe(redisPort, token);
  const others = cluster.processes.nodes.slice(0, -1);
  const startedAtMs = performance.now();
  for (const node of others) node.freeze();
  await wire.rest();
  const seconds = ((performance.now() - startedAtMs) / 1_000).toFixed(1);
  const isRefused = async () => (await cluster.http(httpPort, '/v1/sessions/private?stale=true', token)) === 503;
  // A proxy stops trusting a token up to two seconds before the node does.
  if (proxy === undefined) assert.ok(await isRefused());
  else await until('the node refuses the token too', isRefused, 4_000);
  assert.equal(await cluster.http(httpPort, '/v1/cluster', cluster.root), 200);
  for (const node of others) node.thaw();
  await until('the token works again', async () => (await cluster.http(httpPort, '/v1/sessions', token)) === 200);
  return `a node without a quorum stopped serving a token after ${seconds} s`;
}
