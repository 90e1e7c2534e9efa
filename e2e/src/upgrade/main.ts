/** A held rolling upgrade, a rollback, a second upgrade, the switch and poisonous inputs, all under load. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Client, isRequestError } from '@holdfast/client';
import { Redis } from 'ioredis';
import { freePort } from '../../../bench/src/free-port.ts';
import { AcknowledgedWriter, missingSessions } from '../acknowledged-writer.ts';
import { ClusterProcess, holdfast, NodeProcess } from '../cluster-process.ts';
import { poisons } from '../poison/inputs.ts';
import { print } from '../proofs/telling.ts';
import { until } from '../waiting.ts';
import { RedisWriter } from './redis-writer.ts';
import { isPrevious, released } from './release.ts';

const TIMEOUT_MS = 60_000;

assert.ok(isPrevious, 'only version 0.2.0 can be upgraded node by node: use the stress test full-stop');
const allParts = ['bootstrap', 'rollback', 'switch', 'poison'];
const parts = process.argv[3]?.split(',') ?? allParts;
assert.ok(
  parts.every((part) => allParts.includes(part)),
  `the parts are ${allParts.join(', ')}`,
);
if (parts.includes('bootstrap')) await bootstrapsBesideRelease();
await using cluster = await ClusterProcess.start(0);
const redisAddresses = new Map<NodeProcess, string>();
for (const name of ['n1', 'n2', 'n3']) {
  const node = new NodeProcess(name, join(cluster.directory, name), []);
  const joins = cluster.addresses.flatMap((address) => ['--join', address]);
  cluster.nodes.push(node);
  redisAddresses.set(node, `127.0.0.1:${await freePort()}`);
  await start(node, ['--name', name, '--listen', `127.0.0.1:${await freePort()}`, ...joins], released);
}
const members = await run('members', '--json');
await using admin = new Client({ nodes: cluster.addresses, timeoutMs: TIMEOUT_MS });
const native = new AcknowledgedWriter(cluster.addresses, 'native');
const redis = new RedisWriter([...redisAddresses.values()]);
native.start();
try {
  await progress();
  if (parts.includes('rollback')) {
    await roll('upgrade with hold', ['--hold-upgrade']);
    await until('status shows the hold', isHeld, TIMEOUT_MS);
    assert.match((await holdfast(['doctor', '--json', '--node', cluster.addresses.join(',')])).stdout, /upgrade-held/);
    await roll('rollback', [], released);
  }
  if (parts.includes('switch') || parts.includes('poison')) {
    await roll('upgrade held by one node', [], undefined, ['--hold-upgrade']);
    await until('status shows the hold', isHeld, TIMEOUT_MS);
    await releaseHold();
    await refusesRollback();
  }
  if (parts.includes('poison')) await survivesPoison();
} finally {
  await Promise.all([native.stop(), redis.stop()]);
}

/** Founders of both releases must compute the same first state. */
async function bootstrapsBesideRelease(): Promise<void> {
  for (const executables of [
    [released, undefined, undefined],
    [released, released, undefined],
  ]) {
    await using mixed = await ClusterProcess.start(0);
    const addresses: string[] = [];
    while (addresses.length < 3) addresses.push(`127.0.0.1:${await freePort()}`);
    const flags = ['--http', 'none', '--expect', '3', '--join', addresses.join(',')];
    mixed.nodes.push(...addresses.map((_, i) => new NodeProcess(`n${i}`, join(mixed.directory, `n${i}`), [])));
    await Promise.all(
      mixed.nodes.map((node, i) => node.start(['--listen', addresses[i] ?? '', ...flags], executables[i])),
    );
    await using client = new Client({ nodes: addresses.slice(2), leaderWrites: false, timeoutMs: TIMEOUT_MS });
    // Such a key needs version 3.
    await client.store('k'.repeat(1_000), 1);
    const { code, stderr } = await holdfast(['check', '--node', addresses.join(',')]);
    assert.equal(code, 0, stderr);
    assert.doesNotMatch(mixed.nodes[2]?.stderr ?? assert.fail(), /upgrade|state machine version/);
  }
  print('bootstrap: clusters of both releases start at version 3');
}

function start(node: NodeProcess, flags: readonly string[], executable?: string): Promise<void> {
  return node.start(['--http', 'none', '--redis', redisAddresses.get(node) ?? '', ...flags], executable);
}

async function run(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await holdfast([...args, '--node', cluster.addresses.join(',')]);
  assert.equal(code, 0, `holdfast ${args.join(' ')}: ${stdout}${stderr}`);
  return stdout;
}

async function isHeld(): Promise<boolean> {
  return (await run('status', '--json')).includes('upgrade-held');
}

async function progress(): Promise<void> {
  await native.acknowledge(50, TIMEOUT_MS);
  redis.streak = 0;
  await until('every node accepts every kind of Redis write', async () => redis.streak >= 50, TIMEOUT_MS);
}

/** Restarts each node in turn. One is killed, so that one release also replays the log of the other. */
async function roll(phase: string, flags: readonly string[], executable?: string, flagsOfN1 = flags): Promise<void> {
  for (const node of cluster.nodes) {
    await (node.name === 'n2' ? node.kill() : node.stop());
    if (executable === released) {
      const { code, stderr } = await holdfast(['downgrade', '--data', node.dataDirectory]);
      assert.equal(code, 0, stderr);
    }
    await start(node, node.name === 'n1' ? flagsOfN1 : flags, executable);
    await progress();
    // Both releases lead a mixed cluster, and compute the same state.
    if (node.name === 'n2') await leadBy(2);
    if (node.name === 'n1') await leadBy(3);
    await progress();
    await check();
  }
  await verify(phase);
}

async function releaseHold(): Promise<void> {
  const isLogged = ({ stderr }: NodeProcess) => stderr.includes('switched to state machine version 4');
  assert.equal(cluster.nodes.some(isLogged), false);
  const holder = cluster.nodes[0] ?? assert.fail();
  await holder.stop();
  await start(holder, []);
  for (const node of cluster.nodes) await until(`${node.name} logs the switch`, async () => isLogged(node), TIMEOUT_MS);
  assert.equal(await isHeld(), false);
  await progress();
  await check();
  await verify('switch');
}

async function leadBy(nodeId: number): Promise<void> {
  await admin.execute({ type: 'step-down', to: nodeId });
}

async function check(): Promise<void> {
  const { equal, nodes } = await admin.check();
  assert.ok(equal && nodes.every(({ shardHashes }) => shardHashes !== null), JSON.stringify(nodes));
}

async function verify(phase: string): Promise<void> {
  const ids = [...native.ids];
  for (const address of cluster.addresses) assert.deepEqual(await missingSessions(address, ids), []);
  // A node that could not read its directory would have rejoined under a new id.
  assert.equal(await run('members', '--json'), members);
  for (const { stderr } of cluster.nodes) assert.doesNotMatch(stderr, /damaged/);
  print(`${phase}: ${ids.length} native and ${await redis.verify()} Redis writes acknowledged, all on every node`);
}

async function refusesRollback(): Promise<void> {
  const [node] = cluster.nodes;
  assert.ok(node);
  await node.stop();
  assert.match((await holdfast(['downgrade', '--data', node.dataDirectory])).stderr, /has switched/);
  await assert.rejects(start(node, [], released), /ended with exit 1.*version 4/s);
  await start(node, []);
  await progress();
  await verify('rollback refused after the switch');
}

/** Sends a follower the inputs that stop version 0.2.0. */
async function survivesPoison(): Promise<void> {
  const leader = await cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader) ?? assert.fail();
  const { address } = follower;
  await using client = new Client({ nodes: [address], leaderWrites: false, timeoutMs: TIMEOUT_MS });
  const redis = new Redis(`redis://${redisAddresses.get(follower)}`);
  using _ = { [Symbol.dispose]: () => redis.disconnect() };
  for (const [name, { prepare, trigger }] of Object.entries(poisons)) {
    await prepare({ client, redis, address });
    await trigger({ client, redis, address }).catch((error: unknown) => {
      if (name !== 'increments' || !isRequestError(error) || error.code !== 'TOO_LARGE') throw error;
    });
    await progress();
    await check();
  }
  await verify('poisonous inputs after the switch');
}
