import type { Logger } from '@holdfast/base';
import type { Failure } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { Replica } from '@holdfast/replica';
import type { MemberParts } from '../member-parts.ts';

export interface MemberContext {
  readonly parts: MemberParts;
  readonly replica: Replica;
  /** Adds the node's name to log lines with an `event` field. */
  readonly log: Logger;
  /** Whether startup has completed. */
  readonly isServing: () => boolean;
  /** Why this node refuses requests. If undefined, its replica may still refuse them. */
  readonly notReady: () => Failure | undefined;
  /** False if that peer has reported that it is slow, not ready or short of disk space. */
  readonly canLead: (nodeId: NodeId) => boolean;
}
