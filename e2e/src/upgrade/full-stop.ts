/** Upgrades a three-node cluster of any release with a full stop, and then uses the release's backup and clients. */
import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { Client } from '@holdfast/client';
import { Redis } from 'ioredis';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { sleep, until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, command as current, holdfast, NodeProcess } from '../cluster-process.ts';
import { Program } from '../program.ts';
import { print } from '../stress-tests/output.ts';
import { untilSwitched } from './loaded-cluster.ts';
import { RedisWriter } from './redis-writer.ts';
import {
  hasListeners,
  hasPeerProtocol,
  hasProxy,
  hasRowLayout,
  isRefused,
  released,
  releasedClient,
  runReleased,
} from './release.ts';

const TIMEOUT_MS = 60_000;
const SESSIONS = 2_000;

await using cluster = await ClusterProcess.start(0);
const redisAddresses = new Map<NodeProcess, string>();
const [n1, n2, n3] = [await newNode('n1'), await newNode('n2'), await newNode('n3')];
for (const node of [n1, n2, n3]) await joinCluster(node, released);
const addresses = [n1.address, n2.address, n3.address];
const nodeFlag = ['--node', addresses.join(',')];
const members = await runReleased('members', '--json', ...nodeFlag);

await write(0);
const backup = join(cluster.directory, 'backup');
await runReleased('backup', 'create', backup, ...nodeFlag);
await write(SESSIONS / 2);
await runReleased('backup', 'create', backup, '--incremental', ...nodeFlag);
const expected = await contentsOf(n1.address);
const redis = hasListeners ? new RedisWriter([...redisAddresses.values()]) : undefined;
await until('Redis writes are acknowledged', async () => redis === undefined || redis.streak >= 200, TIMEOUT_MS);
await redis?.stop();

if (isRefused) await refusesRunningCluster();
await Promise.all([n1.stop(), n2.kill(), n3.stop()]);
await Promise.all([start(n1), start(n2)]);
await waitsForLastMember();
assert.deepEqual(await contentsOf(n1.address), expected);
if (isRefused) await refusesLastMember();
await start(n3);
await untilSwitched([n1, n2, n3]);
// A node that could not read its directory would have rejoined under a new id.
assert.deepEqual(JSON.parse(await run('members', '--json')), JSON.parse(members));
for (const { stderr } of [n1, n2, n3]) assert.doesNotMatch(stderr, /damaged|rebuilding/);
for (const address of addresses) assert.deepEqual(await contentsOf(address), expected);
await run('check');
print(`full stop: ${expected.length} sessions and ${(await redis?.verify()) ?? 0} Redis writes are on every node`);

await servesReleasedClients();
if (hasProxy) await withProxy(released, servesReleasedProxy);
await refusesReleasedJoiner();
await Promise.all([n1.stop(), n2.stop(), n3.stop()]);
await restoresBackup();

async function newNode(name: string): Promise<NodeProcess> {
  const node = new NodeProcess(name, join(cluster.directory, name), []);
  cluster.nodes.push(node);
  if (redisAddresses.size < 3) redisAddresses.set(node, `127.0.0.1:${await freePort()}`);
  return node;
}

function start(node: NodeProcess, executable?: string, flags: readonly string[] = []): Promise<void> {
  const address = redisAddresses.get(node);
  const listeners = ['--http', 'none', ...(address === undefined ? [] : ['--redis', address])];
  return node.start([...(executable === released && !hasListeners ? [] : listeners), ...flags], executable);
}

async function joinCluster(node: NodeProcess, executable?: string): Promise<void> {
  const seed = node === n1 ? [] : ['--join', n1.address];
  await start(node, executable, ['--name', node.name, '--listen', `127.0.0.1:${await freePort()}`, ...seed]);
}

async function run(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await holdfast([...args, ...nodeFlag]);
  assert.equal(code, 0, `holdfast ${args.join(' ')}: ${stdout}${stderr}`);
  return stdout;
}

async function write(from: number): Promise<void> {
  await using client = await releasedClient(addresses);
  const writes = Array.from({ length: SESSIONS }, async (_, i) => {
    const id = `session:${from + i}`;
    const data = { text: randomBytes(i % 20 ? 50 : 5_000).toString('hex') };
    await client.store(id, data, { ttlMs: 3_600_000, user: `u${i % 100}`, tags: ['t'] });
    if (i % 50 === 1) await client.delete(id);
  });
  await Promise.all(writes);
}

/** As the release's own client library reads them. */
async function contentsOf(address: string): Promise<string[]> {
  await using client = await releasedClient([address]);
  const sessions: string[] = [];
  for await (const { id, data, metadata } of client.loadAll({ tag: 't' }))
    sessions.push(JSON.stringify([id, data, metadata.createdAt, metadata.expiresAt, metadata.user]));
  return sessions.sort();
}

/** The hash of each file of the log and the engine, also of a converted one. */
async function dataOf({ dataDirectory }: NodeProcess): Promise<string[]> {
  const entries = await readdir(dataDirectory, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
  const hashes = paths
    .filter((path) => /^(log|engine)/.test(relative(dataDirectory, path)))
    .map(async (path) => `${path} ${hash('sha256', await readFile(path))}`);
  return (await Promise.all(hashes)).sort();
}

async function refusesRunningCluster(): Promise<void> {
  const refusal = /ended with exit 2.*older than 0\.6\.0.*through 0\.6\.0, or stop all members/s;
  await n3.stop();
  const before = await dataOf(n3);
  await assert.rejects(start(n3), refusal);
  assert.deepEqual(await dataOf(n3), before);
  await start(n3, released);
  assert.deepEqual(await contentsOf(n3.address), expected);
  await assert.rejects(joinCluster(await newNode('early')), refusal);
  assert.equal(await runReleased('members', '--json', ...nodeFlag), members);
  await assert.rejects(
    withProxy(current, (redis) => redis.get('key')),
    // A proxy cannot connect to the earlier build of 0.1.0 at all, so it cannot learn that it is too old.
    hasListeners ? /LOADING .*older than 0\.6\.0/ : /no node answered/,
  );
  print(
    'running cluster: an upgraded member, a new node and a proxy are refused, and the directory still opens in the release',
  );
}

async function withProxy<T>(executable: string, use: (redis: Redis) => Promise<T>): Promise<T> {
  await using proxy = new Program([process.execPath, executable, 'proxy', '--redis', '127.0.0.1:0', ...nodeFlag]);
  const [, address] = await proxy.printed(/^ready proxy (\S+)/m, TIMEOUT_MS);
  const redis = new Redis(`redis://${address}`, { enableReadyCheck: false, disableClientInfo: true });
  return await use(redis).finally(() => redis.disconnect());
}

async function servesReleasedProxy(redis: Redis): Promise<void> {
  const subscriber = redis.duplicate();
  await subscriber.subscribe('news');
  const message = once(subscriber, 'message', { signal: AbortSignal.timeout(TIMEOUT_MS) });
  await redis.publish('news', String(await redis.incr('proxied')));
  assert.deepEqual(await message.finally(() => subscriber.disconnect()), ['news', '1']);
  print('proxy: one of the release writes, publishes and subscribes');
}

async function waitsForLastMember(): Promise<void> {
  const status = async () => (await holdfast(['status', '--node', n1.address])).stderr;
  await until('status names the member', async () => /upgrade is waiting for n3/.test(await status()), TIMEOUT_MS);
  if (hasRowLayout) {
    await until('the log names the member', async () => /upgrade is waiting for n3/.test(n2.stderr), TIMEOUT_MS);
    const client = new Redis(`redis://${redisAddresses.get(n1)}`);
    await assert.rejects(client.incr('counter'), /waiting for n3/).finally(() => client.disconnect());
  }
}

async function refusesLastMember(): Promise<void> {
  // It never becomes ready.
  const outdated = start(n3, released).catch(() => {});
  for (const node of [n1, n2])
    await until(
      'the peer is refused',
      async () => /refused member n3 .*stop all members/.test(node.stderr),
      TIMEOUT_MS,
    );
  await using native = new Client({ nodes: [n1.address, n2.address], timeoutMs: TIMEOUT_MS });
  await native.store('late', 1);
  const { commitIndex } = await native.status();
  await sleep(3_000);
  const appliedIndex = (await native.status()).nodes.find(({ name }) => name === 'n3')?.appliedIndex ?? assert.fail();
  assert.ok(appliedIndex < commitIndex, 'the refused member still receives entries');
  await n3.kill();
  await outdated;
  print('missing member: it is refused when it returns with the release, and the log names it');
}

async function servesReleasedClients(): Promise<void> {
  for (const address of addresses) {
    await using client = await releasedClient([address]);
    await using watch = client.watch({ prefix: 'old:' });
    await watch.begin();
    await client.store('old:a', { visits: 1 }, { user: 'ann', ttlMs: 60_000 });
    await client.increment('old:a', 'visits', { by: 2 });
    await client.patch('old:a', { set: { name: 'Ann' } });
    await client.regenerate('old:a', 'old:b');
    assert.deepEqual((await client.get('old:b'))?.data, { visits: 3, name: 'Ann' });
    assert.equal((await watch.next()).value?.id, 'old:a');
    await client.deleteByUser('ann');
    assert.equal(await client.count({ prefix: 'old:' }), 0);
    await runReleased('store', 'command', `"${address}"`, '--node', address);
    assert.match(await runReleased('get', 'command', '--node', address), new RegExp(address));
  }
  for (const command of ['status', 'members', 'stats', 'list', 'check']) await runReleased(command, ...nodeFlag);
  print('clients: the library and the commands of the release work through every node');
}

async function refusesReleasedJoiner(): Promise<void> {
  const refusal = hasPeerProtocol ? /ended with exit 1.*a newer release/s : /ended with exit 1.*too old to join/s;
  await assert.rejects(joinCluster(await newNode('late'), released), refusal);
  assert.deepEqual(JSON.parse(await run('members', '--json')), JSON.parse(members));
  print('join: a node of the release is refused, and leaves no member behind');
}

async function restoresBackup(): Promise<void> {
  await using restored = await ClusterProcess.start(3, ['--http', 'none']);
  const { code, stderr } = await holdfast(['restore', backup, '--node', restored.addresses.join(',')]);
  assert.equal(code, 0, stderr);
  for (const address of restored.addresses) assert.deepEqual(await contentsOf(address), expected);
  for (const node of restored.nodes) assert.doesNotMatch(node.stderr, /upgrade|state machine version/);
  await using client = new Client({ nodes: restored.addresses });
  await client.check();
  print(`backup: a full and an incremental backup of the release restore ${expected.length} sessions into three nodes`);
}
