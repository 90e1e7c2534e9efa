import type { NodeInfo } from '@holdfast/monitoring';
import { electionTimeoutMs } from '@holdfast/replica';
import type { NodeConfig } from '../config.ts';
import type { Platform } from '../platform.ts';

/** How long the info is cached. Readiness probes need the info, and measuring memory requires file reads. */
const CACHE_MS = 1_000;

/** Reports this process's memory use and settings for the cluster's health checks. */
export function processInfo({ clock, process }: Platform, config: NodeConfig): () => NodeInfo {
  let info: NodeInfo = {};
  let staleAtMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (clock.monotonicMs() < staleAtMs) return info;
    staleAtMs = clock.monotonicMs() + CACHE_MS;
    info = {
      runtime: process.runtime,
      anonymousMemoryBytes: process.anonymousMemoryBytes(),
      memoryLimitBytes: process.machineMemoryBytes(),
      sessionMemoryLimitBytes: config.sessionMemoryBytes,
      electionTimeoutMs: electionTimeoutMs(config.tickMs),
      redisCaches: (config.redisCaches ?? config.redis?.caches ?? [])
        .map(({ database, sizeBytesMax, unusedMsMax }) => [database, sizeBytesMax, unusedMsMax].join(':'))
        .sort()
        .join(),
      leaseReads: config.leaseReads === true,
      encryptedAtRest: config.encryptionKeyFile !== undefined,
      diskReserveDisabled: config.diskReserveBytes === 0,
      cleanupDisabled: config.cleanupIntervalMs === 0,
    };
    return info;
  };
}
