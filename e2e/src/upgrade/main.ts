/**
 * A rolling upgrade from the previous release under load. The part `held` rolls it back, repeats it and then switches.
 * The part `proxies` follows the manual, `leases` looks for stale reads, and `bootstrap` forms a cluster of both releases.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { MACHINE_VERSION_MAX } from '../../../packages/protocol/src/machine-versions.ts';
import { PREVIOUS_VERSION } from '../../../packages/sessions/src/versions.ts';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, holdfast, NodeProcess } from '../cluster-process.ts';
import { print } from '../stress-tests/output.ts';
import { endsWithReason } from './actors.ts';
import { LoadedCluster, TIMEOUT_MS, untilSwitched } from './loaded-cluster.ts';
import { servesPolicies } from './policies.ts';
import { released } from './release.ts';
import { servesStreams } from './streams.ts';
import { upgradesWithLeases } from './with-leases.ts';
import { upgradesWithProxies } from './with-proxies.ts';

const HOLD = ['--hold-upgrade'];

const parts: Readonly<Record<string, () => Promise<void>>> = {
  bootstrap: bootstrapsBesideRelease,
  held: holdsAndSwitches,
  leases: upgradesWithLeases,
  proxies: upgradesWithProxies,
};
for (const name of process.argv[3]?.split(',') ?? Object.keys(parts))
  await (parts[name] ?? assert.fail(`the parts are ${Object.keys(parts).join(', ')}`))();

/** Uses features that the writers do not, through every node. */
async function checkFeatures(cluster: LoadedCluster, processes: ClusterProcess): Promise<void> {
  const listeners = processes.nodes.map((node) => cluster.redisAddress(node));
  await servesStreams(listeners);
  await servesPolicies(processes.addresses, listeners);
  await endsWithReason(processes.addresses);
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
    await untilSwitched(mixed.nodes);
    assert.ok((await client.check()).equal);
  }
  print('bootstrap: nodes of both releases form a cluster together, and agree on its state');
}

async function holdsAndSwitches(): Promise<void> {
  await using processes = await ClusterProcess.start(0);
  await using cluster = await LoadedCluster.start(processes, HOLD, released);
  const [n1, n2, n3] = processes.nodes;
  assert.ok(n1 && n2 && n3);
  const verify = async (phase: string) => print(`held, ${phase}: ${await cluster.verify()}`);
  const isHeld = async () =>
    (await cluster.run('status', '--json')).includes(`held at state machine version ${PREVIOUS_VERSION}`);

  /** One node is killed, so that each release also replays the log of the other. */
  const replace = async (node: NodeProcess, flags: readonly string[], executable?: string): Promise<void> => {
    if (node !== n2) await cluster.run('drain', node.name, '--timeout', '1m');
    await (node === n2 ? node.kill() : node.stop());
    assert.doesNotMatch(node.stderr, /switched to/);
    if (executable === released) {
      const { code, stderr } = await holdfast(['downgrade', '--data', node.dataDirectory]);
      assert.equal(code, 0, stderr);
      assert.match(stderr, new RegExp(`at state machine version ${PREVIOUS_VERSION};`));
    }
    await cluster.start(node, flags, executable);
    // Both releases lead a mixed cluster, and compute the same state.
    if (node !== n3) await cluster.leadBy(node === n1 ? n3 : n2);
  };

  await replace(n1, HOLD);
  await cluster.catchUp(n1, HOLD);
  await replace(n2, HOLD);
  await cluster.catchUp(n3, HOLD, released);
  await endsWithReason(processes.addresses);
  await verify('each release catches up from the log and from a snapshot of the other');
  await replace(n3, HOLD);
  await checkFeatures(cluster, processes);
  await verify('upgrade');

  for (const node of [n1, n2, n3]) await replace(node, HOLD, released);
  await endsWithReason(processes.addresses);
  await verify('rollback');

  for (const node of [n1, n2, n3]) await replace(node, node === n1 ? HOLD : []);
  await verify('second upgrade');

  await until('status shows the hold of one node', isHeld, TIMEOUT_MS);
  assert.match((await holdfast(['doctor', '--json', '--node', n1.address])).stdout, /upgrade-held/);
  for (const { stderr } of [n1, n2, n3]) assert.doesNotMatch(stderr, /switched to/);
  await n1.stop();
  // Only the end of a node's output is kept, and the load's audit records soon displace the message of the switch.
  await Promise.all([cluster.start(n1, []), untilSwitched(processes.nodes)]);
  assert.equal(await isHeld(), false);
  await checkFeatures(cluster, processes);
  await cluster.settle();
  await verify('switch');

  await n1.stop();
  const refused = await holdfast(['downgrade', '--data', n1.dataDirectory]);
  assert.match(refused.stderr, /which the previous release cannot run/);
  const newest = new RegExp(`ended with exit 1.*version ${MACHINE_VERSION_MAX}`, 's');
  await assert.rejects(cluster.start(n1, [], released), newest);
  await cluster.start(n1, []);
  await verify('a refused rollback after the switch');
}
