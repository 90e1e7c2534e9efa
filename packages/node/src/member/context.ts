import type { Logger } from '@holdfast/base';
import type { Failure } from '@holdfast/protocol';
import type { NodeId } from '@holdfast/raft';
import type { Replica } from '@holdfast/replica';
import type { MemberParts } from '../member-parts.ts';

/** What all parts of a member share. */
export interface MemberContext {
  readonly parts: MemberParts;
  readonly replica: Replica;
  /** Adds the node's name to cluster events. */
  readonly log: Logger;
  /** Whether startup has completed. */
  readonly isServing: () => boolean;
  /** Why this node refuses requests; undefined when it accepts them. */
  readonly notReady: () => Failure | undefined;
  /** See `SlowNode.canLead`. */
  readonly canLead: (nodeId: NodeId) => boolean;
}
