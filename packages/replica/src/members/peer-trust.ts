import type { Logger } from '@holdfast/base';
import { corrupt, RequestError } from '@holdfast/protocol';
import type { LogIndex, NodeId, Term } from '@holdfast/raft';
import type { Clock } from '../time/clock.ts';
import type { ClaimRefusal, PeerClaim, Promised } from './peer-memory.ts';
import type { PeerMemoryFile } from './peer-memory-file.ts';

export type PeerObjection =
  | ClaimRefusal
  | 'REMOVED'
  /** Another process of this member is connected. */
  | 'DUPLICATE'
  /** The peer was removed, but no majority knows that durably yet. It must keep running, as its vote may be needed. */
  | 'LEAVING';

export interface PeerTrustPorts {
  readonly file: PeerMemoryFile;
  /** This node's state at startup, which its peers check. */
  readonly claim: PeerClaim;
  readonly removedIds: () => readonly NodeId[];
  /** Whether a majority durably knows the current membership. */
  readonly areMembersKnown: () => boolean;
  readonly own: () => { readonly term: Term; readonly commit: LogIndex };
  readonly clock: Clock;
  readonly report: Logger;
  readonly onFatal: (error: Error) => void;
}

/** Admits or refuses peers. Both ends of a new connection run this check before they accept any Raft message. */
export class PeerTrust {
  readonly #ports: PeerTrustPorts;
  #lostData: string | undefined;

  constructor(ports: PeerTrustPorts) {
    this.#ports = ports;
  }

  /** Sent to the peer on every new connection. */
  get claim(): PeerClaim {
    return this.#ports.claim;
  }

  /** The error message, once a peer has refused this node for having lost acknowledged data. */
  get lostData(): string | undefined {
    return this.#lostData;
  }

  start(): void {
    this.#ports.file.start(this.#ports.clock, this.#ports.report);
  }

  async stop({ abandon }: { abandon: boolean }): Promise<void> {
    if (abandon) this.#ports.file.abandon();
    else await this.#ports.file.stop(this.#ports.report);
  }

  isRemoved(nodeId: NodeId): boolean {
    return this.#ports.removedIds().includes(nodeId);
  }

  /**
   * Checks a peer's claim. Returns undefined if the peer is admitted.
   * @param isConnectedElsewhere this member is already connected from another address
   */
  admit(nodeId: NodeId, claim: PeerClaim, isConnectedElsewhere = false): PeerObjection | undefined {
    if (this.isRemoved(nodeId)) return this.#ports.areMembersKnown() ? 'REMOVED' : 'LEAVING';
    // Check this first: recording the higher boot counter of a copied data directory would lock the original node out.
    if (isConnectedElsewhere && !this.#ports.file.memory.isCurrent(nodeId, claim)) return 'DUPLICATE';
    const refusal = this.#ports.file.memory.admit(nodeId, claim);
    if (refusal !== undefined) {
      const { bootCounter, term, lastIndex } = claim;
      const fields = { nodeId, refusal, bootCounter, term, lastIndex };
      this.#ports.report('error', 'a peer has lost data that it acknowledged; it must be replaced', fields);
    }
    return refusal;
  }

  /** Records the term and log index that an admitted peer has acknowledged. */
  heard(nodeId: NodeId, promised: Promised): void {
    this.#ports.file.memory.heard(nodeId, promised, this.#ports.own());
  }

  /**
   * Handles a peer's refusal of this node. Unless the objection is temporary, this node was removed or has lost
   * acknowledged data, and must stop.
   * @param by the peer's name, for the operator
   */
  onRefused(by: string, objection: PeerObjection): void {
    if (objection === 'LEAVING') return;
    if (objection === 'DUPLICATE') return;
    if (objection === 'REMOVED') {
      this.#ports.onFatal(removedFromCluster());
      return;
    }
    const error = rolledBack(by, objection);
    this.#lostData = error.message;
    this.#ports.onFatal(error);
  }

  /** The cluster continues without this node, which must stop. */
  onExpelled(reason: Error): void {
    this.#ports.onFatal(reason);
  }

  /** Forgets removed members, which are refused by ID anyway. */
  membersChanged(): void {
    this.#ports.file.memory.forget(this.#ports.removedIds());
  }
}

function rolledBack(by: string, refusal: ClaimRefusal): RequestError {
  return corrupt(
    `this node's data directory was rolled back: ${by} has newer data, and has seen a later state of this node (${refusal})`,
    'restart the node: it will move its data aside and resynchronize under a new id',
  );
}

export function removedFromCluster(): RequestError {
  return new RequestError({
    code: 'NOT_AUTHORISED',
    problem: 'this node was removed from the cluster',
    hint: 'to rejoin, start it with an empty data directory and --join',
  });
}
