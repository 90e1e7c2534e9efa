import type { NodeId } from '@holdfast/raft';
import { Violation } from './violation.ts';

interface Identity {
  readonly clusterId: string;
  readonly epoch: number;
  readonly nodeId: NodeId;
  /** Identifies the data directory. */
  readonly nonce: string;
}

/** Checks the identity of every node that bootstraps, joins, or rejoins under a new ID after losing its data. */
export class Identities {
  #clusterId: string | undefined;
  readonly #nonces = new Map<string, string>();
  readonly #nodeIds = new Map<string, NodeId>();
  /** The nonces of directories whose node was removed before it lost its data. */
  readonly #removed = new Set<string>();

  /** Undefined until a node has bootstrapped. */
  get clusterId(): string | undefined {
    return this.#clusterId;
  }

  /** A node begins to run Raft under this identity. */
  started({ clusterId, epoch, nodeId, nonce }: Identity): void {
    this.#clusterId ??= clusterId;
    if (clusterId !== this.#clusterId) {
      throw new Violation('one cluster is bootstrapped', `node ${nodeId} runs in ${clusterId}, not ${this.#clusterId}`);
    }
    // IDs are unique only per epoch: recovering from a lagging survivor may reassign the IDs of destroyed nodes.
    const key = `${epoch}/${nodeId}`;
    const owner = this.#nonces.get(key) ?? nonce;
    if (owner !== nonce) {
      throw new Violation(
        'one data directory per node ID',
        `directories ${owner} and ${nonce} both run node ${nodeId}`,
      );
    }
    this.#nonces.set(key, nonce);
    checkSameId(nonce, this.#nodeIds.get(nonce) ?? nodeId, nodeId);
    this.#nodeIds.set(nonce, nodeId);
  }

  /** Records that a node was removed before it asked for a new ID, so it must not rejoin. */
  removed({ nonce }: Identity): void {
    this.#removed.add(nonce);
  }

  /** Checks that a removed node does not rejoin under a new ID. Only a recovery (a new epoch) may undo a removal. */
  replaced(former: Identity, { epoch, nodeId }: Identity): void {
    if (!this.#removed.has(former.nonce) || epoch !== former.epoch) return;
    throw new Violation('a removed node stays removed', `node ${former.nodeId} has rejoined as node ${nodeId}`);
  }
}

/** A join that is repeated after a lost response must not leave a second member behind. */
export function checkMemberTable(members: readonly Pick<Identity, 'nodeId' | 'nonce'>[]): void {
  const nodeIds = new Map(members.map(({ nonce, nodeId }) => [nonce, nodeId]));
  for (const { nonce, nodeId } of members) checkSameId(nonce, nodeId, nodeIds.get(nonce) ?? nodeId);
}

function checkSameId(nonce: string, one: NodeId, other: NodeId): void {
  if (one !== other)
    throw new Violation('one node ID per data directory', `directory ${nonce} has ${one} and ${other}`);
}
