import { removeMember, stepDown } from '@holdfast/node/procedures';
import { MACHINE_VERSION_MAX } from '@holdfast/protocol';
import type { World } from '../world/world.ts';
import { type Fault, victim } from './fault.ts';
import { NODES_MAX } from './profile.ts';

const drainedUntilMs = new WeakMap<World, number>();

/** Operator actions, injected at random times. */
export const operationFaults = {
  /** Prefers `aim` as the new leader, so that a node that has just recovered must serve from its recovered state. */
  transfer: ({ world, cluster: { leader, machines }, operator, aim }) => {
    if (leader === undefined) return undefined;
    const candidates = aim?.member === undefined || aim === leader.machine ? machines : [aim];
    const to = world.random.nemesis.pick(candidates.flatMap(({ member }) => member?.nodeId ?? []));
    void operator.run(leader.machine, (client) => stepDown(client, `${to}`));
    return undefined;
  },

  /** Drains a node: for a limited time, it tells its clients to move to other nodes. */
  drain: (target) => {
    const machine = victim(target);
    if (machine?.member === undefined) return undefined;
    const { world } = target;
    const { nowMs } = world.scheduler;
    // Mostly one at a time, so that clients have a node to move to.
    if (nowMs < (drainedUntilMs.get(world) ?? 0) && world.random.nemesis.chance(0.9)) return undefined;
    const forMs = world.random.nemesis.pick([20, 300, 1_000]);
    drainedUntilMs.set(world, nowMs + forMs);
    void target.operator.request(machine, { type: 'drain', nodeId: machine.member.nodeId, forMs });
    return undefined;
  },

  /** Stops a node gracefully, which transfers its leadership, and later starts it again. */
  restart: (target) => {
    const machine = victim(target);
    if (machine?.serving === undefined) return undefined;
    target.world.counts.gracefulStops += 1;
    const stopped = machine.stop();
    return () => void stopped.then(() => machine.start());
  },

  /** Some machines come back at new addresses, or at each other's. */
  move: ({ world, cluster }) => {
    const { nemesis } = world.random;
    const share = nemesis.pick([0, 0.5, 1]);
    const one = nemesis.pick(cluster.machines);
    const chosen = cluster.machines.filter((machine) => machine === one || nemesis.chance(share));
    const ips = nemesis.chance(0.5) ? chosen.map(({ ip }) => ip).reverse() : [];
    for (const [i, machine] of chosen.entries()) machine.move(ips[i] ?? world.unusedIp());
    return () => {
      for (const machine of chosen) machine.start();
    };
  },

  /** Adds, removes or replaces one member. */
  membership: ({ world, cluster, operator }) => {
    const { nemesis } = world.random;
    const { wanted } = operator;
    // Keep the membership while a disk may have lost data, because a different quorum might lack committed entries.
    if (cluster.machines.some(({ isInDoubt }) => isInDoubt)) return undefined;
    const free = cluster.machines.filter((machine) => !wanted.has(machine) && machine.service === undefined);
    const action = nemesis.pick(['grow', 'shrink', 'replace'] as const);
    if (action !== 'shrink' && free.length > 0 && (action === 'replace' || wanted.size < NODES_MAX)) {
      wanted.add(nemesis.pick(free));
    }
    if (action !== 'grow' && wanted.size > 1) wanted.delete(nemesis.pick([...wanted]));
    return undefined;
  },

  /** Several operators each remove a follower at the same time, often while another follower is down. */
  removals: ({ world, cluster, operator }) => {
    const { nemesis } = world.random;
    const { leader, machines } = cluster;
    if (leader === undefined || !operator.isSettled || machines.some(({ isInDoubt }) => isInDoubt)) return undefined;
    const followers = [...operator.wanted].filter((machine) => machine !== leader.machine);
    if (followers.length < 2) return undefined;
    const [down] =
      followers.length > 2 && nemesis.chance(0.7) ? followers.splice(nemesis.below(followers.length), 1) : [];
    down?.kill();
    const leaving = followers.slice(0, 2 + nemesis.below(followers.length - 1));
    for (const machine of leaving) {
      operator.wanted.delete(machine);
      const nodeId = machine.member?.nodeId ?? 0;
      world.counts.concurrentRemovals += 1;
      // Ignore the result, because the simulated operator retries removing any member that is not in `wanted`.
      void operator.run(leader.machine, (client) => removeMember(client, `${nodeId}`));
    }
    return () => {
      down?.start();
      if (world.hasHealed || machines.some(({ isInDoubt }) => isInDoubt)) return;
      for (const machine of leaving)
        if (machine.service === undefined && operator.wanted.size < NODES_MAX) operator.wanted.add(machine);
    };
  },

  /** Upgrades some machines. When all members are upgraded, the cluster switches versions by itself. */
  upgrade: ({ world, cluster }) => {
    const chosen = cluster.machines.filter(
      ({ version }) => version < MACHINE_VERSION_MAX && world.random.nemesis.chance(0.7),
    );
    for (const machine of chosen) machine.upgrade();
    return () => {
      for (const machine of chosen) machine.start();
    };
  },
} satisfies Record<string, Fault>;
