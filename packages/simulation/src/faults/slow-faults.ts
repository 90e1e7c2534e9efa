/** Faults that make a machine slow. It keeps responding, so timeouts may never detect them. */
import type { Machine } from '../cluster/machine.ts';
import { TransmitQueue } from '../host/network-card.ts';
import type { World } from '../world/world.ts';
import { type Fault, victim } from './fault.ts';

/** TCP's shortest retransmission timeout. */
const RETRANSMIT_MS = 200;
/**
 * The chance that a second machine becomes slow too. It is low, because the cluster avoids slow nodes only while they
 * are a minority.
 */
const OVERLAP_CHANCE = 0.1;

export interface Slowness {
  readonly description: string;
  /** @returns a function that ends the slowness */
  readonly begin: (machine: Machine) => () => void;
}

/** Slows fsyncs, as on a volume that has run out of burst credits. */
export function throttledDisk({ random }: World, syncMs: number): Slowness {
  return {
    description: `fsyncs of ${Math.round(syncMs)} ms`,
    begin({ diskHealth }) {
      diskHealth.syncMs = () => syncMs * random.disk.between(0.9, 1.2);
      return () => {
        diskHealth.syncMs = undefined;
      };
    },
  };
}

/**
 * Pauses the process for `share` of each period. A `busy` process is computing, so the pause counts as its CPU time. A
 * `starved` process is waiting for a CPU, and is not charged.
 */
export function shortOfCpu(
  { scheduler, random }: World,
  share: number,
  reason: 'starved' | 'busy',
  periodMs = random.nemesis.between(90, 170),
): Slowness {
  return {
    description: `a process that is ${reason} for ${Math.round(share * periodMs)} of every ${Math.round(periodMs)} ms`,
    begin(machine) {
      let resume: (() => void) | undefined;
      const stop = (): void => {
        const { incarnation } = machine;
        incarnation?.pause();
        if (incarnation !== undefined && reason === 'busy') incarnation.cpuMs += share * periodMs;
        resume = () => incarnation?.resume();
        timer = scheduler.after(share * periodMs, run);
      };
      const run = (): void => {
        resume?.();
        resume = undefined;
        timer = scheduler.after((1 - share) * periodMs, stop);
      };
      let timer = scheduler.after(0, stop);
      return () => {
        timer.cancel();
        resume?.();
      };
    },
  };
}

/** Models packet loss as TCP's retransmission delay, which also holds back the connection's later packets. */
export function packetLoss(world: World, share: number): Slowness {
  const { network } = world.random;
  return delayedPackets(world, `${Math.round(100 * share)}% packet loss`, () =>
    network.chance(share) ? RETRANSMIT_MS * (network.chance(share) ? 3 : 1) : 0,
  );
}

/** Delays packets at random, as when other traffic fills the queues of the machine's switch port. */
export function congestion(world: World, delayMsMax: number): Slowness {
  const { network } = world.random;
  return delayedPackets(world, `delays of up to ${Math.round(delayMsMax)} ms`, () => network.between(0, delayMsMax));
}

export function distance(world: World, roundTripMs: number): Slowness {
  const delayMs = (): number => (roundTripMs / 2) * world.random.network.between(1, 1.1);
  return delayedPackets(world, `a distance of ${Math.round(roundTripMs)} ms`, delayMs);
}

export function delayedPackets({ network }: World, description: string, delayMs: () => number): Slowness {
  return {
    description,
    begin({ name }) {
      const card = network.card(name);
      card.delayMs = delayMs;
      return () => {
        card.delayMs = undefined;
      };
    },
  };
}

export function limitedBandwidth({ network }: World, bytesPerSecond: number): Slowness {
  return {
    description: `a bandwidth of ${Math.round(bytesPerSecond)} bytes a second`,
    begin({ name }) {
      const card = network.card(name);
      card.inbound = new TransmitQueue(bytesPerSecond);
      card.outbound = new TransmitQueue(bytesPerSecond);
      return () => {
        card.inbound = undefined;
        card.outbound = undefined;
      };
    },
  };
}

/** @returns a function that ends the slowness */
export function slowDown({ trace, slowMachines }: World, machine: Machine, slowness: Slowness): () => void {
  trace.line('nemesis', () => `${machine.who} has ${slowness.description}`);
  slowMachines.add(machine.name);
  const end = slowness.begin(machine);
  return () => {
    trace.line('nemesis', () => `${machine.who} is fast again`);
    slowMachines.delete(machine.name);
    end();
  };
}

/** @param draw chooses the slowness; its `between` argument returns a log-uniform random number */
function slowFault(draw: (world: World, between: (min: number, max: number) => number) => Slowness): Fault {
  return (target) => {
    const { world } = target;
    const { nemesis } = world.random;
    const machine = victim(target);
    if (machine === undefined || world.slowMachines.has(machine.name)) return undefined;
    if (world.slowMachines.size > 0 && !nemesis.chance(OVERLAP_CHANCE)) return undefined;
    const slowness = draw(world, (min, max) => min * (max / min) ** nemesis.next());
    return slowDown(world, machine, slowness);
  };
}

/** Each fault's severity ranges from unnoticeable to enough to cause elections. */
export const slowFaults = {
  'throttled-disk': slowFault((world, between) => throttledDisk(world, between(12, 900))),
  'starved-cpu': slowFault((world, between) => shortOfCpu(world, 1 - between(0.01, 0.7), 'starved')),
  'slow-links': slowFault((world, between) =>
    world.random.nemesis.chance(0.5) ? packetLoss(world, between(0.02, 0.3)) : congestion(world, between(10, 300)),
  ),
  bandwidth: slowFault((world, between) => limitedBandwidth(world, between(8_000, 1_000_000))),
} satisfies Record<string, Fault>;
