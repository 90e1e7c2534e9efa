import { invalid, RequestError } from '@holdfast/protocol';
import { NONE, type NodeId, type RawNode } from '@holdfast/raft';
import { type Clock, type Membership, removedFromCluster, type SystemCommands } from '@holdfast/replica';
import { SERVED_VERSION, type SessionMachine } from '@holdfast/sessions';
import { KeyInUseError } from '../rpc/envelope.ts';
import type { PeerQueries } from '../rpc/peer-query.ts';
import { isUnknownCaller } from '../rpc/server.ts';
import { isLearner, isVoter } from '../status/cluster-view.ts';
import type { JoinReply, JoinRequest } from './join-protocol.ts';
import { memberFields } from './known-members.ts';
import type { Member, MemberDirectory } from './member-directory.ts';
import { outdatedJoiner } from './outdated-peers.ts';

const TIMEOUT_MS = 5_000;
/**
 * How long a joiner's name stays reserved. Until it has connected, a joiner looks like a member that is down, whose
 * name a second joiner could take.
 */
const CONNECT_WITHIN_MS = 3_000;

export interface MemberAdmissionPorts {
  readonly clusterId: string;
  readonly epoch: number;
  readonly raft: RawNode;
  readonly machine: () => SessionMachine;
  readonly commands: SystemCommands;
  readonly membership: Membership;
  readonly queries: PeerQueries;
  readonly directory: MemberDirectory;
  readonly clock: Clock;
  readonly isReachable: (nodeId: NodeId) => boolean;
}

/** Admits a new node: allocates an ID through the log, then adds the node as a learner. Idempotent. */
export class MemberAdmission {
  readonly #ports: MemberAdmissionPorts;
  readonly #recentJoiners = new Map<string, { readonly peerId: string; readonly atMs: number }>();

  constructor(ports: MemberAdmissionPorts) {
    this.#ports = ports;
    ports.queries.handle('allocate-member', (request) => this.#admitHere(request));
  }

  /** A follower forwards the request to the leader. @throws {RequestError} NO_QUORUM without a leader */
  admit(request: JoinRequest): Promise<JoinReply> {
    const { raft, queries } = this.#ports;
    if (raft.isLeader) return this.#admitHere(request);
    // Followers check too, because the leader may be cut off from the conflicting member.
    this.#refuseConflicts(request);
    if (raft.lead === NONE)
      throw new RequestError({ code: 'NO_QUORUM', problem: 'the cluster currently has no leader' });
    return queries.query(raft.lead, { kind: 'allocate-member', ...request }).catch((error: unknown) => {
      if (!isUnknownCaller(error)) throw error;
      // The leader no longer knows this follower. Report a retryable error, so that the joiner tries its next address.
      const problem = 'the node that was asked to admit this one has been removed from the cluster';
      throw new RequestError({ code: 'NOT_READY', problem });
    });
  }

  async #admitHere(request: JoinRequest): Promise<JoinReply> {
    const { clusterId, raft, machine, commands, membership, directory } = this.#ports;
    if (!raft.isLeader) throw new RequestError({ code: 'NOT_READY', problem: 'the leader changed during the join' });
    // The commit below needs a quorum. Check for conflicts before it as well as after it, so that a joiner with a
    // running member's key is detected even while there is no quorum.
    this.#refuseConflicts(request);
    // Commit an entry first, because a new leader may not have applied an earlier removal or version upgrade yet.
    await commands.passTime(TIMEOUT_MS);
    this.#refuseOutdated(request);
    this.#refuseConflicts(request);
    this.#refuseRemoved(request);
    this.#refuseTakenName(request);
    const { peerId, nonce, name, address } = request;
    const { nodeId } = await commands.run(
      { type: 'allocate-member', peerId, nonce, name, address },
      { timeoutMs: TIMEOUT_MS },
    );
    await membership.addLearner(nodeId, TIMEOUT_MS);
    const members = machine().members.map(memberFields);
    return {
      clusterId,
      nodeId,
      shards: machine().shards,
      epoch: this.#ports.epoch,
      configurationIndex: directory.configurationIndex,
      members,
    };
  }

  /**
   * Refuses a joiner that does not support the cluster's state machine version: it would fail at its first snapshot,
   * and remain in the configuration as a learner.
   */
  #refuseOutdated({ machineVersion }: JoinRequest): void {
    if (machineVersion < Math.max(SERVED_VERSION, this.#ports.machine().version)) throw outdatedJoiner();
  }

  /**
   * Keeps a removed node from rejoining automatically after data loss. A joiner with a current member's key is exempt.
   * For example, node 2 was replaced by node 5 with the same key, and is then restored from an old disk image. It
   * reports the removed ID 2, although it is still a member.
   */
  #refuseRemoved({ peerId, formerNodeId: formerId }: JoinRequest): void {
    const { directory } = this.#ports;
    if (formerId === undefined || !directory.isRemoved(formerId) || directory.byPeerId(peerId) !== undefined) return;
    throw removedFromCluster();
  }

  /**
   * Refuses a joiner that has the key or address of a running member. A joiner that has the key of a stopped member may
   * replace that member, but is refused if it asks for another member's name.
   * @throws {RequestError} NOT_READY for the key of a running member; VALIDATION
   */
  #refuseConflicts({ peerId, name, address }: JoinRequest): void {
    const { directory, machine, isReachable } = this.#ports;
    const running = directory.members().filter(({ nodeId }) => isReachable(nodeId));
    const original = running.find((member) => member.peerId === peerId);
    if (original !== undefined) throw new KeyInUseError(original.address);
    const owner = directory.byPeerId(peerId);
    if (owner !== undefined && owner.name !== name && othersOfName(machine(), name, peerId).length > 0) {
      const problem = `this node is named ${name}, but its peer.key belongs to member ${owner.name}`;
      throw invalid(problem, 'use the name and the key of the same member');
    }
    const occupant = running.find((member) => member.address === address);
    if (occupant !== undefined) {
      const problem = `this node advertises ${address}, but member ${occupant.name} is already running at that address`;
      throw invalid(problem, "specify this node's own address with --advertise");
    }
  }

  /**
   * Running members must have distinct names, because operators identify them by name. A new node may take the name of
   * a member that is down. A joiner with the same peer key counts as the same node.
   * @throws {RequestError} VALIDATION; NOT_READY while another node of the name is joining
   */
  #refuseTakenName({ name, peerId }: JoinRequest): void {
    const { machine, clock, isReachable } = this.#ports;
    const nowMs = clock.monotonicMs();
    for (const [other, { atMs }] of this.#recentJoiners)
      if (nowMs - atMs > CONNECT_WITHIN_MS) this.#recentJoiners.delete(other);
    const namesakes = othersOfName(machine(), name, peerId);
    const running = namesakes.find(({ nodeId }) => isReachable(nodeId));
    if (running !== undefined) throw takenName(running);
    const joining = this.#recentJoiners.get(name);
    if (joining !== undefined && joining.peerId !== peerId) {
      throw new RequestError({ code: 'NOT_READY', problem: `another node named ${name} is joining` });
    }
    this.#recentJoiners.set(name, { peerId, atMs: nowMs });
  }
}

export function othersOfName(
  machine: SessionMachine,
  name: string,
  peerId: string,
): Pick<Member, 'name' | 'address' | 'nodeId'>[] {
  const { members, conf } = machine;
  const isMember = ({ nodeId }: { nodeId: NodeId }) => isVoter(conf, nodeId) || isLearner(conf, nodeId);
  return members.filter((member) => member.name === name && member.peerId !== peerId && isMember(member));
}

export function takenName({ name, address }: Pick<Member, 'name' | 'address'>): RequestError {
  return invalid(
    `the member at ${address} is already named ${name}`,
    'choose a different --name; to replace that member, stop it first',
  );
}
