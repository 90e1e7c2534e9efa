import type { NodeId, RaftStatus } from '@holdfast/raft';

/**
 * The best target for a leadership transfer: the recently active voter with the longest log. Undefined if there is
 * none, or if this node is not the leader.
 * @param isReachable whether a peer is connected; Raft itself notices a broken connection late
 * @param isPreferred other voters are chosen only if no preferred one is available
 */
export function bestTransferTarget(
  { id: self, progress }: Pick<RaftStatus, 'id' | 'progress'>,
  isReachable: (nodeId: NodeId) => boolean = () => true,
  isPreferred?: (nodeId: NodeId) => boolean,
): NodeId | undefined {
  const preferred =
    isPreferred && bestTransferTarget({ id: self, progress }, (id) => isReachable(id) && isPreferred(id));
  if (preferred !== undefined) return preferred;
  let transferee: NodeId | undefined;
  let longest = -1;
  for (const [id, { match, isLearner, isHeard }] of progress) {
    if (id === self || isLearner || !isHeard || match <= longest || !isReachable(id)) continue;
    transferee = id;
    longest = match;
  }
  return transferee;
}
