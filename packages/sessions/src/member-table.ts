import {
  type AllocateMemberCommand,
  RequestError,
  type SystemResults,
  type UpdateMemberCommand,
} from '@holdfast/protocol';
import type { ConfState, NodeId } from '@holdfast/raft';
import type { MemberRecord } from './types.ts';
import { FIRST_VERSION } from './versions.ts';

/** Bounds the table, which includes nodes that got an ID but never joined. */
const MEMBERS_MAX = 1_000;

/** Maps Raft IDs to nodes. IDs are never reused. */
export class MemberTable {
  readonly #members = new Map<NodeId, MemberRecord>();
  #removedIds: NodeId[] = [];
  #nextNodeId: NodeId = 1;
  #conf: ConfState;

  constructor(conf: ConfState) {
    this.#conf = conf;
  }

  get conf(): ConfState {
    return this.#conf;
  }

  get nextNodeId(): NodeId {
    return this.#nextNodeId;
  }

  all(): MemberRecord[] {
    return [...this.#members.values()];
  }

  get(nodeId: NodeId): MemberRecord | undefined {
    return this.#members.get(nodeId);
  }

  /** The IDs of former members. No node may use them again. */
  removedIds(): readonly NodeId[] {
    return this.#removedIds;
  }

  /**
   * Assigns a Raft ID to a node. A request with a known peer ID and data directory nonce gets the same ID again, and
   * updates the name and address.
   * @throws {RequestError} OVERLOADED if the table is full
   */
  allocate({ peerId, nonce, name, address }: AllocateMemberCommand): SystemResults['allocate-member'] {
    for (const member of this.#members.values()) {
      if (member.peerId !== peerId || member.nonce !== nonce) continue;
      this.#members.set(member.nodeId, { ...member, name, address });
      return { nodeId: member.nodeId, created: false };
    }
    if (this.#members.size >= MEMBERS_MAX) {
      throw new RequestError({ code: 'OVERLOADED', problem: `${MEMBERS_MAX} nodes have asked to join already` });
    }
    const nodeId = this.#nextNodeId;
    this.#nextNodeId += 1;
    this.#members.set(nodeId, { nodeId, peerId, nonce, name, address, machineVersion: FIRST_VERSION });
    return { nodeId, created: true };
  }

  update({ nodeId, name, address, machineVersion }: UpdateMemberCommand): SystemResults['update-member'] {
    const member = this.#members.get(nodeId);
    if (member === undefined) return { changed: false };
    const version = machineVersion ?? member.machineVersion;
    if (member.name === name && member.address === address && member.machineVersion === version) {
      return { changed: false };
    }
    this.#members.set(nodeId, { ...member, name, address, machineVersion: version });
    return { changed: true };
  }

  /** The newest version of the state machine that every member of the configuration can run. */
  get commonVersion(): number {
    const versions = idsOf(this.#conf).map((nodeId) => this.#members.get(nodeId)?.machineVersion ?? FIRST_VERSION);
    return versions.length === 0 ? FIRST_VERSION : Math.min(...versions);
  }

  /** The members of the configuration that have not reported support for this state machine version. */
  below(version: number): MemberRecord[] {
    const ids = idsOf(this.#conf);
    return this.all().filter(({ nodeId, machineVersion }) => machineVersion < version && ids.includes(nodeId));
  }

  /** Adopts a configuration, and removes the members that have left it. An outgoing voter has not left yet. */
  applyConf(conf: ConfState): void {
    const now = new Set(idsOf(conf));
    for (const nodeId of idsOf(this.#conf)) {
      if (now.has(nodeId)) continue;
      this.#members.delete(nodeId);
      if (!this.#removedIds.includes(nodeId)) this.#removedIds.push(nodeId);
    }
    this.#conf = conf;
  }

  static import(values: {
    readonly nextNodeId: NodeId;
    readonly conf: ConfState;
    readonly removedIds: readonly NodeId[];
    readonly members: readonly MemberRecord[];
  }): MemberTable {
    const table = new MemberTable(values.conf);
    table.#nextNodeId = values.nextNodeId;
    table.#removedIds = [...values.removedIds];
    for (const member of values.members) table.#members.set(member.nodeId, member);
    return table;
  }
}

function idsOf(conf: ConfState): NodeId[] {
  return [...conf.voters, ...conf.votersOutgoing, ...conf.learners, ...conf.learnersNext];
}
