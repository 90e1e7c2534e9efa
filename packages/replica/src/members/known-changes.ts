import type { LogIndex, NodeId } from '@holdfast/raft';
import type { SessionMachine } from '@holdfast/sessions';

export interface KnownChangesPorts {
  readonly nodeId: NodeId;
  readonly machine: () => Pick<SessionMachine, 'appliedIndex' | 'conf' | 'removedMemberIds'>;
  /** Makes the commit index durable. */
  readonly noteCommit: () => Promise<void>;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Tracks which nodes would still know the current membership after a power cut.
 *
 * A membership change takes effect when it is applied. Suppose that the leader fails while only it knows that a removal
 * is committed. The others still use the old membership, and may need the removed member's vote. So every node makes
 * its commit index durable ("notes" it) when it applies a change, and reports that index in each frame. A removed
 * member may stop only once a majority has noted its removal.
 */
export class KnownChanges {
  readonly #ports: KnownChangesPorts;
  /** The newest membership change applied on this node is at or before this index. */
  #inForce: LogIndex;
  #noted: LogIndex;
  /** The value that `#noted` will have once pending disk writes finish. */
  #requested: LogIndex;
  readonly #heard = new Map<NodeId, LogIndex>();

  constructor(ports: KnownChangesPorts) {
    this.#ports = ports;
    // The state at startup comes from disk, so it is already durable.
    this.#inForce = ports.machine().appliedIndex;
    this.#noted = this.#inForce;
    this.#requested = this.#inForce;
  }

  /** This node durably knows all membership changes up to this index. Sent to peers in every frame of Raft messages. */
  get noted(): LogIndex {
    return this.#noted;
  }

  /** Whether a majority has reported that it durably knows the current membership. */
  get areMembersKnown(): boolean {
    const { voters, votersOutgoing } = this.#ports.machine().conf;
    return this.#isMajority(voters) && this.#isMajority(votersOutgoing);
  }

  /** Call after applying a membership change or installing a snapshot. */
  onChange(): void {
    const { appliedIndex, removedMemberIds } = this.#ports.machine();
    this.#inForce = appliedIndex;
    for (const nodeId of removedMemberIds) this.#heard.delete(nodeId);
    this.#note(appliedIndex);
  }

  /** Records the index up to which a peer durably knows the membership changes. */
  heard(from: NodeId, noted: LogIndex): void {
    if (noted > (this.#heard.get(from) ?? 0)) this.#heard.set(from, noted);
    // Make the peer's index durable here too, even if the membership is unchanged: the peer may be waiting for a
    // majority to report it. The index can arrive before its entries, so skip it until they are applied.
    if (noted > this.#requested && noted <= this.#ports.machine().appliedIndex) this.#note(noted);
  }

  /**
   * Makes the commit index durable, but tells peers only `index`, which may be lower. A peer that hears a higher index
   * than its own calls `#note` too. If nodes reported their ever-growing commit index, they would trigger each other's
   * disk writes forever.
   */
  #note(index: LogIndex): void {
    const { noteCommit, onFatal } = this.#ports;
    this.#requested = index;
    noteCommit().then(() => {
      this.#noted = Math.max(this.#noted, index);
    }, onFatal);
  }

  #isMajority(ids: readonly NodeId[]): boolean {
    const { nodeId } = this.#ports;
    const knowing = ids.filter((id) => (id === nodeId ? this.#noted : (this.#heard.get(id) ?? 0)) >= this.#inForce);
    return ids.length === 0 || knowing.length > ids.length / 2;
  }
}
