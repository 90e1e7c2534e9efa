/** Finds members whose addresses have changed. */

import type { Logger } from '@holdfast/base';
import { NONE, type NodeId } from '@holdfast/raft';
import type { Clock, Timer } from '@holdfast/replica';
import type { Host } from '@holdfast/transport';
import type { PlacesOf } from '../clients/places.ts';
import type { MemberIdentity } from '../member/identity.ts';
import { compareEpoch, qualifiedClusterId } from '../recovery/epoch.ts';
import type { PeerQueries } from '../rpc/peer-query.ts';
import type { Member, MemberDirectory } from './member-directory.ts';
import { whoIsAt } from './who-is-there.ts';

/** Gives the Raft connections time to open, since members that have not moved need no search. */
const firstLookMs = 250;
const pauseMsMax = 2_000;
/** The longest pause while there is a leader. A member may be gone for good, and its address reused. */
const ledPauseMsMax = 15_000;
const restMs = 1_000;

export interface MemberFinderPorts {
  readonly host: Host;
  readonly clock: Clock;
  readonly self: Pick<MemberIdentity, 'clusterId' | 'epoch' | 'nodeId' | 'address'>;
  readonly raft: { readonly lead: NodeId };
  readonly directory: MemberDirectory;
  readonly queries: Pick<PeerQueries, 'ask'>;
  readonly isLinkUp: (nodeId: NodeId) => boolean;
  /** Addresses that were given for this start. */
  readonly given: readonly string[];
  /** Addresses at which members were found before. */
  readonly remembered: readonly string[];
  readonly placesOf: PlacesOf;
  /** Called with each address at which a member was found. */
  readonly onFound: (address: string) => void;
  /** The member at that address has recovered the cluster without this node. */
  readonly onSuperseded: (address: string) => void;
  readonly log: Logger;
}

/**
 * All nodes may restart at new addresses, in any order, and even swap addresses. While a member is missing, this node
 * probes every address that is configured, remembered, or reported by a connected member. A responder counts only if it
 * authenticates with a member's key. Raft then reconnects to it, and the handshake gives it this node's address. So all
 * members find each other, as long as the correct addresses that they know form a connected graph.
 */
export class MemberFinder {
  readonly #ports: MemberFinderPorts;
  /** The IDs of foreign clusters, by the probed address at which their node responded. */
  readonly #strangers = new Map<string, string>();
  /** Configured addresses that have not been probed yet. */
  #fresh: readonly string[];
  #looks = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(ports: MemberFinderPorts) {
    this.#ports = ports;
    this.#fresh = ports.given;
  }

  start(): void {
    this.#lookAfter(firstLookMs);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** The ID of the foreign cluster whose node responded at this address, if any. */
  otherClusterAt(address: string): string | undefined {
    return this.#strangers.get(address);
  }

  #lookAfter(delayMs: number): void {
    if (this.#isClosed) return;
    this.#timer = this.#ports.clock.after(delayMs, () => {
      void this.#look().then((isComplete) => {
        this.#looks = isComplete ? 0 : this.#looks + 1;
        this.#lookAfter(isComplete ? restMs : this.#pauseMs());
      });
    });
  }

  /** Searches more often without a leader, because the missing members are then needed. */
  #pauseMs(): number {
    const max = this.#ports.raft.lead === NONE ? pauseMsMax : ledPauseMsMax;
    return Math.min(max, firstLookMs * 2 ** Math.min(this.#looks, 10));
  }

  /** Resolves to true if no member was missing. Never rejects. */
  async #look(): Promise<boolean> {
    const { host, self, directory, remembered, given, placesOf } = this.#ports;
    const missing = this.#missing();
    // Configured addresses are always probed once: one may be an alias of a member that still works at the next start.
    const places = new Set(this.#fresh);
    this.#fresh = [];
    if (missing.length > 0) {
      const told = await Promise.all(missing.map((member) => this.#askOthers(member)));
      const current = directory.members().map(({ address }) => address);
      for (const address of [...given, ...remembered, ...current, ...told.flat()]) places.add(address);
    }
    const known = new Set([host.address, self.address, ...this.#reached().map(({ address }) => address)]);
    const addresses = (await Promise.all([...places].filter((address) => !known.has(address)).map(placesOf))).flat();
    await Promise.all([...new Set(addresses)].map((address) => this.#visit(address)));
    return missing.length === 0;
  }

  #reached(): readonly Member[] {
    return this.#others().filter(({ nodeId }) => this.#ports.isLinkUp(nodeId));
  }

  #missing(): readonly Member[] {
    return this.#others().filter(({ nodeId }) => !this.#ports.isLinkUp(nodeId));
  }

  #others(): readonly Member[] {
    const { directory, self } = this.#ports;
    return directory.members().filter(({ nodeId }) => nodeId !== self.nodeId);
  }

  /** Queries one connected member, in rotation, for the address of a missing member. */
  async #askOthers({ nodeId, peerId }: Member): Promise<readonly string[]> {
    const reached = this.#reached();
    const asked = reached[this.#looks % reached.length];
    if (asked === undefined) return [];
    const question = { kind: 'confirm-member', nodeId, peerId } as const;
    const found = await this.#ports.queries.ask(asked.nodeId, question).catch(() => null);
    return found === null ? [] : [found.member.address];
  }

  async #visit(address: string): Promise<void> {
    const { host, clock, self, directory, isLinkUp, onFound, log } = this.#ports;
    const answerer = await whoIsAt(address, { host, clock, clusterId: qualifiedClusterId(self) });
    if (answerer === undefined || this.#isClosed) return;
    const relation = compareEpoch(answerer.clusterId, self);
    // Only a member, authenticated by its key, can make this node stop.
    if (relation === 'newer' && directory.byPeerId(answerer.peerId) !== undefined) {
      this.#ports.onSuperseded(address);
      return;
    }
    if (relation !== 'same') {
      this.#noteStranger(address, answerer.clusterId);
      return;
    }
    this.#strangers.delete(address);
    const member = directory.byPeerId(answerer.peerId);
    if (member === undefined) return;
    onFound(address);
    if (member.address === address || isLinkUp(member.nodeId)) return;
    log('info', `found ${member.name} at a new address`, { address, before: member.address });
    directory.observeAddress(member.nodeId, address);
  }

  #noteStranger(address: string, clusterId: string): void {
    const { given, self, log } = this.#ports;
    if (this.#strangers.get(address) === clusterId) return;
    this.#strangers.set(address, clusterId);
    const level = given.includes(address) ? 'warn' : 'info';
    log(level, `ignoring the node at ${address}: it belongs to cluster ${clusterId}, not ${qualifiedClusterId(self)}`);
  }
}
