import type { Random } from '../world/random.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';

const HOUR_MS = 3_600_000;
const jumpsMs = [-HOUR_MS, -5_000, -200, 200, 5_000, 2 * HOUR_MS, 365 * 24 * HOUR_MS];
/** The slowest and the fastest clock with leases, which assume that none is more than 20% slower than another. */
export const leaseDriftRates = [0.89, 1.11];
/** How long a fault waits for the leader to record a wall clock jump in the log. A leader normally needs less. */
const STEP_RECORDED_MS = 15_000;
const wallClockFaults = ['clock-jump', 'crash-after-step', 'skewed-start'] as const;
/**
 * Faults that remove voters or stall membership changes. Afterwards, the voters with correct clocks may no longer be a
 * majority.
 */
const shrinkingFaults = ['membership', 'removals', 'stalled-change'] as const;

/** Until this time, no further multi-stage clock fault begins, so that the current one can finish. */
const busyUntilMs = new WeakMap<World, number>();
const isBusy = (world: World): boolean => world.scheduler.nowMs < (busyUntilMs.get(world) ?? 0);

export const clockFaults = {
  /** Suspends one, some or all machines, as happens to laptops and virtual machines. */
  sleep: (target) => {
    const { nemesis } = target.world.random;
    const { machines } = target.cluster;
    const share = nemesis.pick([0, 0.7, 1]);
    const one = nemesis.pick(machines);
    const wakes = machines.filter((machine) => machine === one || nemesis.chance(share)).map((each) => each.sleep());
    return () => {
      for (const wake of wakes) wake();
    };
  },

  /** Steps one wall clock or all, and sometimes corrects them later. */
  'clock-jump': (target) => {
    const { nemesis } = target.world.random;
    const { machines } = target.cluster;
    const byMs = nemesis.pick(jumpsMs);
    const clocks = (nemesis.chance(0.3) ? machines : [nemesis.pick(machines)]).map(({ clock }) => clock);
    for (const clock of clocks) clock.jump(byMs + ownErrorMs(nemesis));
    if (nemesis.chance(0.5)) return undefined;
    return () => {
      for (const clock of clocks) clock.setRight();
    };
  },

  /**
   * All wall clocks jump, while the nodes run or at a restart. Once the leader has committed an entry that records the
   * jump, all nodes lose power, often before any has stored the new commit index. The clocks may be corrected before
   * one of the next starts.
   */
  'crash-after-step': ({ world, cluster }) => {
    const { scheduler, random } = world;
    const { nemesis } = random;
    const offsetMs = () => cluster.leader?.node.replica.machine.wallOffsetMs;
    const beforeMs = offsetMs();
    if (beforeMs === undefined || isBusy(world)) return undefined;
    const jump = (byMs: number): void => {
      for (const { clock } of cluster.machines) clock.jump(byMs && byMs + ownErrorMs(nemesis));
    };
    const restartAll = (byMs: number): void => {
      const machines = cluster.machines.filter(({ incarnation }) => incarnation !== undefined);
      for (const machine of machines) machine.crash();
      jump(byMs);
      for (const machine of machines) machine.start();
      world.counts.crashes += machines.length;
    };
    const stepMs = nemesis.pick([2 * HOUR_MS, -2 * HOUR_MS, -48 * HOUR_MS]);
    if (stepMs < 0 && nemesis.chance(0.5)) restartAll(stepMs);
    else jump(stepMs);
    // One element per full restart: the fraction of the clock jump that is undone while the nodes are down.
    const shares = nemesis.pick(stepMs < 0 ? [[1], [1], [0, 1], [0.5, 0.5], [0]] : [[0], [0], [1]]);
    const stop = ([share, ...rest]: readonly number[]): void => {
      if (world.hasHealed || share === undefined) return;
      restartAll(-share * stepMs);
      busyUntilMs.set(world, scheduler.nowMs + 3_000);
      scheduler.after(nemesis.between(100, 3_000), () => stop(rest));
    };
    const untilMs = scheduler.nowMs + STEP_RECORDED_MS;
    busyUntilMs.set(world, untilMs);
    const poll = (): void => {
      if (world.hasHealed || scheduler.nowMs > untilMs) return;
      if (Math.abs((offsetMs() ?? beforeMs) - beforeMs) < HOUR_MS) scheduler.after(5, poll);
      else if (nemesis.chance(0.6)) stop(shares);
      else scheduler.after(nemesis.between(0, 3_000), () => stop(shares));
    };
    poll();
    return undefined;
  },

  'clock-drift': (target) => {
    const { nemesis } = target.world.random;
    const machine = nemesis.pick(target.cluster.machines);
    machine.clock.drift(nemesis.pick(target.world.profile.leaseReads ? leaseDriftRates : [0.5, 0.9, 1.1, 2]));
    return () => machine.clock.drift(1);
  },

  /**
   * All nodes crash, and restart at random times with clocks that disagree. Later, NTP steps all clocks while the nodes
   * run.
   */
  'skewed-start': ({ world, cluster }) => {
    if (isBusy(world)) return undefined;
    const { scheduler, random, counts } = world;
    const { nemesis } = random;
    const machines = cluster.machines.filter(({ incarnation }) => incarnation !== undefined);
    const beforeMs = nemesis.pick(cluster.machines).clock.wallErrorMs;
    const isMinority = nemesis.chance(0.3);
    const first = nemesis.below(cluster.machines.length);
    const apartMs = nemesis.pick([3_000, 60_000]);
    const withinMs = nemesis.pick([100, 100, 100, 2_000, 8_000]);
    counts.crashes += machines.length;
    for (const [index, machine] of machines.entries()) {
      const rank = (first + index) % machines.length;
      const minority = (machines.length - 1) >> 1;
      machine.crash();
      if (!isMinority) machine.clock.jump((rank - minority) * apartMs);
      else if (rank < minority) machine.clock.jump(nemesis.pick(jumpsMs) + ownErrorMs(nemesis));
      scheduler.after(nemesis.between(0, withinMs), () => world.hasHealed || machine.start());
    }
    // The NTP step leaves all clocks `errorMs` from the true time. The error need not be zero, because the cluster does
    // not know the true time.
    const errorMs = beforeMs + (isMinority ? 0 : nemesis.pick([2 * HOUR_MS, 2 * HOUR_MS, -HOUR_MS]));
    const stepAfterMs = withinMs + nemesis.between(1_000, 4_000);
    busyUntilMs.set(world, scheduler.nowMs + stepAfterMs + nemesis.between(1_000, 6_000));
    scheduler.after(stepAfterMs, () => {
      for (const { clock } of world.hasHealed ? [] : cluster.machines) clock.jump(errorMs - clock.wallErrorMs);
    });
    return undefined;
  },

  /**
   * Advances one machine's uptime by a day. If a majority of voters will still have correct clocks, it advances the
   * wall clock too. The node then wrongly concludes that it was suspended for a day, and that majority must overrule
   * it.
   */
  'uptime-jump': ({ world, cluster }) => {
    const { faults } = world.profile;
    const { nemesis } = world.random;
    if (wallClockFaults.some((kind) => faults.has(kind))) return undefined;
    const isRefutable =
      (cluster.leader?.node.replica.machine.conf.voters.length ?? 0) >= 3 &&
      !shrinkingFaults.some((kind) => faults.has(kind)) &&
      cluster.machines.every(({ clock }) => clock.wallErrorMs < HOUR_MS);
    const { clock } = (nemesis.chance(0.8) && cluster.leader?.machine) || nemesis.pick(cluster.machines);
    clock.jumpUptime(24 * HOUR_MS);
    if (isRefutable) clock.jump(24 * HOUR_MS);
    return undefined;
  },
} satisfies Record<string, Fault>;

/** A random error to add to each host's clock jump, so that no two clocks agree exactly. */
function ownErrorMs(random: Random): number {
  return random.between(-1, 1) * random.pick([50, 50, 3_000, 60_000]);
}
