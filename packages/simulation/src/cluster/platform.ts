/** The platform and the settings with which the product's own start sequence runs on a simulated machine. */
import type { Clock, Logger } from '@holdfast/base';
import type { NodeConfig } from '@holdfast/node';
import type { Instruments, Platform } from '@holdfast/node/simulated';
import { versionNeededBy } from '@holdfast/protocol';
import { RedisListener } from '@holdfast/redis';
import type { StorageBootPorts } from '@holdfast/replica';
import type { ApplyObserver } from '@holdfast/sessions';
import { Ballast, checksum, DataDirectory, noCompression } from '@holdfast/storage';
import { RESERVE_BYTES } from '../disk/disk-health.ts';
import { SimulatedEngine } from '../disk/simulated-engine.ts';
import type { World } from '../world/world.ts';
import { type Hardware, NORMAL_MEMORY_SHARE } from './hardware.ts';
import { historyLimitsOf } from './history.ts';
import type { Incarnation } from './incarnation.ts';

export const DATA_DIRECTORY = '/data';
export const rootSecret: Uint8Array = Buffer.from('the root secret of a simulated cluster');

/**
 * Callbacks chained to this promise run after the current simulation event has delivered all its inputs to the node.
 * Cheaper than `queueMicrotask`.
 */
const endOfTurn = Promise.resolve();
/** The number of state machine shards. It is small, because their hashes are compared after each batch of entries. */
const SHARDS = 4;
const MEBIBYTE = 1_048_576;
const KEY_BYTES = 8;
const MEMORY_BYTES = 100 * MEBIBYTE;
const MEMORY_BYTES_MAX = 4_096 * MEBIBYTE;

export interface ProcessHooks extends Pick<Instruments, 'onMember' | 'raftTap'> {
  /** For the storage layer's reports. */
  readonly report: Logger;
  readonly isCopy?: boolean;
  readonly onListening?: (peerId: string) => void;
  readonly onRedisListener?: (listener: RedisListener) => void;
}

/**
 * A node without a quorum eventually rejects access tokens, but accepts them this much longer for stale reads.
 * Depending on the seed, this is zero, shorter than the `tokens` workload's network partitions, or longer than them.
 */
export function staleReadGraceMsOf({ profile, seed }: Pick<World, 'profile' | 'seed'>): number {
  return profile.workload === 'tokens' ? ([0, 60_000, 1_000][seed % 3] ?? 0) : 0;
}

export function configOf({ profile, seed }: World, hardware: Hardware): Omit<NodeConfig, 'join' | 'log'> {
  return {
    dataDirectory: DATA_DIRECTORY,
    name: hardware.name,
    listen: hardware.address,
    token: rootSecret,
    // The workloads have Redis clients with and without a token.
    auth: 'remote',
    staleReadGraceMs: staleReadGraceMsOf({ profile, seed }),
    shards: SHARDS,
    // `storagePorts` replaces this backend if the seed uses the simulated engine.
    backend: 'memory',
    // Only the `restores` workload retains log for backups: an incremental backup needs all entries since the previous
    // backup.
    // `BackupHolds` requires every chain to continue, so its workload must not reach the limit.
    backupLogBytesMax: profile.workload === 'restores' ? 1_024 * profile.logSegmentBytes : 0,
    cleanupIntervalMs: profile.cleanupIntervalMs,
    snapshotBytesPerSecond: profile.snapshotBytesPerSecond,
    tickMs: profile.tickMs,
    leaseReads: profile.leaseReads && !profile.leaselessMachines.includes(hardware.name),
    // Set a memory limit only for these faults, because its periodic check slows the simulation.
    ...((profile.faults.has('memory-pressure') || profile.faults.has('maintenance')) && {
      memoryBytesMax: 'auto' as const,
    }),
    ...(profile.redis && { redis: { listen: '127.0.0.1:6379' } }),
  };
}

export function platformOf(world: World, hardware: Hardware, incarnation: Incarnation, hooks: ProcessHooks): Platform {
  const { network, profile, random } = world;
  const storage = storagePorts(world, hardware, incarnation, hooks.report);
  const { disk, randomBytes, yieldTurn } = storage;
  // Only runs with the `even-slowness` fault get a CPU clock. In other runs, the node counts simulated stalls as CPU
  // time, which lets Lua scripts reach their time limits.
  const cpuClock = profile.faults.has('even-slowness') && { cpuMs: () => incarnation.cpuMs };
  const clock = world.host.slowDown({ ...hardware.clock.of(incarnation), ...cpuClock });
  const peerIdOf = (key: Uint8Array): string => `peer-${Buffer.from(key).toString('hex')}`;
  const ballast = new Ballast(disk, DATA_DIRECTORY, profile.logSegmentBytes);
  const { directory: _, ...storageOverrides } = storage;
  return {
    clock,
    random: random.product.next,
    randomBytes,
    soon: soonOf(world, incarnation),
    yieldTurn,
    disk,
    openDirectory: (path) => DataDirectory.openSimulated(disk, path),
    async setEngineAside(directory) {
      await disk.remove(directory);
      await disk.syncDirectory(directory);
    },
    generatePrivateKey: async () => randomBytes(KEY_BYTES),
    peerIdOf,
    async createHost({ listen, privateKey = randomBytes(KEY_BYTES) }) {
      const peerId = peerIdOf(privateKey);
      if (listen !== undefined) hooks.onListening?.(peerId);
      return network.createHost({ name: hardware.name, incarnation }, { peerId, ip: hardware.ip, address: listen });
    },
    resolveAddress: async (address) => [address],
    canConnect: async (address) => network.listenerAt(address) !== undefined,
    async openRedisListener({ listen }, backend, statistics) {
      const listener = RedisListener.unbound(backend, statistics);
      listener.address = listen;
      hooks.onRedisListener?.(listener);
      return listener;
    },
    process: {
      gauges: gaugesOf(clock),
      memoryBytes: () => MEMORY_BYTES,
      anonymousMemoryBytes: () => MEMORY_BYTES,
      machineMemoryBytes: () => MEMORY_BYTES_MAX,
      memoryGauge: (limitBytes) => ({
        usedBytes: () => hardware.memoryShare * limitBytes,
        allocatedBytes: () => (hardware.retainsMemory ? NORMAL_MEMORY_SHARE : hardware.memoryShare) * limitBytes,
        collectGarbage: () => {},
      }),
    },
    instruments: {
      ...hooks,
      // A duplicate node, started on a copied disk, does not report to the reference model, because a duplicate of the
      // only voter can commit entries that the real cluster never had.
      storage: hooks.isCopy ? storageOverrides : observed(world, storageOverrides),
      // These limits are smaller than a user may configure, so that a short run reaches them.
      settings: {
        diskSpace: { disk, directory: DATA_DIRECTORY, reserveBytes: RESERVE_BYTES, ballast },
        logKeepBytes: profile.logKeepBytes,
        sweepBatchSize: 3,
        ...(profile.leaseReads && { leasePromiseMs: profile.leasePromiseMs }),
        checkpointBytes: profile.checkpointBytes,
      },
      collectionPageBytes: profile.pageBytes,
      // The wait would take most of a run.
      bootstrapsAtOnce: true,
    },
  };
}

export function soonOf({ profile, random }: World, incarnation: Incarnation): Platform['soon'] {
  return (run) => {
    if (profile.turnMsMax > 0) incarnation.after(random.turns.between(0, profile.turnMsMax), run);
    else void endOfTurn.then(() => incarnation.isAlive && run());
  };
}

export function gaugesOf(clock: Clock): Platform['process']['gauges'] {
  const startedAtMs = clock.wallMs();
  return () => ({
    ...{ wallMs: clock.wallMs(), version: 'simulated', startedAtMs, processorMs: 0 },
    ...{ memoryBytes: MEMORY_BYTES, anonymousMemoryBytes: MEMORY_BYTES, memoryBytesMax: MEMORY_BYTES_MAX },
  });
}

/** Returns `ports` with an observer that reports each applied entry to the reference model. */
export function observed<Ports extends Pick<StorageBootPorts, 'machineOptions'>>(world: World, ports: Ports): Ports {
  const observer: ApplyObserver = (...entry) => {
    const observe = world.model.observer(...entry);
    if (observe !== undefined) world.counts.entries += 1;
    return observe;
  };
  return { ...ports, machineOptions: { ...ports.machineOptions, observer } };
}

/** The storage dependencies of a node or an offline command. */
export function storagePorts(
  world: World,
  hardware: Hardware,
  incarnation: Incarnation,
  report: Logger,
): StorageBootPorts {
  const path = DATA_DIRECTORY;
  const { random, profile, counts } = world;
  const { blockBytes } = profile;
  const disk = hardware.disk.mount();
  const delay = (): Promise<void> => {
    if (incarnation.isAlive) world.triggers.fire('checkpoint', hardware.name);
    if (incarnation.isAlive) hardware.diskHealth.onEngineWrite?.();
    return incarnation.sleep(random.disk.between(0, profile.engineWriteMsMax));
  };
  return {
    disk,
    ...(profile.hasDiskEngine && {
      openEngine: ({ directory }) => SimulatedEngine.open({ disk, directory, delay, counts }),
    }),
    machineOptions: {
      blocks: { blockBytes, segmentBytes: 8 * blockBytes, batchBytes: 8 * blockBytes, mergeWidth: 3 },
      history: historyLimitsOf(world),
    },
    sessionMemoryBytes: profile.sessionMemoryBytes,
    report,
    directory: {
      path,
      logDirectory: `${path}/log`,
      engineDirectory: `${path}/engine`,
      snapshotDirectory: `${path}/snapshots`,
    },
    compression: noCompression,
    randomBytes: random.product.bytes,
    hashBytes: checksum,
    // Yielding takes virtual time, so that entries are applied in the middle of a long job.
    yieldTurn: () => new Promise((resolve) => incarnation.after(1, resolve)),
    versions: { min: 1, max: hardware.version, ofCommand: versionNeededBy },
    logCacheBytes: profile.logCacheBytes,
    logKeepBytes: profile.logKeepBytes,
    logSegmentBytes: profile.logSegmentBytes,
  };
}
