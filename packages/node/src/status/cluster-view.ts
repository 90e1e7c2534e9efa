import type { BackupStatus, ClusterStatus, DiskState, MemberInfo, NodeStatus } from '@holdfast/protocol';
import type { ConfState, NodeId, RawNode } from '@holdfast/raft';
import type { Clock } from '@holdfast/replica';
import type { SessionMachine } from '@holdfast/sessions';
import type { MemberIdentity } from '../member/identity.ts';
import type { MemberDirectory } from '../membership/member-directory.ts';
import type { NodeDescriptor, NodeDescriptors, NodeView } from './node-descriptors.ts';

/** Sorts names numerically: n2 before n10. Nodes with the same name stay in ID order. */
const byName = new Intl.Collator('en', { numeric: true });

type Role = NodeDescriptor['role'];

/** A node in the current Raft configuration. */
export interface SeenNode extends NodeView {
  readonly role: NonNullable<Role>;
}

export interface ClusterViewPorts {
  readonly self: Omit<MemberIdentity, 'epoch' | 'nonce'>;
  readonly raft: RawNode;
  readonly machine: () => SessionMachine;
  readonly diskState: () => DiskState;
  readonly backupStatus: () => BackupStatus | null;
  readonly clock: Clock;
  readonly directory: MemberDirectory;
  readonly descriptors: () => NodeDescriptors;
}

/** The cluster as this node sees it: members from the replicated state, and their status from their own reports. */
export class ClusterView {
  readonly #ports: ClusterViewPorts;

  constructor(ports: ClusterViewPorts) {
    this.#ports = ports;
  }

  descriptor(): NodeDescriptor {
    const { self, raft, machine, clock, diskState, backupStatus } = this.#ports;
    return {
      nodeId: self.nodeId,
      name: self.name,
      address: self.address,
      peerId: self.peerId,
      role: this.#role(self.nodeId),
      version: self.version,
      appliedIndex: machine().appliedIndex,
      term: raft.term,
      sessions: machine().stats().totalSessions,
      disk: diskState(),
      backup: backupStatus(),
      wallMs: clock.wallMs(),
      bootCounter: self.bootCounter,
    };
  }

  /** All members, in the order of their names. */
  nodes(): readonly SeenNode[] {
    return this.#ports
      .descriptors()
      .list()
      .flatMap((node) => {
        const role = this.#role(node.member.nodeId);
        return role === null ? [] : [{ ...node, role }];
      })
      .sort((left, right) => byName.compare(left.member.name, right.member.name));
  }

  status(): ClusterStatus {
    const { self, raft, directory } = this.#ports;
    const { commitIndex } = raft;
    const nodes = this.nodes().map((node) => nodeStatus(node, commitIndex));
    const leader = directory.get(raft.lead)?.name ?? null;
    return { clusterId: self.clusterId, leader, term: raft.term, commitIndex, nodes };
  }

  members(): { readonly items: readonly MemberInfo[] } {
    const { machine } = this.#ports;
    const items: MemberInfo[] = [];
    for (const { nodeId, name, peerId, address } of machine().members) {
      const role = this.#role(nodeId);
      if (role !== null) items.push({ nodeId, name, peerId, address, role: role === 'learner' ? 'learner' : 'voter' });
    }
    return { items };
  }

  /** Null for a node that has an id but is in no configuration yet. */
  #role(nodeId: NodeId): Role {
    const { raft, machine } = this.#ports;
    if (isVoter(machine().conf, nodeId)) return raft.lead === nodeId ? 'leader' : 'follower';
    return isLearner(machine().conf, nodeId) ? 'learner' : null;
  }
}

/**
 * A member's entry in `status`. If the member's gossiped `descriptor` is stale, only its `version` and `backup` are
 * used. Backup schedulers need `backup`, and can tell its age from its timestamps.
 */
export function nodeStatus({ member, descriptor, isFresh, isUp, role }: SeenNode, commitIndex: number): NodeStatus {
  const fresh = isFresh ? descriptor : undefined;
  return {
    name: member.name,
    peerId: member.peerId,
    address: member.address,
    role,
    state: isUp ? 'up' : 'down',
    appliedIndex: fresh?.appliedIndex ?? null,
    lag: fresh === undefined ? null : Math.max(0, commitIndex - fresh.appliedIndex),
    sessions: fresh?.sessions ?? null,
    version: descriptor?.version ?? null,
    disk: fresh?.disk ?? null,
    backup: descriptor?.backup ?? null,
  };
}

export function isVoter({ voters, votersOutgoing }: ConfState, nodeId: NodeId): boolean {
  return voters.includes(nodeId) || votersOutgoing.includes(nodeId);
}

export function isLearner({ learners, learnersNext }: ConfState, nodeId: NodeId): boolean {
  return learners.includes(nodeId) || learnersNext.includes(nodeId);
}
