/** Finds members whose addresses have changed. */

import type { Logger } from '@holdfast/base';
import { NONE, type NodeId } from '@holdfast/raft';
import type { Clock, Timer } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import type { ResolveAddress } from '../clients/resolve-address.ts';
import type { MemberIdentity } from '../member/identity.ts';
import { compareEpoch, qualifiedClusterId } from '../recovery/epoch.ts';
import type { PeerQueries } from '../rpc/peer-query.ts';
import { identifyPeer } from './identify-peer.ts';
import type { Member, MemberDirectory } from './member-directory.ts';

/** The delay before the first search. It lets Raft connect first to the members that have not moved. */
const FIRST_POLL_MS = 250;
const PAUSE_MS_MAX = 2_000;
/**
 * The longest pause between searches while there is a leader. It is long because a missing member may be gone for good,
 * and its address reassigned.
 */
export const LED_PAUSE_MS_MAX = 15_000;
const REST_MS = 1_000;

export interface MemberFinderPorts {
  readonly host: Host;
  readonly clock: Clock;
  readonly self: Pick<MemberIdentity, 'clusterId' | 'epoch' | 'nodeId' | 'address'>;
  readonly raft: { readonly lead: NodeId };
  readonly directory: MemberDirectory;
  readonly queries: Pick<PeerQueries, 'query'>;
  readonly isPeerConnected: (nodeId: NodeId) => boolean;
  /** The `--join` addresses. */
  readonly given: readonly string[];
  /** Addresses at which members were found before. */
  readonly remembered: readonly string[];
  readonly resolveAddress: ResolveAddress;
  readonly onFound: (address: string) => void;
  /** Called if the member at `address` has run `holdfast recover`, which has excluded this node from the cluster. */
  readonly onSuperseded: (address: string) => void;
  readonly log: Logger;
}

/**
 * All nodes may restart at new addresses, in any order, and even swap addresses. While a member is missing (not
 * connected), this node probes every address that is configured, remembered, or reported by a connected member. If the
 * responder authenticates with a member's key, Raft reconnects to it, and the handshake tells it this node's address.
 *
 * No node needs to know every new address. If A can find B, and B can find C, then A learns C's address from B.
 */
export class MemberFinder {
  readonly #ports: MemberFinderPorts;
  /** The IDs of foreign clusters, by the probed address at which their node responded. */
  readonly #foreignClusters = new Map<string, string>();
  #unprobed: readonly string[];
  #polls = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(ports: MemberFinderPorts) {
    this.#ports = ports;
    this.#unprobed = ports.given;
  }

  start(): void {
    this.#pollAfter(FIRST_POLL_MS);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** The ID of the foreign cluster whose node responded at this address, if any. */
  otherClusterAt(address: string): string | undefined {
    return this.#foreignClusters.get(address);
  }

  #pollAfter(delayMs: number): void {
    if (this.#isClosed) return;
    this.#timer = this.#ports.clock.after(delayMs, () => {
      void this.#poll().then((isComplete) => {
        this.#polls = isComplete ? 0 : this.#polls + 1;
        this.#pollAfter(isComplete ? REST_MS : this.#pauseMs());
      });
    });
  }

  /** Searches more often without a leader, because the missing members are then needed. */
  #pauseMs(): number {
    const max = this.#ports.raft.lead === NONE ? PAUSE_MS_MAX : LED_PAUSE_MS_MAX;
    return Math.min(max, FIRST_POLL_MS * 2 ** Math.min(this.#polls, 10));
  }

  /** Resolves to true if no member was missing. Never rejects. */
  async #poll(): Promise<boolean> {
    const { host, self, directory, remembered, given, resolveAddress } = this.#ports;
    const missing = this.#missing();
    // Probe the `--join` addresses once even if no member is missing, to save the working ones for the next start.
    const endpoints = new Set(this.#unprobed);
    this.#unprobed = [];
    if (missing.length > 0) {
      const reported = await Promise.all(missing.map((member) => this.#queryAddress(member)));
      const current = directory.members().map(({ address }) => address);
      for (const address of [...given, ...remembered, ...current, ...reported.flat()]) endpoints.add(address);
    }
    const known = new Set([host.address, self.address, ...this.#reached().map(({ address }) => address)]);
    const addresses = (
      await Promise.all([...endpoints].filter((address) => !known.has(address)).map(resolveAddress))
    ).flat();
    await Promise.all([...new Set(addresses)].map((address) => this.#probe(address)));
    return missing.length === 0;
  }

  #reached(): readonly Member[] {
    return this.#others().filter(({ nodeId }) => this.#ports.isPeerConnected(nodeId));
  }

  #missing(): readonly Member[] {
    return this.#others().filter(({ nodeId }) => !this.#ports.isPeerConnected(nodeId));
  }

  #others(): readonly Member[] {
    const { directory, self } = this.#ports;
    return directory.members().filter(({ nodeId }) => nodeId !== self.nodeId);
  }

  /** Queries one connected member, in rotation, for the address of a missing member. */
  async #queryAddress({ nodeId, peerId }: Member): Promise<readonly string[]> {
    const reached = this.#reached();
    const peer = reached[this.#polls % reached.length];
    if (peer === undefined) return [];
    const query = { kind: 'confirm-member', nodeId, peerId } as const;
    const found = await this.#ports.queries.query(peer.nodeId, query).catch(() => null);
    return found === null ? [] : [found.member.address];
  }

  async #probe(address: string): Promise<void> {
    const { host, clock, self, directory, isPeerConnected, onFound, log } = this.#ports;
    const responder = await identifyPeer(address, { host, clock, clusterId: qualifiedClusterId(self) });
    if (responder === undefined || this.#isClosed) return;
    const relation = compareEpoch(responder.clusterId, self);
    // A newer recovery epoch means that the cluster was recovered without this node, which must then stop. Any
    // responder could claim that, so believe it only if the responder has a member's key.
    if (relation === 'newer' && directory.byPeerId(responder.peerId) !== undefined) {
      this.#ports.onSuperseded(address);
      return;
    }
    if (relation !== 'same') {
      this.#noteForeignCluster(address, responder.clusterId);
      return;
    }
    this.#foreignClusters.delete(address);
    const member = directory.byPeerId(responder.peerId);
    if (member === undefined) return;
    onFound(address);
    if (member.address === address || isPeerConnected(member.nodeId)) return;
    log('info', `found ${member.name} at a new address`, { address, before: member.address });
    directory.observeAddress(member.nodeId, address);
  }

  #noteForeignCluster(address: string, clusterId: string): void {
    const { given, self, log } = this.#ports;
    if (this.#foreignClusters.get(address) === clusterId) return;
    this.#foreignClusters.set(address, clusterId);
    const level = given.includes(address) ? 'warn' : 'info';
    log(level, `ignoring the node at ${address}: it belongs to cluster ${clusterId}, not ${qualifiedClusterId(self)}`);
  }
}
