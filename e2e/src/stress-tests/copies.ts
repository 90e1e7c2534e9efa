import assert from 'node:assert/strict';
import { cp, mkdtemp, rename } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { freePort } from '../../../test-kit/src/free-port.ts';
import { until } from '../../../test-kit/src/waiting.ts';
import { AcknowledgedWriter, assertStored } from '../acknowledged-writer.ts';
import { ClusterProcess, NodeProcess } from '../cluster-process.ts';
import { Pace } from '../pace.ts';
import { isSmoke } from './criteria.ts';
import { print } from './output.ts';

const FLAGS = ['--http', 'none'];

export async function proveCopies(rounds: number): Promise<void> {
  await using cluster = await ClusterProcess.start(3, FLAGS);
  await using writer = new AcknowledgedWriter(cluster.addresses, 'production', new Pace()).start();
  for (let round = 0; round < rounds; round += 1) {
    await restartBesideCopies(cluster, cluster.nodes.slice(round % 3).slice(0, 1), writer);
    if (!isSmoke) await restartBesideCopies(cluster, cluster.nodes, writer);
  }
  await writer.stop();
  await moveAll(cluster);
  await replaceDisk(cluster);
  await assertStored(cluster.addresses, writer.ids);
  print(`all ${writer.ids.length} acknowledged writes are on every node`);
}

async function restartBesideCopies(
  cluster: ClusterProcess,
  originals: readonly NodeProcess[],
  writer: AcknowledgedWriter,
): Promise<void> {
  await writer.acknowledge(50);
  const before = await membersOf(cluster);
  const staging = await mkdtemp(join(cluster.directory, 'staging-'));
  const addresses = await Promise.all(originals.map(newAddress));
  const copies: NodeProcess[] = [];
  for (const [i, original] of originals.entries()) {
    const directory = join(staging, original.name);
    // Like a volume snapshot.
    original.freeze();
    await cp(original.dataDirectory, directory, { recursive: true, filter: (path) => basename(path) !== 'lock' });
    original.thaw();
    const flags = [...FLAGS, '--listen', addresses[i] ?? '', '--join', addresses.join(',')];
    copies.push(new NodeProcess(original.name, directory, flags));
  }
  let starts = 0;
  const startCopies = async () => {
    await Promise.all(copies.map((copy) => assert.rejects(copy.start(), /ended with exit 7:.*is a copy/s)));
    starts += copies.length;
  };
  try {
    await startCopies();
    for (const node of isSmoke ? originals : cluster.nodes) {
      await Promise.all([node.stop(), startCopies()]);
      await startCopies();
      await Promise.all([node.start(), startCopies()]);
      await writer.acknowledge(50);
    }
  } finally {
    await Promise.all(copies.map((copy) => copy.kill()));
  }
  assert.deepEqual(await membersOf(cluster), before);
  print(
    `${copies.length} of 3 directories copied: ${starts} starts refused during a rolling restart, members unchanged`,
  );
}

async function moveAll(cluster: ClusterProcess): Promise<void> {
  const before = await membersOf(cluster);
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  const addresses = await Promise.all(cluster.nodes.map(newAddress));
  const [forgotten] = cluster.nodes;
  assert.ok(forgotten);
  for (const [i, { name, dataDirectory }] of cluster.nodes.entries()) {
    await cp(dataDirectory, `${dataDirectory}-moved`, { recursive: true });
    const flags = [...FLAGS, '--name', name, '--listen', addresses[i] ?? '', '--join', addresses.join(',')];
    cluster.nodes[i] = new NodeProcess(name, `${dataDirectory}-moved`, flags);
  }
  await Promise.all(cluster.nodes.map((node) => node.start()));
  // A node lists the members from its local state, which may lag.
  const hasMoved = async () => (await membersOf(cluster)).every(({ address }, i) => address === addresses[i]);
  await until('the new addresses are listed', hasMoved);
  const oldMachine = forgotten.start([...FLAGS, '--join', addresses.join(',')]);
  await assert.rejects(oldMachine, /is a copy/).finally(() => forgotten.kill());
  assert.deepEqual(
    await membersOf(cluster),
    before.map((member, i) => ({ ...member, address: addresses[i] })),
  );
  print('all nodes moved to new addresses with their ids; a directory left behind is refused');
}

async function replaceDisk(cluster: ClusterProcess): Promise<void> {
  const node = cluster.nodes[2];
  assert.ok(node);
  await node.kill();
  await rename(node.dataDirectory, `${node.dataDirectory}-lost`);
  await cp(join(`${node.dataDirectory}-lost`, 'peer.key'), join(node.dataDirectory, 'peer.key'));
  await node.start();
  const isReplaced = async () => (await membersOf(cluster)).map(({ nodeId }) => nodeId).join() === '1,2,4';
  await until('the new disk replaces the lost one', isReplaced);
  print('a node with an empty disk and its old peer.key replaced itself');
}

async function newAddress(): Promise<string> {
  return `127.0.0.1:${await freePort()}`;
}

async function membersOf(cluster: ClusterProcess): Promise<{ nodeId: number; address: string }[]> {
  return JSON.parse(await cluster.run('members', '--json')).items;
}
