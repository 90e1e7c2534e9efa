import { setTimeout } from 'node:timers/promises';
import { problemOf } from '@holdfast/protocol';
import type { Io, NodeSettings, OwnClientSettings, SessionClient, StartedNode } from './io.ts';

const TIMEOUT_MS = 10_000;
const AGAIN_MS = 1_000;

/**
 * Lets a node that joined without data replace the voter of the same name, once that voter is down. This is safe where
 * only one process at a time has a name, as in a StatefulSet, because the old voter cannot return. Resolves when
 * nothing is left to do, or `signal` aborts.
 */
export async function replaceLostVoter(
  io: Io,
  node: StartedNode,
  { log, token }: OwnClientSettings,
  signal: AbortSignal,
): Promise<void> {
  const client = await io.connect({ nodes: [node.address], timeoutMs: TIMEOUT_MS, token });
  // A request in flight must not delay the shutdown.
  signal.addEventListener('abort', () => void client.close(), { once: true });
  while (!signal.aborted && !(await isSettled(client, node, log))) {
    await setTimeout(AGAIN_MS, undefined, { signal }).catch(() => {});
  }
  await client.close();
}

/** Tries the replacement once. Returns true if it succeeded or is not needed. */
async function isSettled(
  client: SessionClient,
  { name, peerId }: StartedNode,
  log: NodeSettings['log'],
): Promise<boolean> {
  try {
    const { items } = await client.execute<'members'>({ type: 'members' });
    const own = items.findLast((member) => member.peerId === peerId);
    const lost = items.find((member) => member.name === name && member.peerId !== peerId && member.role === 'voter');
    // Only a learner that shares a voter's name needs a replacement. Any other learner is promoted automatically.
    if (own?.role !== 'learner' || lost === undefined) return true;
    const { nodes } = await client.execute<'status'>({ type: 'status' });
    if (nodes.find((one) => one.peerId === lost.peerId)?.state !== 'down') return false;
    await client.execute<'replace-member'>({ type: 'replace-member', oldId: lost.nodeId, newId: own.nodeId });
    log('warn', 'this node replaced a lost voter', { name, lost: lost.nodeId, node: own.nodeId });
    return true;
  } catch (error) {
    // Expected while this node is catching up or there is no quorum. The caller retries.
    log('debug', 'this node is not a voter yet', { problem: problemOf(error) });
    return false;
  }
}
