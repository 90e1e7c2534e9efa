/**
 * Faults that outlast a timeout or a retry interval. The request or its response is late but not lost, so it can race
 * with whatever the requester does after giving up.
 */
import type { Machine } from '../cluster/machine.ts';
import type { LinkState, NetworkLink } from '../host/network-link.ts';
import { type Fault, installed, type Target, victim } from './fault.ts';

/** Maximum packet delays, chosen to span the product's retry intervals and timeouts (100 ms to 5 s). */
const lagsMs = [150, 600, 1_500, 1_500, 2_500, 6_000];
/** Outage lengths, just above the timeouts of a Redis command and of an HTTP request. */
const outagesMs = [3_500, 3_500, 5_500];
/**
 * The `timeout` fault delays one of the next `FOLLOW_UPS_MAX` requests that nodes submit to their Raft layer. One
 * client command causes at most about that many.
 */
const FOLLOW_UPS_MAX = 6;
const REQUEST_WAIT_MS = 2_000;
/** A broken link has reset its connections after this time. */
export const RESET_MS = 5;

export const timeoutFaults = {
  /**
   * Lets a node's requests take effect, but withholds the responses and then resets their connections. They are either
   * the node's responses to clients and proxies, or those of its peers to the node.
   */
  'lost-reply': (target) => {
    const { world } = target;
    const machine = victim(target);
    if (machine === undefined) return undefined;
    const peers = installed(target).filter((other) => other !== machine);
    const clients = ['client', ...world.proxies.machines.map(({ name }) => name)];
    const links =
      peers.length > 0 && world.random.nemesis.chance(0.3)
        ? peers.map(({ name }) => [name, machine.name] as const)
        : clients.map((name) => [machine.name, name] as const);
    const setLinks = (state: LinkState): void => {
      if (!world.hasHealed) for (const [from, to] of links) world.network.setLink(from, to, state);
    };
    setLinks('stalled');
    return () => {
      setLinks('broken');
      world.scheduler.after(RESET_MS, () => setLinks('open'));
    };
  },

  /**
   * Delays the packets to or from one node by a growing amount, without reordering them. Heartbeats keep arriving, so
   * no election starts. Responses may arrive after the node has retried their requests.
   */
  lag: (target) => {
    const { scheduler, random } = target.world;
    const { nemesis } = random;
    const machine = target.aim ?? nemesis.pick(target.cluster.machines.slice(0, target.world.profile.nodes));
    const links = linksOf(target, machine, nemesis.pick(['to', 'to', 'from'] as const));
    const [sinceMs, lagMsMax, growth] = [scheduler.nowMs, nemesis.pick(lagsMs), nemesis.pick([1, 3])];
    const lagMs = (): number => Math.min(lagMsMax, growth * (scheduler.nowMs - sinceMs));
    for (const link of links) link.lagMs = lagMs;
    return () => {
      for (const link of links) if (link.lagMs === lagMs) link.lagMs = undefined;
    };
  },

  /**
   * Withholds the response to an upcoming Raft read or write, often until its caller times out. A write can still take
   * effect. The request may be one that a node sends by itself, such as a retry, the pop for a client blocked in BLPOP,
   * or the next batch of a bulk deletion.
   */
  timeout: (target) => {
    const { world, cluster } = target;
    const { nemesis } = world.random;
    const kind = nemesis.pick(['write', 'write', 'read'] as const);
    const afterRequests = (count: number): void =>
      world.triggers.wait(kind, REQUEST_WAIT_MS, (name) => {
        if (world.hasHealed || name === undefined) return;
        if (count > 0) return afterRequests(count - 1);
        const machine = victim({ ...target, aim: cluster.machines.find((other) => other.name === name) });
        if (machine !== undefined) withholdResponses(target, machine, kind);
      });
    afterRequests(nemesis.below(FOLLOW_UPS_MAX));
    return undefined;
  },
} satisfies Record<string, Fault>;

/**
 * Delays a response, by hanging all disks or by stalling all links from the node's peers. Either way, the node cannot
 * get a response by forwarding the request to a peer.
 */
function withholdResponses(target: Target, machine: Machine, kind: 'write' | 'read'): void {
  const { scheduler, random, counts, trace } = target.world;
  const machines = installed(target);
  const links = linksOf(target, machine, 'to');
  // Outages that overlap would leave no time for requests.
  if (machines.some(({ diskHealth }) => diskHealth.isHung) || links.some(({ isBlocked }) => isBlocked)) return;
  const hangsDisks = machines.length === 1 || (kind === 'write' && random.nemesis.chance(0.3));
  trace.line('nemesis', () => `a ${kind} of ${machine.who} times out: ${hangsDisks ? 'disks hang' : 'it is deaf'}`);
  counts.outages += 1;
  if (hangsDisks) for (const { diskHealth } of machines) diskHealth.hang();
  else for (const link of links) link.state = 'stalled';
  scheduler.after(random.nemesis.pick(outagesMs), () => {
    if (hangsDisks) for (const { diskHealth } of machines) diskHealth.unblock();
    else for (const link of links) link.state = 'open';
  });
}

/** `to`: the links from its peers to this machine. `from`: its links to peers, native clients and proxies. */
function linksOf(target: Target, { name }: Machine, direction: 'to' | 'from'): NetworkLink[] {
  const { network, proxies } = target.world;
  const peers = installed(target).flatMap((other) => (other.name === name ? [] : other.name));
  if (direction === 'to') return peers.map((peer) => network.link(peer, name));
  return [...peers, 'client', ...proxies.machines.map((proxy) => proxy.name)].map((peer) => network.link(name, peer));
}
