import { NORMAL_MEMORY_SHARE } from '../cluster/hardware.ts';
import type { Machine } from '../cluster/machine.ts';
import { type Fault, type Target, victim } from './fault.ts';

/** A scheduled crash happens within this many effects (disk operations and sends). */
const EFFECTS_MAX = 60;
/** Roughly the number of disk operations and sends in a join and startup. `crash-in-start` crashes at one of them. */
const START_EFFECTS_MAX = 150;
const SYNC_WAIT_MS = 500;

export const processFaults = {
  'memory-pressure': (target) => {
    const { nemesis } = target.world.random;
    const machines = nemesis.chance(0.25) ? target.cluster.machines : [nemesis.pick(target.cluster.machines)];
    // Memory use as a fraction of the limit. A node shrinks its caches at 75%, disconnects clients at 80%, and refuses
    // writes at 85%.
    const share = nemesis.pick([0.77, 0.82, 0.9]);
    const set = (machine: Machine, memoryShare: number, retainsMemory = false): void => {
      Object.assign(machine, { memoryShare, retainsMemory });
    };
    for (const machine of machines) set(machine, share);
    // Sometimes leave memory use high after the fault. Never do so if the seed lowers `clientBytesMin`, because the
    // node would keep disconnecting even clients with tiny buffers.
    const mayRetain = !('frontend.clientBytesMin' in target.world.profile.thresholds) && nemesis.chance(0.5);
    return () => {
      for (const machine of machines) {
        // An allocator may never return freed memory to the system. The node must accept writes again anyway.
        if (mayRetain && machine.node?.requests.resources.memory.isExhausted === true) {
          machine.retainsMemory = true;
          machine.onDeath(() => set(machine, NORMAL_MEMORY_SHARE));
        } else set(machine, NORMAL_MEMORY_SHARE);
      }
    };
  },

  crash: (target) => down(target, (machine) => machine.crash()),
  kill: (target) => down(target, (machine) => machine.kill()),

  /** A crash between any two effects: writes, fsyncs, frames or replies. */
  'crash-at-effect': (target) =>
    down(target, (machine) => machine.incarnation?.crashAtEffect(1 + target.world.random.nemesis.below(EFFECTS_MAX))),

  /** Power cuts during a few of the next fsyncs, when there are unsynced writes to tear. */
  'crash-in-sync': ({ world, cluster }) => {
    const { scheduler, triggers, random, counts } = world;
    const cut = (name?: string): void => {
      const machine = cluster.machines.find((other) => other.name === name);
      scheduler.after(0, () => {
        if (machine?.node === undefined || world.hasHealed) return;
        machine.crash();
        machine.start();
        counts.crashes += 1;
        if (random.nemesis.chance(0.6)) triggers.wait('sync', SYNC_WAIT_MS, cut);
      });
    };
    triggers.wait('sync', SYNC_WAIT_MS, cut);
    return undefined;
  },

  /** Cuts the power of some machines during their next start: a bootstrap, join, replacement or restart. */
  'crash-in-start': ({ world, cluster }) => {
    const { nemesis } = world.random;
    for (const machine of cluster.machines) {
      if (nemesis.chance(0.6)) machine.crashAtNextStart = 1 + nemesis.below(START_EFFECTS_MAX);
    }
    return undefined;
  },

  /** A kill or a power cut between two of the engine's next writes. */
  'crash-in-checkpoint': (target) => {
    const { random, scheduler, counts } = target.world;
    const machine = victim(target);
    if (machine === undefined) return undefined;
    machine.diskHealth.onEngineWrite = () => {
      if (random.nemesis.chance(0.7)) return;
      machine.diskHealth.onEngineWrite = undefined;
      if (random.nemesis.chance(0.5)) machine.kill();
      else machine.crash();
      counts.crashes += 1;
      scheduler.after(random.nemesis.between(5, 500), () => machine.start());
    };
    return undefined;
  },

  /** Power fails for several machines at once, often for all. */
  'crash-many': (target) => {
    const { nemesis } = target.world.random;
    const share = nemesis.pick([0.5, 0.7, 1]);
    const chosen = target.cluster.machines.filter(
      ({ incarnation }) => incarnation !== undefined && nemesis.chance(share),
    );
    for (const machine of chosen) machine.crash();
    target.world.counts.crashes += chosen.length;
    return () => {
      for (const machine of chosen) machine.start();
    };
  },

  pause: (target) => {
    const machine = victim(target);
    const incarnation = machine?.incarnation;
    incarnation?.pause();
    return () => incarnation?.resume();
  },
} satisfies Record<string, Fault>;

function down(target: Target, end: (machine: Machine) => void): (() => void) | undefined {
  const machine = victim(target);
  if (machine === undefined) return undefined;
  end(machine);
  target.world.counts.crashes += 1;
  return () => machine.start();
}
