/** What a new client costs, and what becomes of a cluster when hundreds come at once. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '@holdfast/client';
import { ClientCrowd } from './client-crowd.ts';
import { ClusterProcess } from './cluster-process.ts';
import { cpuUsOf } from './cpu.ts';

const processes = 3;
/** Clients that come before those that are measured: both ends compile their code then. */
const warmUp = 100;

export interface ClientCost {
  readonly nodeMs: number;
  readonly clientMs: number;
}

/** Processor time of one node and of the clients' process for each of `count` new clients that read once. */
export async function costOfClients(count: number, link: 'direct' | 'libp2p'): Promise<ClientCost> {
  await using cluster = await ClusterProcess.start(1);
  await using crowd = await ClientCrowd.start(cluster.addresses);
  const nodeCpuMs = () => (cpuUsOf(cluster.nodes.map(({ pid }) => pid ?? 0)) ?? Number.NaN) / 1_000;
  await crowd.run({ what: 'open', count: warmUp, atOnce: 5, link });
  await sleep(500);
  const before = nodeCpuMs();
  const { cpuMs } = await crowd.run({ what: 'open', count, atOnce: 5, link });
  return { nodeMs: (nodeCpuMs() - before) / count, clientMs: cpuMs / count };
}

export interface Storm {
  /** Until the last of the clients was served, when all came at once. */
  readonly openedMs: number;
  readonly kills: readonly NodeKill[];
}

interface NodeKill {
  readonly killed: 'a follower' | 'the leader';
  /** Until every client had stored a session. */
  readonly servedMs: number;
  /** Another node was elected, though the leader was alive. */
  readonly isDeposed: boolean;
}

/** `count` clients in three processes, which prefer a node each, come at once; then nodes are killed under them. */
export async function stormOfClients(count: number): Promise<Storm> {
  await using cluster = await ClusterProcess.start(3);
  const crowds: ClientCrowd[] = [];
  try {
    for (let at = 0; at < processes; at += 1) {
      const { addresses } = cluster;
      crowds.push(await ClientCrowd.start([...addresses.slice(at), ...addresses.slice(0, at)]));
    }
    const each = Math.ceil(count / processes);
    const all = async (run: (crowd: ClientCrowd) => Promise<{ readonly tookMs: number }>) =>
      Math.max(...(await Promise.all(crowds.map(run))).map(({ tookMs }) => tookMs));
    const openedMs = await all((crowd) => crowd.run({ what: 'open', count: each, atOnce: each, link: 'direct' }));
    const kills: NodeKill[] = [];
    for (const killed of ['a follower', 'the leader'] as const) {
      // Twice: from the second write on a client has a connection to the leader too.
      for (let round = 0; round < 2; round += 1) await all((crowd) => crowd.run({ what: 'use' }));
      await sleep(1_000);
      const before = await statusOf(cluster);
      const victim = cluster.nodes.find(({ name }) => (name === before.leader) === (killed === 'the leader'));
      await victim?.kill();
      const servedMs = await all((crowd) => crowd.run({ what: 'use' }));
      const after = await statusOf(cluster);
      kills.push({ killed, servedMs, isDeposed: killed === 'a follower' && after.term !== before.term });
      await victim?.restart();
    }
    return { openedMs, kills };
  } finally {
    await Promise.all(crowds.map((crowd) => crowd[Symbol.asyncDispose]()));
  }
}

async function statusOf({ addresses }: ClusterProcess): Promise<Awaited<ReturnType<Client['status']>>> {
  await using client = new Client({ nodes: addresses });
  return await client.status();
}
