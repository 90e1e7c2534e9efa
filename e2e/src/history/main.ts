/** Shows that the history of ended sessions outlasts snapshots and replaced nodes. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryDirectory } from '../../../test-kit/src/temporary-directory.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { ClusterProcess, type NodeProcess } from '../cluster-process.ts';
import { segmentsOf } from '../log-trimming.ts';
import { print } from '../stress-tests/output.ts';
import { sampleValue } from '../workload.ts';
import { Logouts, USER_PREFIX } from './logouts.ts';

const FLAGS = ['--log-keep-size', '1M', '--log-level', 'info'];
const COPIED = 'copied the history of ended sessions';
const FILLER_BYTES = 500_000;
const FILLERS_MAX = 1_000;

/** Writes until the other nodes have none of their present log, so that this one will need a snapshot. */
async function outrun(cluster: ClusterProcess, node: NodeProcess, { client }: Logouts): Promise<void> {
  const others = cluster.nodes.filter((other) => other !== node);
  const segments = async (): Promise<string[]> => {
    const lists = others.map(async (it) => (await segmentsOf(it.dataDirectory)).map((name) => `${it.name}/${name}`));
    return (await Promise.all(lists)).flat();
  };
  const present = await segments();
  for (let fillers = 0; (await segments()).some((name) => present.includes(name)); fillers += 1) {
    assert.ok(fillers < FILLERS_MAX, 'the log is not trimmed');
    await client.store('filler', sampleValue(fillers, FILLER_BYTES));
  }
}

/** A session ends while the node is stopped. */
async function restartBySnapshot(cluster: ClusterProcess, node: NodeProcess, logouts: Logouts): Promise<void> {
  await node.stop();
  await logouts.next();
  await outrun(cluster, node, logouts);
  await node.start();
}

/** Empties the node's directory except for its key, with which it replaces its former self. */
async function replace(cluster: ClusterProcess, node: NodeProcess, logouts: Logouts, flags: string[]): Promise<void> {
  await node.kill();
  const keyFile = join(node.dataDirectory, 'peer.key');
  const key = await readFile(keyFile);
  await rm(node.dataDirectory, { recursive: true });
  await mkdir(node.dataDirectory);
  await writeFile(keyFile, key, { mode: 0o600 });
  await outrun(cluster, node, logouts);
  const joins = cluster.nodes.flatMap((other) => (other === node ? [] : ['--join', other.address]));
  await node.start(['--name', node.name, '--listen', node.address, ...joins, ...flags]);
}

async function assertNoneLost(cluster: ClusterProcess, logouts: Logouts, step: string): Promise<void> {
  const [firstCreatedAt = 0] = logouts.ended.values();
  for (const node of cluster.nodes) {
    const { missing, completeSince } = await logouts.compare(node);
    assert.equal(missing.length, 0, `${node.name} lacks endings after ${step}`);
    assert.ok(completeSince <= firstCreatedAt, `${node.name} reports a gap after ${step}`);
  }
  print(`${step}: every node lists each of ${logouts.ended.size} endings once`);
}

async function assertEncrypted({ nodes }: ClusterProcess): Promise<void> {
  for (const node of nodes) {
    await node.stop();
    for (const entry of await readdir(node.dataDirectory, { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name);
      if (entry.isFile()) assert.ok(!(await readFile(path)).includes(USER_PREFIX), `${path} names a user`);
    }
  }
}

async function proveRolling(): Promise<void> {
  await using scratch = await temporaryDirectory();
  const keys = join(scratch.path, 'keys');
  await writeFile(keys, randomBytes(32).toString('hex'), { mode: 0o600 });
  const flags = [...FLAGS, '--encryption-key-file', keys];
  await using cluster = await ClusterProcess.start(3, flags);
  await using logouts = new Logouts(cluster.addresses);
  await logouts.next();
  const hasCopied = (node: NodeProcess) =>
    until(`${node.name} copies its gap`, async () => node.stderr.includes(COPIED));
  for (const node of cluster.nodes) await restartBySnapshot(cluster, node, logouts);
  await assertNoneLost(cluster, logouts, 'a rolling restart');
  // Only a snapshot leaves a gap to copy.
  await Promise.all(cluster.nodes.map(hasCopied));
  for (const node of cluster.nodes) await replace(cluster, node, logouts, flags);
  await assertNoneLost(cluster, logouts, 'the replacement of all nodes');
  await Promise.all(cluster.nodes.map(hasCopied));

  await logouts.stop();
  await assertEncrypted(cluster);
  await Promise.all(cluster.nodes.map((node) => node.start()));
  await assertNoneLost(cluster, logouts, 'a stop of all nodes, whose files name no user');

  // Each node turns the history on again while the next ones still have theirs.
  for (const node of cluster.nodes) {
    await node.stop();
    await node.start([...flags, '--history-retention', '0']);
    await node.stop();
    await node.start();
    if (node !== cluster.nodes.at(-1)) await assertNoneLost(cluster, logouts, `the erasure on ${node.name} alone`);
  }
  for (const node of cluster.nodes) assert.equal((await logouts.compare(node)).listed.size, 0);
  print('the erasure on each node in turn: no ending was copied back');
}

await proveRolling();
