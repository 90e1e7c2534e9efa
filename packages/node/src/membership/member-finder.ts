/** Finds members that listen somewhere else than they did. */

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

/** Links come first: a member that is where it was needs nobody who looks for it. */
const firstLookMs = 250;
const pauseMsMax = 2_000;
/** A member may be gone for good, and its address another's. */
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
  /** A member was found there. */
  readonly onFound: (address: string) => void;
  /** The member at that address has recovered the cluster without this node. */
  readonly onSuperseded: (address: string) => void;
  readonly log: Logger;
}

/**
 * All nodes of a cluster may come back under other addresses, in any order, and some have those of others. While a member
 * is missing this one looks at every address that it was given, remembers, or hears of from the members it reaches. Only
 * who proves there to be a member by its key counts; its links are made anew then, and tell it where this node is. So all
 * find each other as long as the addresses that are right connect them.
 */
export class MemberFinder {
  readonly #ports: MemberFinderPorts;
  /** Clusters of those who answered where a member was looked for. */
  readonly #strangers = new Map<string, string>();
  /** Given, and not looked at yet. */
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

  /** The cluster of the node that answers at an address where a member was looked for, if it is another one. */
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

  /** While there is no leader, who is missing is needed. */
  #pauseMs(): number {
    const max = this.#ports.raft.lead === NONE ? pauseMsMax : ledPauseMsMax;
    return Math.min(max, firstLookMs * 2 ** Math.min(this.#looks, 10));
  }

  /** Resolves to whether nobody was missing. Never rejects. */
  async #look(): Promise<boolean> {
    const { host, self, directory, remembered, given, placesOf } = this.#ports;
    const missing = this.#missing();
    // What was given is looked at in any case, once: it may be another name of a member, and right at the next start.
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

  /** Other members, as far as links to them are up. */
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

  /** Where one of the members that can be reached, each time another, sees the one that is missing. */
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
