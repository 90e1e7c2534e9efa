/**
 * `holdfast recover` rebuilds a cluster from one node, and raises its recovery epoch. The epoch separates that cluster
 * from its former members, which have the same cluster ID.
 */
import { invalid, type RequestError } from '@holdfast/protocol';

interface ClusterEpoch {
  readonly clusterId: string;
  readonly epoch?: number;
}

/**
 * The cluster ID plus its recovery epoch, for peer queries and gossip. Nodes of another epoch thus appear to belong to
 * another cluster.
 */
export function qualifiedClusterId({ clusterId, epoch = 0 }: ClusterEpoch): string {
  return epoch === 0 ? clusterId : `${clusterId}@${epoch}`;
}

export function compareEpoch(qualifiedId: string, own: ClusterEpoch): 'unrelated' | 'older' | 'same' | 'newer' {
  const [clusterId, epoch = 0] = qualifiedId.split('@');
  if (clusterId !== own.clusterId) return 'unrelated';
  const difference = Number(epoch) - (own.epoch ?? 0);
  if (difference === 0) return 'same';
  return difference > 0 ? 'newer' : 'older';
}

/** The error for a node that a recovery has left out. @param address where a member of the recovered cluster runs */
export function superseded(address: string): RequestError {
  return invalid(
    `the cluster was recovered without this node, and now runs at ${address}`,
    `move this data directory aside, then start with an empty one and --join ${address}`,
  );
}
