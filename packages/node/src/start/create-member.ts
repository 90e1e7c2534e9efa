/** Assembles a member from the settings and the opened storage. */
import type { DiskSpaceOptions, StorageBootPorts, Stored } from '@holdfast/replica';
import { Ballast, ballastSizeBytes, logSegmentSizeBytes, type NodeRecord, readKeyFile } from '@holdfast/storage';
import { defaults, type NodeConfig } from '../config.ts';
import type { Gateways } from '../gateways/gateways.ts';
import { Member } from '../member.ts';
import { addressesIn, type KnownMembers } from '../membership/known-members.ts';
import { processInfo } from '../status/process-info.ts';
import { VERSION } from '../version.ts';
import type { StartContext } from './context.ts';

/**
 * Memory reserved for deletions with the memory backend. A deletion at first increases memory use, because it is
 * recorded in the history of changes. It frees memory only after compaction.
 */
const DELETION_RESERVE_BYTES = 48 * 1_048_576;

export function createMember(
  { platform, config, copyGuard, host, address, listener }: StartContext,
  record: NodeRecord,
  ports: StorageBootPorts,
  stored: Stored,
  knownMembers: KnownMembers,
  gateways: Gateways,
): Member {
  const { clusterId, epoch = 0, nodeId, nonce, name, bootCounter } = record;
  const { encryptionKeyFile } = config;
  const { clock, random, randomBytes, soon, resolveAddress, canConnect, instruments } = platform;
  gateways.meters.info.provide('process', processInfo(platform, config));
  const { memory } = gateways.requests.resources;
  if (record.backend === 'memory') memory.reserve(DELETION_RESERVE_BYTES);
  return new Member({
    identity: { clusterId, epoch, nodeId, peerId: host.peerId, nonce, name, address, bootCounter, version: VERSION },
    environment: { clock, random, randomBytes, soon, report: config.log, meters: gateways.meters, memory },
    stored,
    settings: {
      logKeepBytes: config.logKeepBytes ?? defaults.logKeepBytes,
      backupLogBytesMax: config.backupLogBytesMax ?? defaults.backupLogBytesMax,
      cleanupIntervalMs: config.cleanupIntervalMs ?? defaults.cleanupIntervalMs,
      diskSpace: diskSpaceOf(config, ports),
      holdUpgrade: config.holdUpgrade === true && !isLoneBootstrap(record),
      tickMs: config.tickMs,
      leaseReads: config.leaseReads,
      uncommittedBytesMax: config.uncommittedBytesMax,
      unappliedBytesMax: config.unappliedBytesMax,
      keyring: ports.keyring,
      readKeys: encryptionKeyFile === undefined ? undefined : () => readKeyFile(encryptionKeyFile),
      ...instruments?.settings,
    },
    instruments,
    host,
    copyGuard,
    listener,
    requests: gateways.requests,
    knownMembers: record.members,
    knownAtIndex: record.configurationIndex,
    onKnownMembers: (members, index) => knownMembers.note(members, index),
    addresses: {
      given: config.join,
      remembered: addressesIn(record),
      resolveAddress,
      onFound: (address) => knownMembers.noteAddress(address),
    },
    authenticator: gateways.authenticator,
    snapshotBytesPerSecond: config.snapshotBytesPerSecond ?? defaults.snapshotBytesPerSecond,
    slowNodePolicy: config.slowNodePolicy,
    backupStatus: config.backupStatus ?? (() => null),
    redis: gateways.redisForPeers(address),
    process: {
      http: () => gateways.httpAddress(address),
      canConnect,
      memoryBytes: platform.process.memoryBytes,
      backupEveryMs: config.backupEveryMs,
    },
  });
}

/**
 * Whether this start creates a new cluster with one node. Such a cluster begins at the oldest state machine version and
 * then upgrades. `holdUpgrade` would stop that early for nothing, since a new cluster has no release to roll back to, so
 * the option is ignored. Nodes that bootstrap together need no such exception, because they begin at a version that
 * they all support.
 */
function isLoneBootstrap({ bootCounter, configurationIndex }: NodeRecord): boolean {
  return bootCounter === 1 && configurationIndex === 0;
}

function diskSpaceOf(
  { diskReserveBytes }: NodeConfig,
  { disk, directory, logKeepBytes }: StorageBootPorts,
): DiskSpaceOptions {
  const segmentBytes = logSegmentSizeBytes(logKeepBytes);
  const reserveBytes = diskReserveBytes ?? Math.max(defaults.diskReserveBytes, 4 * segmentBytes);
  const ballast = new Ballast(disk, directory.path, ballastSizeBytes(segmentBytes));
  return { disk, directory: directory.path, reserveBytes, ballast };
}
