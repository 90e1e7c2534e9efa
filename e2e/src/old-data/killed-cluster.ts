/** Kills three nodes of a release under load, and starts this release on their directories. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { SERVED_VERSION } from '../../../packages/sessions/src/versions.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, holdfast, NodeProcess } from '../cluster-process.ts';
import { RedisWriter } from '../upgrade/redis-writer.ts';
import { contentsOf, type Release, TIMEOUT_MS, writeSessions } from './releases.ts';

const WRITERS = 16;
const waitsForThird = /upgrade is waiting for n3:/;

export async function openKilledCluster(release: Release, isEncrypted: boolean, sessions: number): Promise<string> {
  await using cluster = await ClusterProcess.start(0);
  const [keyFile, backup] = [join(cluster.directory, 'keys'), join(cluster.directory, 'backup')];
  await writeFile(keyFile, randomBytes(32).toString('hex'), { mode: 0o600 });
  const keys = isEncrypted ? ['--encryption-key-file', keyFile] : [];
  const ports = new Map<NodeProcess, { readonly http: string; readonly redis: string }>();
  const portsOf = (node: NodeProcess) => ports.get(node) ?? assert.fail();
  const listeners = (node: NodeProcess) => ['--http', portsOf(node).http, '--redis', portsOf(node).redis];
  const add = async (name: string): Promise<NodeProcess> => {
    const seeds = cluster.addresses.flatMap((address) => ['--join', address]);
    const node = new NodeProcess(name, join(cluster.directory, name), []);
    cluster.nodes.push(node);
    ports.set(node, { http: await freeAddress(), redis: await freeAddress() });
    const flags = ['--name', name, '--listen', await freeAddress(), '--log-keep-size', '1M', ...seeds, ...keys];
    await node.start([...flags, ...(release.hasListeners ? listeners(node) : [])], release.command);
    return node;
  };
  const [n1, n2, n3] = [await add('n1'), await add('n2'), await add('n3')];
  const through = ['--node', cluster.addresses.join(), '--timeout', '1m'];
  const members = await release.run('members', '--json', ...through);

  await writeSessions(n1.address, release, 0, sessions);
  await release.run('backup', 'create', backup, ...through, ...keys);
  await writeSessions(n2.address, release, sessions / 2, sessions);
  await release.run('backup', 'create', backup, '--incremental', ...through, ...keys);
  const backedUp = await contentsOf(n1.address, release);

  const redis = release.hasListeners ? new RedisWriter(cluster.nodes.map((node) => portsOf(node).redis)) : undefined;
  const acknowledged = await killUnderLoad(
    cluster,
    release,
    (count) => count >= sessions && (redis?.streak ?? 50) >= 50,
  );
  await redis?.stop();

  const started = [n1, n2].map((node) => node.start([...listeners(node), ...keys]));
  if (release.machineVersion < SERVED_VERSION) {
    const tooEarly = Promise.race(started).then(() => assert.fail('a node is ready before the switch'));
    await Promise.race([tooEarly, Promise.all([n1, n2].map((node) => saysWhatItWaitsFor(node, portsOf(node).http)))]);
  } else await Promise.all(started);
  await Promise.all([...started, n3.start([...listeners(n3), ...keys])]);

  // A node that could not read its directory would have rejoined under a new id.
  assert.deepEqual(JSON.parse(await cluster.run('members', '--json')), JSON.parse(members));
  for (const { address, stderr } of cluster.nodes) {
    assert.doesNotMatch(stderr, /damaged|rebuilding/);
    assert.deepEqual(await contentsOf(address, { Client }), backedUp);
    await using client = new Client({ nodes: [address], timeoutMs: TIMEOUT_MS });
    const found = [...acknowledged.keys()].map(async (id) => [id, (await client.get(id))?.data] as const);
    assert.deepEqual(new Map(await Promise.all(found)), acknowledged);
  }
  const redisWrites = (await redis?.verify()) ?? 0;
  await cluster.run('check');

  await writeSessions(n1.address, { Client }, 0, 10);
  await cluster.run('restore', backup, '--replace', '--include-deleted', '--yes', ...keys);
  assert.deepEqual(await contentsOf(n3.address, { Client }), backedUp);
  return `${acknowledged.size} native and ${redisWrites} Redis writes survived the kill; ${backedUp.length} sessions opened and restored`;
}

async function freeAddress(): Promise<string> {
  return `127.0.0.1:${await freePort()}`;
}

/** @returns the value of each session whose last write was acknowledged; undefined for a deleted one */
async function killUnderLoad(
  cluster: ClusterProcess,
  release: Release,
  isDue: (acknowledged: number) => boolean,
): Promise<Map<string, unknown>> {
  const acknowledged = new Map<string, unknown>();
  const client = new release.Client({ nodes: cluster.addresses, timeoutMs: 2_000 });
  let [serial, isKilled] = [0, false];
  const write = async (number: number): Promise<void> => {
    const id = `load:${number}`;
    await client.store(id, { number });
    if (number % 5 === 0) await client.delete(id);
    acknowledged.set(id, number % 5 === 0 ? undefined : { number });
  };
  const writers = Array.from({ length: WRITERS }, async () => {
    while (!isKilled) await write(serial++).catch(() => {});
  });
  try {
    await until('writes are acknowledged', async () => isDue(acknowledged.size), TIMEOUT_MS);
    await Promise.all(cluster.nodes.map((node) => node.kill()));
  } finally {
    isKilled = true;
    await Promise.all(writers);
    await client.close();
  }
  return acknowledged;
}

async function saysWhatItWaitsFor(node: NodeProcess, http: string): Promise<void> {
  await until('the log names the member', async () => waitsForThird.test(node.stderr), TIMEOUT_MS);
  for (const path of ['readyz', 'v1/sessions/a']) {
    const response = await fetch(`http://${http}/${path}`);
    assert.match(`${response.status} ${await response.text()}`, new RegExp(`^503 .*${waitsForThird.source}`, 's'));
  }
  if (node.name !== 'n1') return;
  for (const command of [['status'], ['doctor'], ['get', 'a', '--timeout', '2s']]) {
    const { stdout, stderr } = await holdfast([...command, '--node', node.address]);
    assert.match(stdout + stderr, waitsForThird);
  }
}
