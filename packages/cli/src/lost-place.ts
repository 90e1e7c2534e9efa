import { setTimeout } from 'node:timers/promises';
import { problemOf } from '@holdfast/protocol';
import type { Io, NodeSettings, OwnClientSettings, SessionClient, StartedNode } from './io.ts';

const TIMEOUT_MS = 10_000;
const AGAIN_MS = 1_000;

/**
 * Lets a node that came without data vote in the place of the member of its name, once that one is down: where names are
 * given out once, as to the pods of a StatefulSet, nobody else can come back under it. Resolves when there is nothing left
 * to do, or `signal` aborts.
 */
export async function takeLostPlace(
  io: Io,
  node: StartedNode,
  { log, token }: OwnClientSettings,
  signal: AbortSignal,
): Promise<void> {
  const client = await io.connect({ nodes: [node.address], timeoutMs: TIMEOUT_MS, token });
  // What is asked at that moment must not hold up the stop.
  signal.addEventListener('abort', () => void client.close(), { once: true });
  while (!signal.aborted && !(await isSettled(client, node, log))) {
    await setTimeout(AGAIN_MS, undefined, { signal }).catch(() => {});
  }
  await client.close();
}

/** Whether there is nothing left to do. */
async function isSettled(
  client: SessionClient,
  { name, peerId }: StartedNode,
  log: NodeSettings['log'],
): Promise<boolean> {
  try {
    const { items } = await client.execute<'members'>({ type: 'members' });
    const own = items.findLast((member) => member.peerId === peerId);
    const lost = items.find((member) => member.name === name && member.peerId !== peerId && member.role === 'voter');
    // Without another of its name, it begins to vote by itself.
    if (own?.role !== 'learner' || lost === undefined) return true;
    const { nodes } = await client.execute<'status'>({ type: 'status' });
    if (nodes.find((one) => one.peerId === lost.peerId)?.state !== 'down') return false;
    await client.execute<'replace-member'>({ type: 'replace-member', oldId: lost.nodeId, newId: own.nodeId });
    log('warn', 'this node replaced a lost voter', { name, lost: lost.nodeId, node: own.nodeId });
    return true;
  } catch (error) {
    // It has not caught up, or there is no majority.
    log('debug', 'this node is not a voter yet', { problem: problemOf(error) });
    return false;
  }
}
