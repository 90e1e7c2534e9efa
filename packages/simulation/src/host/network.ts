import { crc32 } from 'node:zlib';
import { splitHostPort } from '@holdfast/base';
import type { Message, NodeId } from '@holdfast/raft';
import { TransportError } from '@holdfast/transport';
import type { Incarnation } from '../cluster/incarnation.ts';
import type { Counts } from '../world/counts.ts';
import type { Random } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { Trace } from '../world/trace.ts';
import type { Triggers } from '../world/triggers.ts';
import type { ChannelPorts } from './channel.ts';
import { type Fabric, type HostIdentity, SimulatedHost } from './host.ts';
import type { NetworkCard } from './network-card.ts';
import { type LinkState, NetworkLink } from './network-link.ts';
import type { Endpoint } from './tcp-connection.ts';

/** A peer that vanishes without a reset is noticed by a keepalive within this range. */
const keepaliveMs = [500, 15_000] as const;

/** Conditions on the whole network. Chances are per frame. */
export interface NetworkConditions {
  readonly delayMsMin: number;
  readonly delayMsMax: number;
  /** `lost`, `duplicated`, `reorderMsMax` and `straggling` affect only Raft messages: see `raft-tap.ts`. */
  readonly lost: number;
  readonly duplicated: number;
  readonly reorderMsMax: number;
  /** The chance that a frame, or a copy of it, is delayed by seconds while later frames pass. */
  readonly straggling: number;
  /** The chance that a non-Raft stream breaks: a join, a snapshot transfer, a peer or client request. */
  readonly streamResets: number;
  /**
   * The chance that a process exit resets connections. Otherwise they fall silent. Power cuts and partitions use a
   * fraction of this chance.
   */
  readonly noticed: number;
}

const healthyConditions: NetworkConditions = {
  delayMsMin: 0.1,
  delayMsMax: 1,
  lost: 0,
  duplicated: 0,
  reorderMsMax: 0,
  straggling: 0,
  streamResets: 0,
  noticed: 1,
};

/** Gets each frame of Raft messages on arrival, and decides whether and when the node receives it. */
export type Interceptor = (messages: readonly Message[], deliver: () => void, from: NodeId, to: NodeId) => void;

/** Protocols whose streams are too rare and short for random resets to hit. `traps` schedules resets for them. */
export const trappedProtocols = ['join', 'found', 'snapshot', 'forward'] as const;
type TrappedProtocol = (typeof trappedProtocols)[number];

interface Dependencies {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly trace: Trace;
  readonly counts: Counts;
  readonly triggers?: Triggers;
}

/** The simulated network: hosts, host names, and one-way links between machines. Each link can fail independently. */
export class Network implements Fabric {
  readonly scheduler: Scheduler;
  conditions: NetworkConditions = healthyConditions;
  interceptor: Interceptor | undefined;
  /** Flow control window of every channel. */
  windowBytes = 1_048_576;
  readonly dns = new Map<string, string>();
  /** Scheduled stream resets: for each protocol, how many more frames pass before one of its streams is reset. */
  readonly traps = new Map<TrappedProtocol, number>();
  readonly #world: Dependencies;
  readonly #hosts = new Set<SimulatedHost>();
  readonly #links = new Map<string, NetworkLink>();
  readonly #cards = new Map<string, NetworkCard>();

  constructor(world: Dependencies) {
    this.scheduler = world.scheduler;
    this.#world = world;
  }

  /** @throws {TransportError} ADDRESS_IN_USE */
  createHost(endpoint: Endpoint, identity: HostIdentity): SimulatedHost {
    const { address } = identity;
    if (address !== undefined && this.listenerAt(address) !== undefined) {
      throw new TransportError({ code: 'ADDRESS_IN_USE', address });
    }
    const host = new SimulatedHost(this, endpoint, identity);
    if (endpoint.incarnation.isAlive) this.#hosts.add(host);
    return host;
  }

  unregister(host: SimulatedHost): void {
    this.#hosts.delete(host);
  }

  /**
   * Resets an ended process's connections, now or after a keepalive timeout. A power cut makes the delay more likely,
   * because no kernel is left to send the resets.
   */
  leave(incarnation: Incarnation, isPowerCut: boolean): void {
    const { random } = this.#world;
    const isNoticed = random.chance(this.conditions.noticed * (isPowerCut ? 0.7 : 1));
    for (const host of this.#hosts) {
      if (host.endpoint.incarnation !== incarnation) continue;
      this.#hosts.delete(host);
      for (const connection of host.connections) {
        if (isNoticed) connection.reset();
        else this.scheduler.after(random.between(...keepaliveMs), () => connection.reset());
      }
    }
  }

  listenerAt(address: string): SimulatedHost | undefined {
    const { host: name, port } = splitHostPort(address);
    const resolved = `${this.dns.get(name) ?? name}:${port}`;
    for (const host of this.#hosts) if (host.address === resolved) return host;
    return undefined;
  }

  refusesDial(): boolean {
    return this.#world.random.chance(this.conditions.noticed);
  }

  latencyMs(): number {
    return this.#world.random.between(this.conditions.delayMsMin, this.conditions.delayMsMax);
  }

  onReconnect(machineName: string): void {
    this.#world.triggers?.fire('reconnect', machineName);
  }

  channelPorts(protocol: string): ChannelPorts {
    const { random, trace, counts, triggers } = this.#world;
    const isRaftLane = protocol.includes('/raft-');
    const trapped = trappedProtocols.find((name) => protocol.includes(`/${name}/`));
    const isForwarding = protocol.includes('/forward');
    return {
      nowMs: () => this.scheduler.nowMs,
      windowBytes: () => this.windowBytes,
      carry: (frame) => {
        trace.note(crc32(frame));
        if (isForwarding) counts.forwardedFrames += 1;
        if (isForwarding) triggers?.fire('forward', 'a peer');
        const { streamResets } = this.conditions;
        const isHit = trapped !== undefined && this.#springsTrap(trapped);
        if (!isHit && (isRaftLane || streamResets === 0 || !random.chance(streamResets))) return true;
        trace.line('network', () => `resets a stream of ${protocol}`);
        counts[trapped === 'join' ? 'joinResets' : 'streamResets'] += 1;
        return false;
      },
    };
  }

  #springsTrap(protocol: TrappedProtocol): boolean {
    const framesLeft = this.traps.get(protocol);
    if (framesLeft === 0) return this.traps.delete(protocol);
    if (framesLeft !== undefined) this.traps.set(protocol, framesLeft - 1);
    return false;
  }

  card(name: string): NetworkCard {
    const card = this.#cards.get(name) ?? {};
    this.#cards.set(name, card);
    return card;
  }

  link(from: string, to: string): NetworkLink {
    const key = `${from}>${to}`;
    let link = this.#links.get(key);
    if (link === undefined) {
      link = new NetworkLink(this.card(from), this.card(to));
      this.#links.set(key, link);
    }
    return link;
  }

  /** A broken link resets the connections between the two machines, whichever opened them. */
  setLink(from: string, to: string, state: LinkState): void {
    this.link(from, to).state = state;
    if (state !== 'broken') return;
    for (const host of this.#hosts) {
      const { name, incarnation } = host.endpoint;
      if (name !== from && name !== to) continue;
      for (const connection of host.connections) {
        if (connection.far.endpoint.name !== (name === from ? to : from)) continue;
        incarnation.after(this.#world.random.between(0.5, 3), () => connection.drop());
      }
    }
  }

  /** Opens all links; what was stalled is delivered now. */
  heal(): void {
    this.conditions = healthyConditions;
    this.interceptor = undefined;
    this.traps.clear();
    for (const link of this.#links.values()) {
      link.lagMs = undefined;
      link.state = 'open';
    }
  }
}
