import type { ConfChange, NodeId } from '@holdfast/raft';
import type { Replica } from '@holdfast/replica';
import { Violation } from './violation.ts';

/** Checks that a leader that is connected to a quorum never proposes a removal that would leave it without one. */
export function watchRemovals(
  replica: Replica,
  isReachable: (nodeId: NodeId) => boolean,
  onViolation: (violation: Violation) => void,
): void {
  const { raft } = replica;
  const hasQuorum = (voters: readonly NodeId[]): boolean => voters.filter(isReachable).length > voters.length / 2;
  const propose = raft.proposeConfChange.bind(raft);
  raft.proposeConfChange = (change, options) => {
    const before = replica.machine.conf.voters;
    const after = votersAfter(before, change);
    if (before.some((id) => !after.includes(id)) && hasQuorum(before) && !hasQuorum(after)) {
      const problem = `leader ${raft.id} proposes voters ${after}, and reaches only ${after.filter(isReachable)}`;
      onViolation(new Violation('removals keep a reachable quorum', problem));
    }
    return propose(change, options);
  };
}

function votersAfter(voters: readonly NodeId[], { changes }: ConfChange): NodeId[] {
  const after = new Set(voters);
  for (const { type, nodeId } of changes) {
    if (type === 'ConfChangeAddNode') after.add(nodeId);
    else if (type === 'ConfChangeRemoveNode') after.delete(nodeId);
  }
  return [...after];
}
