import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '@holdfast/client';
import { NodeProcess } from './cluster-process.ts';
import { freePorts } from './free-port.ts';
import { sleep, until } from './waiting.ts';

/** What is done to one node while all start; the others are just started. */
type Trouble = 'late' | 'restarted' | 'emptied';

export interface FoundingReport {
  readonly troubles: readonly string[];
  /** From the first start until the last node was ready. */
  readonly readyMs: number;
  /** Clusters that the nodes belong to, by their own word. */
  readonly clusters: readonly string[];
  /** Nodes that every one of them names as a member that is up. */
  readonly members: number;
}

const troubles: readonly Trouble[] = ['late', 'restarted', 'emptied'];
const troubleMsMax = 2_000;

/**
 * Starts nodes at once, all by the same `--join` and `--expect`, and makes trouble for one after the other meanwhile: a
 * third of them at most, so that whatever the others have agreed on has its majority.
 */
export async function foundAtOnce(directory: string, size: number, random: () => number): Promise<FoundingReport> {
  // Known before any node is started, as the names of machines are.
  const addresses = (await freePorts(size)).map((port) => `127.0.0.1:${port}`);
  const nodes = addresses.map((_, at) => new NodeProcess(`n${at + 1}`, join(directory, `n${at + 1}`), []));
  const flags = (at: number) => ['--listen', addresses[at] ?? '', '--join', addresses.join(','), '--expect', `${size}`];
  const first = Math.floor(random() * size);
  const count = Math.max(1, Math.floor(size / 3));
  const plans = nodes.map((_, at) => {
    const isTroubled = (at - first + size) % size < count;
    return isTroubled ? { trouble: troubles[Math.floor(random() * 3)], atMs: random() * troubleMsMax } : undefined;
  });
  const startedAtMs = performance.now();
  try {
    await Promise.all(
      nodes.map(async (node, at) => {
        const { trouble, atMs = 0 } = plans[at] ?? {};
        if (trouble !== 'late') {
          const started = node.start(flags(at));
          if (trouble === undefined) return started;
          // It may have been ready before its end, or not.
          started.catch(() => {});
        }
        await sleep(atMs);
        await node.kill();
        if (trouble === 'emptied') await rm(node.dataDirectory, { recursive: true, force: true });
        return node.start(flags(at));
      }),
    );
    const readyMs = performance.now() - startedAtMs;
    const told = plans.flatMap((plan, at) => (plan === undefined ? [] : [`n${at + 1} ${plan.trouble}`]));
    return { troubles: told, readyMs, ...(await membership(addresses)) };
  } finally {
    await Promise.all(nodes.map((node) => node.kill()));
  }
}

/** Once each node tells that all are up: a link may take a moment. After a while, whatever they tell. */
async function membership(addresses: readonly string[]): Promise<Pick<FoundingReport, 'clusters' | 'members'>> {
  const clients = addresses.map((address) => new Client({ nodes: [address], timeoutMs: 10_000 }));
  let seen = { clusters: [] as string[], members: 0 };
  const look = async () => {
    const told = await Promise.all(clients.map((client) => client.status()));
    const isMember = (address: string) =>
      told.every(({ nodes }) => nodes.some((node) => node.address === address && node.state === 'up'));
    seen = {
      clusters: [...new Set(told.map(({ clusterId }) => clusterId))],
      members: addresses.filter(isMember).length,
    };
    return seen.members === addresses.length;
  };
  try {
    await until('all are members', look, 20_000).catch(() => {});
    return seen;
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
}
