import { RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Channel, Host } from '@holdfast/transport';
import { Conversation } from '../rpc/conversation.ts';
import { askOn, peerQueryProtocol } from '../rpc/peer-query.ts';

const timeoutMs = 2_000;

/** The node that answers at an address: its peer id is proved by the connection, its cluster is its own word. */
export interface Answerer {
  readonly peerId: string;
  /** As `qualifiedClusterId`. */
  readonly clusterId: string;
}

/**
 * Finds out who answers at an address. Any node of any cluster does, from early in its start on.
 * @param clusterId the qualified cluster id of the node that asks
 * @returns undefined when nobody does, or no node that runs; or the node that asks itself
 */
export async function whoIsAt(
  address: string,
  { host, clock, clusterId }: { readonly host: Host; readonly clock: Clock; readonly clusterId: string },
): Promise<Answerer | undefined> {
  const abort = new AbortController();
  const timer = clock.after(timeoutMs, () => abort.abort(new Error('timed out')));
  let channel: Channel;
  try {
    channel = await host.dial(address, peerQueryProtocol, { signal: abort.signal });
  } catch {
    return undefined;
  } finally {
    timer.cancel();
  }
  const conversation = new Conversation(channel, clock);
  const { peerId } = channel.remote;
  try {
    if (peerId === host.peerId) return undefined;
    // Whatever it answers, it looks at the cluster first.
    await askOn(conversation, clusterId, { kind: 'confirm-member', nodeId: 0, peerId: host.peerId }, timeoutMs);
  } catch (error) {
    if (!(error instanceof RequestError)) return undefined;
    if (error.failure.code === 'WRONG_CLUSTER') return { peerId, clusterId: error.failure.actual };
  } finally {
    void conversation.close();
  }
  return { peerId, clusterId };
}
