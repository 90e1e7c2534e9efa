/**
 * A rolling upgrade, a rollback and a second upgrade, all under load. The part `v10` starts from the previous release's
 * state machine version, which is also this one's. `v9` to `v3` start from clusters that it holds at earlier ones, and end
 * with the switch. The part `proxies` follows the manual.
 */
import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { MACHINE_VERSION_MAX, sinceVersion } from '../../../packages/protocol/src/machine-versions.ts';
import { PREVIOUS_VERSION } from '../../../packages/sessions/src/versions.ts';
import { unpackArchive } from '../../../test-kit/src/archive.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, holdfast, NodeProcess } from '../cluster-process.ts';
import { print } from '../stress-tests/output.ts';
import { endsWithReason } from './actors.ts';
import { refusesLimitPrefix, servesLimitPrefix } from './limit-prefix.ts';
import { LoadedCluster, TIMEOUT_MS, untilSwitched } from './loaded-cluster.ts';
import { refusesPolicies, servesPolicies } from './policies.ts';
import { isPrevious, released } from './release.ts';
import { refusesStreams, servesStreams } from './streams.ts';
import { upgradesWithProxies } from './with-proxies.ts';

const HOLD = ['--hold-upgrade'];
/** A release bootstraps a cluster only at its own version, so earlier versions begin with a directory of their release. */
const fixtures: Readonly<Record<number, string>> = {
  3: 'second-release',
  4: 'third-release',
  5: 'fourth-release',
  6: 'sixth-release',
  7: 'seventh-release',
  8: 'eighth-release',
  9: 'tenth-release',
};

assert.ok(isPrevious, 'only version 0.11.0 can be upgraded node by node: use the stress test full-stop');
const versions = [PREVIOUS_VERSION, ...Object.keys(fixtures).map(Number).reverse()];
const parts: Readonly<Record<string, () => Promise<void>>> = {
  bootstrap: bootstrapsBesideRelease,
  proxies: upgradesWithProxies,
  ...Object.fromEntries(versions.map((version) => [`v${version}`, () => upgradesFrom(version)])),
};
for (const name of process.argv[3]?.split(',') ?? Object.keys(parts))
  await (parts[name] ?? assert.fail(`the parts are ${Object.keys(parts).join(', ')}`))();

/** Checks that the cluster serves the features of this state machine version, and refuses those of later ones. */
async function checkVersion(cluster: LoadedCluster, processes: ClusterProcess, version: number): Promise<void> {
  const listeners = processes.nodes.map((node) => cluster.redisAddress(node));
  if (version >= sinceVersion.streams) await servesStreams(listeners);
  else for (const address of listeners) await refusesStreams(address);
  await (version >= sinceVersion.limitPrefix ? servesLimitPrefix : refusesLimitPrefix)(processes.addresses);
  await (version >= sinceVersion.policies ? servesPolicies : refusesPolicies)(processes.addresses, listeners);
  await endsWithReason(processes.addresses, version >= sinceVersion.actors);
}

/** Initial members of both releases must compute the same first state. */
async function bootstrapsBesideRelease(): Promise<void> {
  for (const oldNodes of [1, 2]) {
    await using mixed = await ClusterProcess.start(0);
    const addresses: string[] = [];
    while (addresses.length < 3) addresses.push(`127.0.0.1:${await freePort()}`);
    const flags = (i: number) => ['--listen', addresses[i] ?? '', '--http', 'none'];
    const bootstrap = ['--expect', '3', '--join', addresses.join(',')];
    mixed.nodes.push(...addresses.map((_, i) => new NodeProcess(`n${i}`, join(mixed.directory, `n${i}`), [])));
    await Promise.all(
      mixed.nodes.map((node, i) => node.start([...flags(i), ...bootstrap], i < oldNodes ? released : undefined)),
    );
    await using client = new Client({ nodes: addresses.slice(2), leaderWrites: false, timeoutMs: TIMEOUT_MS });
    await client.store('a', 1);
    assert.ok((await client.check()).equal);
    for (const { stderr } of mixed.nodes) assert.doesNotMatch(stderr, /switched to/);
    for (const [i, node] of mixed.nodes.slice(0, oldNodes).entries()) {
      await node.stop();
      await node.start(flags(i));
    }
    assert.ok((await client.check()).equal);
  }
  print('bootstrap: nodes of both releases form a cluster together, and agree on its state');
}

async function upgradesFrom(version: number): Promise<void> {
  await using processes = await ClusterProcess.start(0);
  if (version !== PREVIOUS_VERSION) {
    const archive = new URL(`../../../packages/backup/test/fixtures/${fixtures[version]}.json.br`, import.meta.url);
    await unpackArchive(archive, processes.directory);
    await rename(join(processes.directory, 'plain'), join(processes.directory, 'n1'));
  }
  await using cluster = await LoadedCluster.start(processes, HOLD, released);
  const [n1, n2, n3] = processes.nodes;
  assert.ok(n1 && n2 && n3);
  const verify = async (phase: string) => print(`version ${version}, ${phase}: ${await cluster.verify()}`);
  const isHeld = async () =>
    (await cluster.run('status', '--json')).includes(`held at state machine version ${version}`);

  /** One node is killed, so that each release also replays the log of the other. */
  const replace = async (node: NodeProcess, flags: readonly string[], executable?: string): Promise<void> => {
    if (node !== n2) await cluster.run('drain', node.name, '--timeout', '1m');
    await (node === n2 ? node.kill() : node.stop());
    assert.doesNotMatch(node.stderr, /switched to/);
    if (executable === released) {
      const { code, stderr } = await holdfast(['downgrade', '--data', node.dataDirectory]);
      assert.equal(code, 0, stderr);
      assert.match(stderr, new RegExp(`at state machine version ${version};`));
      assert.equal(stderr.includes('--hold-upgrade'), version < PREVIOUS_VERSION);
    }
    await cluster.start(node, flags, executable);
    // Both releases lead a mixed cluster, and compute the same state.
    if (node !== n3) await cluster.leadBy(node === n1 ? n3 : n2);
  };

  await replace(n1, HOLD);
  await cluster.catchUp(n1, HOLD);
  await replace(n2, HOLD);
  await cluster.catchUp(n3, HOLD, released);
  await endsWithReason(processes.addresses, version >= sinceVersion.actors);
  await verify('each release catches up from the log and from a snapshot of the other');
  await replace(n3, HOLD);
  await checkVersion(cluster, processes, version);
  await verify('upgrade');

  for (const node of [n1, n2, n3]) await replace(node, HOLD, released);
  await endsWithReason(processes.addresses, version >= sinceVersion.actors);
  await verify('rollback');

  for (const node of [n1, n2, n3]) await replace(node, node === n1 ? HOLD : []);
  await verify('second upgrade');
  if (version === MACHINE_VERSION_MAX) return;

  await until('status shows the hold of one node', isHeld, TIMEOUT_MS);
  assert.match((await holdfast(['doctor', '--json', '--node', n1.address])).stdout, /upgrade-held/);
  for (const { stderr } of [n1, n2, n3]) assert.doesNotMatch(stderr, /switched to/);
  await n1.stop();
  // Only the end of a node's output is kept, and the load's audit records soon displace the message of the switch.
  await Promise.all([cluster.start(n1, []), untilSwitched(processes.nodes)]);
  assert.equal(await isHeld(), false);
  await checkVersion(cluster, processes, MACHINE_VERSION_MAX);
  await cluster.settle();
  await verify('switch');

  await n1.stop();
  await cluster.start(n1, [], released);
  await verify('a rollback after the switch');
}
