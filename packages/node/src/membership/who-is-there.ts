import { RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import { withStream } from '../rpc/client.ts';
import { peerQueryProtocol, queryMethods } from '../rpc/peer-query.ts';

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
export function whoIsAt(
  address: string,
  { host, clock, clusterId }: { readonly host: Host; readonly clock: Clock; readonly clusterId: string },
): Promise<Answerer | undefined> {
  const query = { kind: 'confirm-member', nodeId: 0, peerId: host.peerId } as const;
  return withStream({ host, clock }, peerQueryProtocol, { address }, async (stream) => {
    const { peerId } = stream.channel.remote;
    if (peerId === host.peerId) return undefined;
    try {
      // Whatever it answers, it looks at the cluster first.
      await stream.call(queryMethods['confirm-member'], { clusterId, query });
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      if (error.failure.code === 'WRONG_CLUSTER') return { peerId, clusterId: error.failure.actual };
    }
    return { peerId, clusterId };
  }).catch(() => undefined);
}
