import type { NodeId, RaftStatus } from '@holdfast/raft';

/**
 * The voter that could take over from this leader soonest: heard from lately, with the longest log. Undefined while
 * there is none, and on a node that does not lead.
 * @param isReachable what the caller knows of links to peers; the core alone notices a broken one late
 * @param isPreferred others are chosen only if none of these is available
 */
export function bestHeir(
  { id: self, progress }: Pick<RaftStatus, 'id' | 'progress'>,
  isReachable: (nodeId: NodeId) => boolean = () => true,
  isPreferred?: (nodeId: NodeId) => boolean,
): NodeId | undefined {
  const preferred = isPreferred && bestHeir({ id: self, progress }, (id) => isReachable(id) && isPreferred(id));
  if (preferred !== undefined) return preferred;
  let heir: NodeId | undefined;
  let longest = -1;
  for (const [id, { match, isLearner, isHeard }] of progress) {
    if (id === self || isLearner || !isHeard || match <= longest || !isReachable(id)) continue;
    heir = id;
    longest = match;
  }
  return heir;
}
