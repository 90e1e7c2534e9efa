import type { Machine } from '../cluster/machine.ts';
import { DATA_DIRECTORY } from '../cluster/platform.ts';
import { type Fault, type Target, victim } from './fault.ts';
import { smallVolume } from './small-volume.ts';

/** After this time, peers have durably recorded the last acknowledgements of a stopped node. */
const MEMORY_MS = 7_000;

export const diskFaults = {
  'fsync-error': (target) => {
    const machine = victim(target);
    if (machine !== undefined) machine.diskHealth.failsNextSync = true;
    return undefined;
  },

  'disk-full': (target) => {
    const { nemesis } = target.world.random;
    const { machines } = target.cluster;
    // If the fault hits every disk, they become low on space but not full, so that a majority can still write.
    const areAll = nemesis.chance(0.25);
    const disks = (areAll ? machines : [nemesis.pick(machines)]).map(({ diskHealth }) => diskHealth);
    const isFull = !areAll && nemesis.chance(0.7);
    for (const diskHealth of disks) {
      diskHealth.isLow = true;
      diskHealth.isFull = isFull;
    }
    return () => {
      for (const diskHealth of disks) {
        diskHealth.isLow = false;
        diskHealth.isFull = false;
      }
    };
  },

  'small-volume': smallVolume,

  'slow-disk': (target) => {
    const { nemesis } = target.world.random;
    const { diskHealth } = victim(target) ?? nemesis.pick(target.cluster.machines);
    diskHealth.slowPath = DATA_DIRECTORY + nemesis.pick(['', '', '/log', '/log', '/engine', '/snapshots']);
    diskHealth.slowMs = nemesis.pick([10, 60, 300]);
    return () => {
      diskHealth.slowMs = 0;
    };
  },

  'hung-disk': (target) => {
    const diskHealth = victim(target)?.diskHealth;
    diskHealth?.hang();
    return () => diskHealth?.unblock();
  },

  'bit-flip': (target) => {
    const machine = spare(target);
    if (machine === undefined) return undefined;
    machine.crash();
    flipBit(target, machine);
    return () => machine.start();
  },

  /** The node loses its log, all files except its private key, or its whole disk. It rejoins as a new member. */
  wipe: (target) => {
    const machine = spare(target);
    if (machine === undefined) return undefined;
    const left = target.world.random.nemesis.pick(['all but the log', 'the key', 'nothing'] as const);
    machine.crash();
    if (left === 'all but the log') machine.loseLog();
    else target.operator.reinstall(machine, { keepsKey: left === 'the key' });
    return () => machine.start();
  },

  /**
   * Makes a node's storage engine report damage, so the node restarts in-process and rebuilds from a snapshot file or a
   * peer.
   */
  'engine-damage': (target) => {
    if (target.world.profile.hasDiskEngine) spare(target)?.damageEngine();
    return undefined;
  },

  /** Restores an old copy of the disk. Only the peers remember the node's later votes and acknowledgements. */
  rollback: (target) => {
    const machine = spare(target);
    if (machine !== undefined) rollBack(target, machine);
    return undefined;
  },
} satisfies Record<string, Fault>;

/**
 * Picks a machine that may lose its data. Replication survives only the loss of a minority, so this requires at least
 * three voters, all running, with no other loss or membership change in flight.
 */
function spare({ world, cluster, operator }: Target): Machine | undefined {
  const { leader, machines } = cluster;
  if (leader === undefined || !operator.isKnownToBeSettled || operator.wanted.size < 3) return undefined;
  if (machines.some(({ isInDoubt }) => isInDoubt)) return undefined;
  return world.random.nemesis.pick([...operator.wanted]);
}

/** Flips a bit where the node must detect it. Spares the newest log file, in whose tail damage looks like a torn write. */
function flipBit({ world }: Target, machine: Machine): void {
  const { member, disk } = machine;
  if (member === undefined) return;
  const { nemesis } = world.random;
  const paths = disk.paths().filter((path) => /^\/(log|snapshots)\//.test(path.slice(DATA_DIRECTORY.length)));
  const logs = paths.filter((path) => path.endsWith('.log')).sort();
  const older = [...logs.slice(0, -1), ...paths.filter((path) => path.endsWith('.snapshot'))];
  if (older.length === 0) return;
  const path = nemesis.pick(older);
  const sizeBytes = disk.contents(path).length;
  if (sizeBytes === 0) return;
  const position = nemesis.below(sizeBytes);
  machine.corrupt(path, position, 1 << nemesis.below(8));
  world.trace.line(machine.who, () => `bit ${position} of ${path} is flipped`);
}

/**
 * Copies the disk now, and later crashes the node and restores the copy. Peers detect the rollback from their record of
 * the node's progress, which they persist every five seconds. To be sure that this record is current, the copy is
 * restored only if all peers kept running for `MEMORY_MS` after the crash.
 */
function rollBack({ world, operator }: Target, machine: Machine): void {
  const { scheduler, random } = world;
  const { member } = machine;
  if (member === undefined) return;
  const copy = machine.disk.copy();
  machine.isMarked = true;
  scheduler.after(random.nemesis.between(100, world.profile.faultMs / 3), () => {
    if (machine.member?.nonce !== member.nonce || world.hasHealed) return;
    machine.crash();
    const downAtMs = scheduler.nowMs;
    const others = [...operator.wanted].filter((other) => other !== machine);
    const incarnations = others.map(({ incarnation, node }) => (node === undefined ? undefined : incarnation));
    scheduler.after(MEMORY_MS, () => {
      if (machine.member?.nonce !== member.nonce || world.hasHealed) return;
      const haveRun = others.every(({ incarnation, diskHealth }, i) => {
        if (
          incarnation === undefined ||
          incarnation !== incarnations[i] ||
          incarnation.isPaused ||
          incarnation.resumedAtMs > downAtMs
        )
          return false;
        return !diskHealth.isHung && !diskHealth.isFull;
      });
      if (machine.incarnation === undefined && haveRun && operator.wanted.size === others.length + 1) {
        machine.rollBack(copy);
      }
      machine.isMarked = false;
      machine.start();
    });
  });
}
