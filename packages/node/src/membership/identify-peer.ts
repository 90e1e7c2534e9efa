import { RequestError } from '@holdfast/protocol';
import type { Clock } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import { withStream } from '../rpc/client.ts';
import { peerQueryProtocol, queryMethods } from '../rpc/peer-query.ts';

/** The node at an address. The connection authenticates its peer ID, but its cluster ID is self-reported. */
export interface Responder {
  readonly peerId: string;
  /** A qualified cluster ID: after `holdfast recover`, it has the suffix `@<epoch>`. */
  readonly clusterId: string;
}

/**
 * Identifies the node at an address. Nodes of any cluster respond, once their storage is open.
 * @param clusterId this node's qualified cluster ID
 * @returns undefined if no running node responds, or if the address leads to this node
 */
export function identifyPeer(
  address: string,
  { host, clock, clusterId }: { readonly host: Host; readonly clock: Clock; readonly clusterId: string },
): Promise<Responder | undefined> {
  const query = { kind: 'confirm-member', nodeId: 0, peerId: host.peerId } as const;
  return withStream({ host, clock }, peerQueryProtocol, { address }, async (stream) => {
    const { peerId } = stream.channel.remote;
    if (peerId === host.peerId) return undefined;
    try {
      // The query is sent only to learn the peer's cluster ID. A peer of another cluster refuses it with WRONG_CLUSTER,
      // which names that cluster. Any other response means that the peer is in our cluster.
      await stream.call(queryMethods['confirm-member'], { clusterId, query });
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      if (error.failure.code === 'WRONG_CLUSTER') return { peerId, clusterId: error.failure.actual };
    }
    return { peerId, clusterId };
  }).catch(() => undefined);
}
