import type { NodeId } from '@holdfast/raft';

export interface MemberIdentity {
  readonly clusterId: string;
  /** Raised each time `holdfast recover` rebuilds the cluster after a loss of quorum. */
  readonly epoch: number;
  readonly nodeId: NodeId;
  readonly peerId: string;
  /** The random ID of the node's data directory. */
  readonly nonce: string;
  readonly name: string;
  readonly address: string;
  readonly bootCounter: number;
  readonly version: string;
}
