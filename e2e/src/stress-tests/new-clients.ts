/** What a new client costs, and what becomes of a cluster when hundreds come at once. */
import { Client } from '@holdfast/client';
import { sleep } from '../../../test-kit/src/waiting.ts';
import type { Done, Task, Transport } from '../client-crowd-main.ts';
import { ClusterProcess, rotations } from '../cluster-process.ts';
import { cpuUsOf } from '../cpu.ts';
import { ForkedModule } from '../program.ts';
import { assertSpeed } from './criteria.ts';
import { print, seconds } from './output.ts';

/** Many clients in a process of their own, which exits if one of them is not served. */
type Crowd = ForkedModule<Task, Done>;

function startCrowd(addresses: readonly string[]): Promise<Crowd> {
  return ForkedModule.start(new URL('../client-crowd-main.ts', import.meta.url), addresses);
}

export async function proveNewClients(clients: number): Promise<void> {
  const { nodeMs, clientMs } = await costOfClients(clients, 'direct');
  await costOfClients(clients, 'libp2p');
  await stormOfClients(clients);
  assertSpeed(nodeMs <= 4 && clientMs <= 10, 'a new client takes too much CPU time');
}

/** Processor time of one node and of the clients' process for each of `count` new clients that read once. */
async function costOfClients(count: number, transport: Transport): Promise<{ nodeMs: number; clientMs: number }> {
  await using cluster = await ClusterProcess.start(1);
  await using crowd = await startCrowd(cluster.addresses);
  const nodeCpuMs = () => (cpuUsOf(cluster.nodes.map(({ pid }) => pid ?? 0)) ?? Number.NaN) / 1_000;
  // These come before those that are measured: both ends compile their code then.
  await crowd.request({ what: 'open', count: Math.ceil(count / 3), atOnce: 5, transport });
  await sleep(500);
  const before = nodeCpuMs();
  const { cpuMs } = await crowd.request({ what: 'open', count, atOnce: 5, transport });
  const [nodeMs, clientMs] = [(nodeCpuMs() - before) / count, cpuMs / count];
  print(`CPU time for each new client, ${transport}: node ${nodeMs.toFixed(1)} ms, client ${clientMs.toFixed(1)} ms`);
  return { nodeMs, clientMs };
}

/** `count` clients in three processes, which prefer a node each, come at once; then nodes are killed under them. */
async function stormOfClients(count: number): Promise<void> {
  await using cluster = await ClusterProcess.start(3);
  await using observer = new Client({ nodes: cluster.addresses, timeoutMs: 60_000 });
  const crowds = await Promise.all(rotations(cluster.addresses).map(startCrowd));
  const slowestMs = async (task: Task) =>
    Math.max(...(await Promise.all(crowds.map((crowd) => crowd.request(task)))).map(({ tookMs }) => tookMs));
  try {
    const each = Math.ceil(count / crowds.length);
    const openedMs = await slowestMs({ what: 'open', count: each, atOnce: each, transport: 'direct' });
    print(`${count} clients at once: all served after ${seconds(openedMs)}`);
    assertSpeed(openedMs <= 5_000, 'that is too slow');
    for (const killed of ['a follower', 'the leader'] as const) {
      // Twice: from the second write on a client has a connection to the leader too.
      for (let round = 0; round < 2; round += 1) await slowestMs({ what: 'use' });
      await sleep(1_000);
      const { leader, term } = await observer.status();
      const victim = cluster.nodes.find(({ name }) => (name === leader) === (killed === 'the leader'));
      await victim?.kill();
      const servedMs = await slowestMs({ what: 'use' });
      print(`${killed} killed: all served after ${seconds(servedMs)}`);
      assertSpeed(servedMs <= 2_000, 'that is too slow');
      assertSpeed(killed === 'the leader' || (await observer.status()).term === term, 'the leader was deposed');
      await victim?.restart();
    }
  } finally {
    await Promise.all(crowds.map((crowd) => crowd.kill()));
  }
}
