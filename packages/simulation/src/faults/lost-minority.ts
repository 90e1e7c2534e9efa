/**
 * Keeps a minority broken until the majority has served requests. Temporary faults would hide a bug that makes the
 * majority wait for a broken member.
 */
import type { Machine } from '../cluster/machine.ts';
import type { LinkState } from '../host/network-link.ts';
import type { Target } from './fault.ts';
import type { FaultKind } from './kinds.ts';

/**
 * Faults that can change or disable voters. The cluster must recover from them before a minority is broken, or it could
 * lose its quorum.
 */
export const unsettlingFaults: readonly FaultKind[] = [
  'membership',
  'removals',
  'stalled-change',
  'wipe',
  'rollback',
  'bit-flip',
  'engine-damage',
  'lost-quorum',
  'move',
  'upgrade',
];

export const failureModes = ['dead', 'dead', 'paused', 'stalled', 'broken', 'deaf', 'mute'] as const;
type FailureMode = (typeof failureModes)[number];
const CUT_AGAIN_MS = 50;

interface LostMinority {
  readonly rest: readonly Machine[];
  /**
   * Ends the fault, so that the simulation's final checks can compare all members. Links stay cut until the network is
   * healed.
   */
  readonly end: () => void;
}

/** Breaks as many voters as the cluster tolerates, each with a random failure mode. Undefined if it tolerates none. */
export function loseMinority(target: Target): LostMinority | undefined {
  const { world, cluster, operator } = target;
  const { nemesis } = world.random;
  const rest = new Set(operator.wanted);
  const ends: (() => void)[] = [];
  while (2 * (rest.size - 1) > operator.wanted.size) {
    const leader = cluster.leader?.machine;
    const machine = leader !== undefined && rest.has(leader) && nemesis.chance(0.6) ? leader : nemesis.pick([...rest]);
    const mode = nemesis.pick(failureModes);
    rest.delete(machine);
    world.trace.line('nemesis', () => `${machine.who} stays ${mode}`);
    ends.push(breakMachine(target, machine, mode));
  }
  if (ends.length === 0) return undefined;
  world.counts.lostMinorities += 1;
  const end = (): void => {
    for (const endOne of ends) endOne();
  };
  return { rest: [...rest], end };
}

/** @returns a function that ends the fault, but neither starts the node nor opens its links */
export function breakMachine(target: Target, machine: Machine, mode: FailureMode): () => void {
  const { incarnation, service } = machine;
  switch (mode) {
    case 'dead':
      machine.service = () => undefined;
      machine.crash();
      return () => {
        machine.service = service;
      };
    case 'paused':
      incarnation?.pause();
      return () => incarnation?.resume();
    case 'deaf':
      return cutOff(target, machine, 'stalled', 'open');
    case 'mute':
      return cutOff(target, machine, 'open', 'stalled');
    default:
      return cutOff(target, machine, mode, mode);
  }
}

/** Cuts a node off from its peers. Clients and some proxies still reach it, and must decide to switch to another node. */
function cutOff({ world, cluster }: Target, machine: Machine, inbound: LinkState, outbound: LinkState): () => void {
  const { network, scheduler, random } = world;
  const proxies = cluster.proxies.filter(() => random.nemesis.chance(0.5));
  const others = [...cluster.machines.filter((other) => other !== machine), ...proxies];
  const cutLink = (from: string, to: string, state: LinkState): void => {
    if (network.link(from, to).state === 'open') network.setLink(from, to, state);
  };
  let isOver = false;
  const cut = (): void => {
    if (isOver) return;
    for (const { name } of others) {
      cutLink(name, machine.name, inbound);
      cutLink(machine.name, name, outbound);
    }
    // Repeat the cut, because the end of an earlier fault may reopen a link.
    scheduler.after(CUT_AGAIN_MS, cut);
  };
  cut();
  return () => {
    isOver = true;
  };
}
