/**
 * Remembers the term and log index that each peer has acknowledged, to detect a peer whose disk was rolled back. Such a
 * peer could vote twice, or elect a leader that lacks entries which the peer had acknowledged.
 */
import type { LogIndex, Message, NodeId, Term } from '@holdfast/raft';

/** A node's state at startup. The node opens every peer connection with this same claim, until it restarts. */
export interface PeerClaim {
  /** Raised durably at every start. */
  readonly bootCounter: number;
  /** Random for each start. Two different values with the same boot counter reveal a copied directory. */
  readonly incarnation: number;
  /** The term and last log index on the node's disk at startup. */
  readonly term: Term;
  readonly lastIndex: LogIndex;
}

/** A node's durable acknowledgments: it is in `term`, and has the log of that term's leader up to `index`. */
export interface Promised {
  readonly term: Term;
  readonly index: LogIndex;
}

export type ClaimRefusal =
  /** The boot counter is outdated: the claim comes from an earlier process or an old copy of the directory. */
  | 'STALE_BOOT'
  /** The peer's disk holds less than the peer has acknowledged. */
  | 'ROLLED_BACK';

export interface RememberedPeer extends Promised {
  readonly nodeId: NodeId;
  readonly bootCounter: number;
  readonly incarnation: number;
  /** The peer has acknowledged committed entries up to this index, so no leader will ever make it drop them. */
  readonly committed: LogIndex;
}

/**
 * One node's record of all its peers. Every frame (a batch of Raft messages) carries its sender's acknowledgments, so
 * followers track each other too, and the first node that a rolled-back peer connects to is likely to notice.
 */
export class PeerMemory {
  /** The records are mutated, because nearly every frame updates one. */
  readonly #peers = new Map<NodeId, { -readonly [K in keyof RememberedPeer]: RememberedPeer[K] }>();
  #changes = 0;

  constructor(peers: readonly RememberedPeer[] = []) {
    for (const peer of peers) this.#peers.set(peer.nodeId, { ...peer });
  }

  /** Counts updates, so that callers can tell when to save. */
  get changes(): number {
    return this.#changes;
  }

  all(): RememberedPeer[] {
    return [...this.#peers.values()].map((peer) => ({ ...peer }));
  }

  /** Whether `claim` comes from the same process as the last admitted connection of this peer. */
  isCurrent(nodeId: NodeId, { bootCounter, incarnation }: PeerClaim): boolean {
    const known = this.#peers.get(nodeId);
    return known?.bootCounter === bootCounter && known.incarnation === incarnation;
  }

  /**
   * Checks a peer's claim when it connects, before any of its messages is accepted.
   *
   * A shorter log alone proves no rollback, because a later leader may have truncated it. The peer has lost data if:
   * - its term has decreased,
   * - its term is unchanged, but it lacks an entry that it acknowledged in that term, or
   * - it lacks a committed entry that it had acknowledged.
   */
  admit(nodeId: NodeId, claim: PeerClaim): ClaimRefusal | undefined {
    const known = this.#peers.get(nodeId);
    if (known === undefined) {
      const { bootCounter, incarnation } = claim;
      this.#peers.set(nodeId, { nodeId, term: 0, index: 0, committed: 0, bootCounter, incarnation });
      this.#changes += 1;
      return undefined;
    }
    if (claim.bootCounter < known.bootCounter) return 'STALE_BOOT';
    if (claim.bootCounter === known.bootCounter)
      return claim.incarnation === known.incarnation ? undefined : 'ROLLED_BACK';
    const hasLessOfTerm = claim.term === known.term && claim.lastIndex < known.index;
    if (claim.term < known.term || hasLessOfTerm || claim.lastIndex < known.committed) return 'ROLLED_BACK';
    known.bootCounter = claim.bootCounter;
    known.incarnation = claim.incarnation;
    this.#changes += 1;
    return undefined;
  }

  /**
   * Records the acknowledgments in an admitted peer's frame. Frames may be reordered, so older values are ignored.
   * @param own this node's state. `own.commit` is ignored for a peer in an older term, whose log may differ.
   */
  heard(nodeId: NodeId, { term, index }: Promised, own: { readonly term: Term; readonly commit: LogIndex }): void {
    const known = this.#peers.get(nodeId);
    if (known === undefined || term < known.term || (term === known.term && index < known.index)) return;
    const committed = term >= own.term ? Math.max(known.committed, Math.min(index, own.commit)) : known.committed;
    if (term === known.term && index === known.index && committed === known.committed) return;
    known.term = term;
    known.index = index;
    known.committed = committed;
    this.#changes += 1;
  }

  /** Drops the records of removed members, which are refused by ID anyway. */
  forget(nodeIds: readonly NodeId[]): void {
    for (const nodeId of nodeIds) if (this.#peers.delete(nodeId)) this.#changes += 1;
  }
}

/** Tracks this node's own acknowledgments, from the Raft responses that it sends once a log write is durable. */
export class OwnPromise {
  #term: Term = 0;
  #index: LogIndex = 0;

  get promised(): Promised {
    return { term: this.#term, index: this.#index };
  }

  note({ type, term, index, reject }: Message): void {
    if (type !== 'MsgAppResp' && type !== 'MsgVoteResp') return;
    if (term > this.#term) {
      this.#term = term;
      this.#index = 0;
    }
    // This covers a leader too, which acknowledges its own entries with a `MsgAppResp` to itself.
    if (type === 'MsgAppResp' && !reject && term === this.#term) this.#index = Math.max(this.#index, index);
  }
}
