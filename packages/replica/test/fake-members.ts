import type { ConfChange, ConfState, NodeId, RawNode } from '@holdfast/raft';
import { ManualClock } from '../../../test-kit/src/manual-clock.ts';
import { Membership } from '../src/members/membership.ts';

export type Peer = { match: number; isHeard: boolean; state: string };

/** A `Membership` on node 1, over a Raft core and a member table that a test changes by hand. */
export function fakeMembers() {
  const clock = new ManualClock();
  const conf: { -readonly [K in keyof ConfState]: ConfState[K] } = {
    voters: [1],
    votersOutgoing: [],
    learners: [],
    learnersNext: [],
    autoLeave: false,
  };
  const progress = new Map<NodeId, Peer>();
  const names: Record<NodeId, string> = { 1: 'a', 2: 'b', 3: 'c' };
  const peerIds: Record<NodeId, string> = { 1: 'peer-a', 2: 'peer-b', 3: 'peer-c' };
  const removed = new Set<NodeId>();
  const drained = new Set<NodeId>();
  const reachable = new Set<NodeId>([2, 3]);
  const proposed: { atMs: number; change: ConfChange }[] = [];
  const handedTo: NodeId[] = [];
  const known = { areMembersKnown: true };
  const raft = {
    id: 1,
    isLeader: true,
    hasPendingConfChange: false,
    status: () => ({ id: 1, commit: 1_000, progress }),
  };
  const membership = new Membership({
    isDrained: (nodeId) => drained.has(nodeId),
    raft: raft as unknown as RawNode,
    clock,
    conf: () => conf,
    member: (nodeId) =>
      nodeId in names || nodeId in peerIds
        ? { name: names[nodeId] ?? '', peerId: peerIds[nodeId] ?? `peer-${nodeId}` }
        : undefined,
    isRemoved: (nodeId) => removed.has(nodeId),
    isReachable: (nodeId) => reachable.has(nodeId),
    propose: (change) => {
      proposed.push({ atMs: clock.monotonicMs(), change });
      return true;
    },
    transferLeader: (to) => handedTo.push(to),
    areMembersKnown: () => known.areMembersKnown,
  });
  return {
    clock,
    conf,
    progress,
    names,
    peerIds,
    removed,
    drained,
    reachable,
    proposed,
    handedTo,
    known,
    raft,
    membership,
  };
}
