import type { NodeId } from '@holdfast/raft';

/** Who this node is. */
export interface MemberIdentity {
  readonly clusterId: string;
  /** Recovery epoch. */
  readonly epoch: number;
  readonly nodeId: NodeId;
  readonly peerId: string;
  /** Of its data directory. */
  readonly nonce: string;
  readonly name: string;
  readonly address: string;
  readonly bootCounter: number;
  readonly version: string;
}
