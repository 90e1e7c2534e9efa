import type { NodeId } from '@holdfast/raft';
import type { Member, MemberDirectory } from '../membership/member-directory.ts';

interface FetchSourcesPorts {
  readonly directory: MemberDirectory;
  readonly selfNodeId: NodeId;
  readonly isPeerConnected: (nodeId: NodeId) => boolean;
  /** 0 <= x < 1. */
  readonly random: () => number;
}

/** Whom to ask for a snapshot or entries: connected followers and learners, starting at a random one, then the leader. */
export function fetchSources(
  { directory, selfNodeId, isPeerConnected, random }: FetchSourcesPorts,
  lead: NodeId,
): readonly Member[] {
  const others = directory.members().filter(({ nodeId }) => nodeId !== selfNodeId && nodeId !== lead);
  const reachable = others.filter(({ nodeId }) => isPeerConnected(nodeId));
  const first = Math.floor(random() * reachable.length);
  const leader = lead === selfNodeId ? undefined : directory.get(lead);
  return [...reachable.slice(first), ...reachable.slice(0, first), ...(leader === undefined ? [] : [leader])];
}
