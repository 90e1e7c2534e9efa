/** The members according to the replicated state, plus members reported by peers before that state has caught up. */
import type { NodeId } from '@holdfast/raft';

export interface Member {
  readonly nodeId: NodeId;
  /** The Ed25519 identity with which this member authenticates its connections. */
  readonly peerId: string;
  /** `host:port` for dialing it. */
  readonly address: string;
  readonly name: string;
}

interface Provisional {
  readonly member: Member;
  /** The log index of the configuration in which the reporting peer saw this member. */
  readonly configurationIndex: number;
}

/** The limit on members that are known only from peers' reports. A cluster has far fewer members. */
const PROVISIONAL_MAX = 64;
const REMOVED_IDS_MAX = 100_000;

/**
 * The members' node IDs, peer IDs and addresses, and the IDs that were removed. Removed IDs never come back.
 *
 * The members come from the replicated state, through {@link replace}. But if this node's log lags, that state lacks
 * the newest members, and one of them may be the leader. So the directory also holds provisional members, which a join
 * reply has named or another member has confirmed. A provisional entry is dropped when the replicated state reaches the
 * configuration in which that member was seen.
 */
export class MemberDirectory {
  #replicated = new Map<NodeId, Member>();
  readonly #provisional = new Map<NodeId, Provisional>();
  #removed: ReadonlySet<NodeId> = new Set();
  #members = new Map<NodeId, Member>();
  #byPeerId = new Map<string, Member>();
  /** The addresses that moved members report for themselves, where they differ from the replicated ones. */
  readonly #movedTo = new Map<NodeId, string>();
  #configurationIndex = 0;
  readonly #listeners = new Set<() => void>();

  /** The log index as of which this directory lists the replicated members; 0 until `replace` is called. */
  get configurationIndex(): number {
    return this.#configurationIndex;
  }

  /** Replaces the members after the replicated state has changed, in the log entry at `configurationIndex`. */
  replace(members: Iterable<Member>, removedIds: Iterable<NodeId>, configurationIndex: number): void {
    const replicated = new Map<NodeId, Member>();
    for (const member of members) {
      replicated.set(member.nodeId, member);
      if (this.#replicated.get(member.nodeId)?.address !== member.address) this.#movedTo.delete(member.nodeId);
    }
    const removed = new Set(removedIds);
    if (removed.size > REMOVED_IDS_MAX) throw new RangeError(`${removed.size} removed ids`);
    this.#replicated = replicated;
    this.#removed = removed;
    this.#configurationIndex = configurationIndex;
    for (const [nodeId, { configurationIndex: seenAt }] of this.#provisional) {
      if (replicated.has(nodeId) || removed.has(nodeId) || seenAt <= configurationIndex)
        this.#provisional.delete(nodeId);
    }
    this.#rebuild();
  }

  /**
   * Adds a member that the local replicated state lacks, but that another member saw at `configurationIndex`.
   * @returns false if its node ID is removed or belongs to another peer, if our configuration is newer, or at
   *   `PROVISIONAL_MAX`
   */
  addProvisional(member: Member, configurationIndex: number): boolean {
    if (this.#removed.has(member.nodeId)) return false;
    const known = this.#replicated.get(member.nodeId);
    if (known !== undefined) return known.peerId === member.peerId;
    // Ignore outdated reports. Members from a join response always pass, because the local index is still 0 then.
    if (configurationIndex < this.#configurationIndex) return false;
    if (!this.#provisional.has(member.nodeId) && this.#provisional.size >= PROVISIONAL_MAX) return false;
    this.#provisional.set(member.nodeId, { member, configurationIndex });
    this.#rebuild();
    return true;
  }

  /** Records, in memory only, where a member now runs. This overrides its replicated address until that changes. */
  observeAddress(nodeId: NodeId, address: string): void {
    const member = this.#members.get(nodeId);
    if (member === undefined || member.address === address) return;
    if (this.#replicated.get(nodeId)?.address === address) this.#movedTo.delete(nodeId);
    else this.#movedTo.set(nodeId, address);
    this.#rebuild();
  }

  get(nodeId: NodeId): Member | undefined {
    return this.#members.get(nodeId);
  }

  byPeerId(peerId: string): Member | undefined {
    return this.#byPeerId.get(peerId);
  }

  isRemoved(nodeId: NodeId): boolean {
    return this.#removed.has(nodeId);
  }

  /** Returns the member with its current address, if the replicated state has it. Provisional members do not count. */
  confirm(nodeId: NodeId, peerId: string): Member | undefined {
    return this.#replicated.get(nodeId)?.peerId === peerId ? this.#members.get(nodeId) : undefined;
  }

  /** All members, in ascending id. */
  members(): readonly Member[] {
    return [...this.#members.values()];
  }

  get size(): number {
    return this.#members.size;
  }

  /** Calls `listener` after every change. Returns a function that unsubscribes. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  #rebuild(): void {
    const all = [...this.#replicated.values()];
    for (const { member } of this.#provisional.values()) all.push(member);
    all.sort((left, right) => left.nodeId - right.nodeId);
    this.#members = new Map();
    this.#byPeerId = new Map();
    for (const member of all) {
      const movedTo = this.#movedTo.get(member.nodeId);
      const current = movedTo === undefined ? member : { ...member, address: movedTo };
      this.#members.set(member.nodeId, current);
      // A wiped node keeps its peer key but gets a new ID, so the newer ID wins.
      this.#byPeerId.set(member.peerId, current);
    }
    for (const nodeId of this.#movedTo.keys()) if (!this.#members.has(nodeId)) this.#movedTo.delete(nodeId);
    for (const listener of [...this.#listeners]) listener();
  }
}
